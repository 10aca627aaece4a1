/** The native API's types for images. */

export type ImageView = {
  /** A name such as `shop-web:3f2a91c07b1e`, or the ID if the image is untagged. */
  readonly name: string
  /** The image ID, `sha256:…`. Several names may share one ID. */
  readonly id: string
  /** The size as one of the engines reports it, including layers shared with other images. */
  readonly bytes: number
  /** ISO 8601. */
  readonly createdAt: string
  readonly ageMs: number
  /** The nodes that have the image. */
  readonly nodes: readonly string[]
  /** The workloads that run the image, or would run it when started. */
  readonly workloads: readonly string[]
  /** Other workloads that need the image for a rollback. */
  readonly rollbacks: readonly string[]
}
