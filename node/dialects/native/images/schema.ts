/**
 * The native API's shape of images. Types only, as schema.ts.
 *
 *   GET /tutti/v1/images    ImageView for each name, of the nodes that answer; a token for one namespace gets those that it has built
 */

export type ImageView = {
  /** `shop-web:3f2a91c07b1e`; the ID of an image without a name. */
  readonly name: string
  /** `sha256:…`. Several names may have the same. */
  readonly id: string
  /** With the layers that it shares with other images, as one of the engines counts them. */
  readonly bytes: number
  /** ISO 8601. */
  readonly createdAt: string
  readonly ageMs: number
  /** The nodes that have it. */
  readonly nodes: readonly string[]
  /** The workloads that run it, or would run it when started. */
  readonly workloads: readonly string[]
  /** Further workloads, which need it for a rollback. */
  readonly rollbacks: readonly string[]
}
