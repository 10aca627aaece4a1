/**
 * Bearer tokens for WebSockets. Browsers cannot set `authorization` on a WebSocket, so they offer the token as a
 * base64url subprotocol, as in Kubernetes.
 */
import type { IncomingHttpHeaders } from 'node:http'

const PREFIX = 'base64url.bearer.authorization.k8s.io.'

const protocolsOf = (text: string): readonly string[] => text.split(',').map(name => name.trim())

/** Returns the token in the form of an `authorization` header, or undefined if there is none. */
export const webSocketBearer = (headers: IncomingHttpHeaders): string | undefined => {
  if (headers.upgrade?.toLowerCase() !== 'websocket') return undefined
  const given = protocolsOf(headers['sec-websocket-protocol'] ?? '').find(name => name.startsWith(PREFIX))
  return given === undefined
    ? undefined
    : `Bearer ${Buffer.from(given.slice(PREFIX.length), 'base64url').toString()}`
}

/** Removes the token from the list of subprotocols, because routes must never see credentials. */
export const withoutWebSocketBearer = (protocols: string): string =>
  protocolsOf(protocols)
    .filter(name => !name.startsWith(PREFIX))
    .join(', ')
