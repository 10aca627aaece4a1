/** Accepts a request for a WebSocket (RFC 6455 §4) and negotiates its subprotocol. */
import type { Duplex } from 'node:stream'
import { invalid } from '../../../diagnostics/errors.ts'
import type { Takeover } from '../../requests/reply.ts'
import type { ApiRequest } from '../../requests/request.ts'
import { DeferredConnection } from './deferred-connection.ts'
import { type WebSocket, wrapEndpoint } from './socket.ts'

const VERSION = '13'

export const wantsWebSocket = ({ headers }: Pick<ApiRequest, 'headers'>): boolean =>
  headers.upgrade?.toLowerCase() === 'websocket'

export type Handshake<Protocol extends string> = {
  readonly protocol: Protocol
  /** Returns the 101 reply. The connection closes when `serve` settles. */
  accept(serve: (socket: WebSocket, connection: Duplex) => Promise<void>): Takeover
}

/**
 * Selects the first offered subprotocol that is in `known`. A client that offers none gets `''`, if `known` has it.
 * Throws E_INVALID.
 */
export const handshake = async <Protocol extends string>(
  { headers }: Pick<ApiRequest, 'headers'>,
  known: readonly Protocol[],
): Promise<Handshake<Protocol>> => {
  const { upgrade } = await import('./upgrade.ts')
  const { 'sec-websocket-version': version, 'sec-websocket-key': key } = headers
  const stream = new DeferredConnection()
  const upgraded = version === VERSION ? await upgrade(stream, version, key) : null
  if (upgraded === null)
    throw invalid(`a WebSocket needs the header Sec-WebSocket-Key, and Sec-WebSocket-Version: ${VERSION}`)
  const offered = (headers['sec-websocket-protocol'] ?? '').split(',').map(name => name.trim())
  const protocol = offered.find((name): name is Protocol => known.includes(name as Protocol))
  if (protocol === undefined)
    throw invalid(
      `requested protocol(s) are not supported: [${offered.join(' ')}]; supports [${known.join(' ')}]`,
    )
  return {
    protocol,
    accept: serve => ({
      status: 101,
      headers: {
        'sec-websocket-accept': upgraded.acceptKey,
        ...(protocol === '' ? {} : { 'sec-websocket-protocol': protocol }),
      },
      connect: connection =>
        stream.attach(connection, () => serve(wrapEndpoint(upgraded.endpoint), connection)),
    }),
  }
}
