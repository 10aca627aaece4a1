/** Agrees on a protocol with a client that asks for a WebSocket (RFC 6455, section 4). */
import { createHash } from 'node:crypto'
import { invalid } from '../../../diagnostics/errors.ts'
import type { ApiRequest } from '../../requests/request.ts'

const KEY_SUFFIX = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11'
const VERSION = '13'

export const wantsWebSocket = ({ headers }: Pick<ApiRequest, 'headers'>): boolean =>
  headers.upgrade?.toLowerCase() === 'websocket'

export type Handshake<Protocol extends string> = {
  readonly protocol: Protocol
  /** For the reply with the status 101. */
  readonly headers: Readonly<Record<string, string>>
}

/** The client's first protocol that is known. A client without any gets `''`, if that is known. Throws E_INVALID. */
export const handshake = <Protocol extends string>(
  { headers }: Pick<ApiRequest, 'headers'>,
  known: readonly Protocol[],
): Handshake<Protocol> => {
  const key = headers['sec-websocket-key']
  if (key === undefined || headers['sec-websocket-version'] !== VERSION)
    throw invalid(`a WebSocket needs the header Sec-WebSocket-Key, and Sec-WebSocket-Version: ${VERSION}`)
  const offered = (headers['sec-websocket-protocol'] ?? '').split(',').map(name => name.trim())
  const protocol = offered.find((name): name is Protocol => known.includes(name as Protocol))
  if (protocol === undefined)
    throw invalid(
      `requested protocol(s) are not supported: [${offered.join(' ')}]; supports [${known.join(' ')}]`,
    )
  const accept = createHash('sha1').update(`${key}${KEY_SUFFIX}`).digest('base64')
  return {
    protocol,
    headers: {
      'sec-websocket-accept': accept,
      ...(protocol === '' ? {} : { 'sec-websocket-protocol': protocol }),
    },
  }
}
