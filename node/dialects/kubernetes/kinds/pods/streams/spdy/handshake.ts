/** Negotiates the stream protocol of a SPDY upgrade request. */
import type { ApiRequest } from '../../../../../../api/requests/request.ts'
import { badRequest } from '../../../../core/errors.ts'

const HEADER = 'x-stream-protocol-version'

export const wantsSpdy = ({ headers }: Pick<ApiRequest, 'headers'>): boolean =>
  headers.upgrade?.toLowerCase() === 'spdy/3.1'

/** Returns the first protocol that the client offers and the server supports. Throws 400 if there is none. */
export const spdyProtocol = <Protocol extends string>(
  { headers }: Pick<ApiRequest, 'headers'>,
  known: readonly Protocol[],
): Protocol => {
  const offered = headers[HEADER]?.split(',').map(name => name.trim())
  if (offered === undefined) throw badRequest('unable to upgrade: X-Stream-Protocol-Version is required')
  const protocol = offered.find((name): name is Protocol => known.includes(name as Protocol))
  if (protocol !== undefined) return protocol
  throw badRequest(
    `unable to upgrade: unable to negotiate protocol: client supports [${offered.join(' ')}], server accepts [${known.join(' ')}]`,
  )
}

/** The headers of the 101 Switching Protocols response. */
export const spdyHeaders = (protocol: string): Readonly<Record<string, string>> => ({ [HEADER]: protocol })
