/** Reads the body of a call as raw bytes, since it may be protobuf. */

import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure } from '../../../diagnostics/errors.ts'

/** Buffers the whole body. Throws E_TOO_LARGE if it exceeds `mibMax`. */
export const readBody = async (
  { bytes, headers }: Pick<ApiRequest, 'bytes' | 'headers'>,
  mibMax: number,
): Promise<Uint8Array> => {
  const checkLength = (length: number): void => {
    if (length > mibMax * 1024 ** 2)
      throw new Failure('E_TOO_LARGE', `this call may have at most ${mibMax} MiB`)
  }
  checkLength(Number(headers['content-length'] ?? 0))
  const chunks: Uint8Array[] = []
  let length = 0
  for await (const chunk of bytes()) {
    length += chunk.length
    checkLength(length)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

/** Returns the request with a replayable body, so that it can be forwarded to the leader. */
export const withBody = (request: ApiRequest, body: Uint8Array): ApiRequest => ({
  ...request,
  async *bytes() {
    yield body
  },
})
