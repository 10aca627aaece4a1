/** Bodies of calls, which may be protobuf. */

import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure } from '../../../diagnostics/errors.ts'

/** Throws E_TOO_LARGE. */
export const readWhole = async (
  { bytes, headers }: Pick<ApiRequest, 'bytes' | 'headers'>,
  mibMax: number,
): Promise<Uint8Array> => {
  const checkLength = (length: number): void => {
    if (length > mibMax * 1024 ** 2)
      throw new Failure('E_TOO_LARGE', `this call may have at most ${mibMax} MiB`)
  }
  checkLength(Number(headers['content-length'] ?? 0))
  const pieces: Uint8Array[] = []
  let length = 0
  for await (const piece of bytes()) {
    length += piece.length
    checkLength(length)
    pieces.push(piece)
  }
  return Buffer.concat(pieces)
}
