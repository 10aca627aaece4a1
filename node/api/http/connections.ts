/** Limits a server's connections, in total and per IP address, and closes those that send no valid request. */
import type { Server } from 'node:http'
import type { Server as NetServer, Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Clock } from '../../async/clock.ts'
import { invalid } from '../../diagnostics/errors.ts'
import type { ThrottledWarnings } from '../../diagnostics/throttled-warnings.ts'
import { type ErrorReplies, NO_REQUEST } from './errors.ts'

/** The limit per listener. Further connections are closed immediately. */
const CONNECTIONS_MAX = 512
/** The limit per client IP address. It is lower than the total, so that other clients can still connect. */
export const CONNECTIONS_PER_IP_MAX = 384
/** The time that a client gets to read the end of the response and close its side. */
const CLOSE_DELAY_MS = 500
/**
 * The close delay for a hijacked connection. A client that is still starting may write first, and loses the response if
 * the connection is closed by then.
 */
export const TAKEOVER_CLOSE_DELAY_MS = 10_000

export type ConnectionDeps = {
  readonly clock: Clock
  readonly incidents: ThrottledWarnings
  readonly errorReply: ErrorReplies
}

export const limitConnections = (server: Server, { clock, incidents, errorReply }: ConnectionDeps): void => {
  const counts = new Map<string, number>()
  server.maxConnections = CONNECTIONS_MAX
  // This event fires before the TLS handshake, so connections that never complete one are counted too.
  ;(server as NetServer).on('connection', socket => {
    const from = clientKeyOf(socket)
    if (from === null) return
    const count = counts.get(from) ?? 0
    if (count >= CONNECTIONS_PER_IP_MAX) {
      incidents.note('an address has too many API connections', { peer: from, nowMs: clock.monotonicMs() })
      return void socket.destroy()
    }
    counts.set(from, count + 1)
    socket.once('close', () => {
      const rest = (counts.get(from) ?? 1) - 1
      if (rest > 0) counts.set(from, rest)
      else counts.delete(from)
    })
  })
  server.on('clientError', (error, socket) => rejectMalformed(error, socket as Socket, { clock, errorReply }))
}

/** Returns the client's IP address, with an IPv4-mapped IPv6 address converted to IPv4. */
export const addressOf = ({ remoteAddress = '' }: Socket): string => remoteAddress.replace(/^::ffff:/, '')

/**
 * Returns the key for per-client limits: the IPv4 address, or the /64 prefix in IPv6, where one host has a whole /64
 * (RFC 4291). Null for the unix socket.
 */
export const clientKeyOf = (socket: Socket): string | null => {
  const address = addressOf(socket)
  if (!address.includes(':')) return address === '' ? null : address
  const [head = '', tail] = address.split('::')
  const groups = head.split(':').filter(group => group !== '')
  if (tail !== undefined) {
    const last = tail.split(':').filter(group => group !== '')
    while (groups.length + last.length < 8) groups.push('0')
    groups.push(...last)
  }
  return `${groups.slice(0, 4).join(':')}::/64`
}

/** Responds to malformed HTTP, and to headers that are too large or too slow, and closes the connection. */
const rejectMalformed = (
  error: NodeJS.ErrnoException,
  socket: Socket,
  { clock, errorReply }: Pick<ConnectionDeps, 'clock' | 'errorReply'>,
): void => {
  if (!socket.writable) return void socket.destroy()
  const status = { HPE_HEADER_OVERFLOW: 431, ERR_HTTP_REQUEST_TIMEOUT: 408 }[error.code ?? ''] ?? 400
  const failure = invalid('this is not a well-formed HTTP request')
  const text = errorReply(failure, NO_REQUEST).body as string
  socket.write(
    `HTTP/1.1 ${status} Refused\r\ncontent-type: application/json\r\ncontent-length: ${Buffer.byteLength(text)}\r\nconnection: close\r\n\r\n${text}`,
  )
  void closeSoon(socket, clock)
}

/**
 * Lingering close: half-closes now, and destroys the connection after a delay. Closing at once with unread input would
 * send a TCP reset, and the client could lose the end of the response. Resolves when the connection is closed.
 */
export const closeSoon = (connection: Duplex, clock: Clock, delayMs = CLOSE_DELAY_MS): Promise<void> =>
  new Promise(resolve => {
    if (connection.closed) return resolve()
    const cancel = clock.after(delayMs, () => connection.destroy())
    connection.once('close', () => {
      cancel()
      resolve()
    })
    connection.end()
    connection.resume()
  })
