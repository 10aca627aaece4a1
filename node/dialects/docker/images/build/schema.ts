/**
 * Tutti's extensions to Docker's build API, used by its own CLI. Types only. `POST /build` has three extra parameters.
 * `serve=1`: the node unpacks the archive and serves its files to BuildKit.
 * `omit=PATH`: with `serve`, hides a file from COPY.
 * `variant=IMAGE`: an image for another platform, to which this build's tags also resolve.
 */

/** The response to `GET /build/nodes`. */
export type BuildersView = {
  /** The required prefix of the caller's image names. Empty if any name is allowed. */
  readonly prefix: string
  /**
   * The live nodes that have an engine. `platform` is a value such as `linux/amd64`, or null if the node has not
   * reported it.
   */
  readonly nodes: readonly { readonly name: string; readonly platform: string | null }[]
}

/** The `fullDisk` field of the error line, when a build fails for lack of disk space. */
export type FullDisk = {
  readonly node: string
  /** Whether the node has since freed space, so that a retry there may succeed. */
  readonly hasEvicted: boolean
}
