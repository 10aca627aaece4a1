/**
 * What Tutti adds to Docker's build API for its own command line. Types only. Parameters of `POST /build`:
 *
 *   serve=1        the node unpacks the archive, and serves its files to BuildKit
 *   omit=PATH      with `serve`: a file that COPY must not see
 *   variant=IMAGE  an image for another platform, which the names of this build mean too
 */

/** The answer to `GET /build/nodes`. */
export type BuildersView = {
  /** The names of the caller's images must begin with this text. Empty: any name will do. */
  readonly prefix: string
  /** Living nodes with an engine. `platform` is such as `linux/amd64`, or null if the node has not reported it. */
  readonly nodes: readonly { readonly name: string; readonly platform: string | null }[]
}

/** The field `fullDisk` of the line with the error, when a build has failed for lack of space. */
export type FullDisk = {
  readonly node: string
  /** The node has freed space since, so the same build may succeed there. */
  readonly hasEvicted: boolean
}
