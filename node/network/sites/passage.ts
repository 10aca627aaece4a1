/** What the rules of a site have made of a request that they admit. Requests to sites without rules have no passage. */
import type { Transform } from 'node:stream'

export type Passage = {
  /** The request target for the pod. */
  readonly url: string
  /** For the pod, as names and values in turn. */
  readonly headers: string[]
  readonly bodyBytesMax: number
  /** Those of the request's trailers that the pod gets. Some servers merge them with the headers. */
  filterTrailers(trailers: readonly string[]): readonly string[]
  /** Changes the headers of a response in place. */
  editResponse(headers: string[]): void
  /** The compressor for a response of the pod, whose headers it changes in place. Null: the body passes unchanged. */
  createEncoder(status: number, headers: string[]): Transform | null
}

export const TOO_LARGE = 'The request body is larger than this site accepts.'
