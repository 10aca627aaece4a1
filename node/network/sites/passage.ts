/**
 * A request that a site's rules have admitted, with the changes that the rules make to it and to its response. Requests
 * to sites without rules have none.
 */
import type { Transform } from 'node:stream'

export type Passage = {
  /** The request target to send to the pod. */
  readonly url: string
  /** The headers to send to the pod, as alternating names and values. */
  readonly headers: string[]
  readonly bodyBytesMax: number
  /**
   * Selects the request trailers that the pod gets. They need filtering, because some servers merge trailers into the
   * headers.
   */
  filterTrailers(trailers: readonly string[]): readonly string[]
  /** Edits the response headers in place. */
  editResponse(headers: string[]): void
  /**
   * Returns a compression stream for the pod's response, and edits the headers in place. Returns null if the body is
   * passed on unchanged.
   */
  createEncoder(status: number, headers: string[]): Transform | null
}

export const TOO_LARGE = 'The request body is larger than this site accepts.'
