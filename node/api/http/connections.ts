/** Limits the connections of a server, in total and by address, and closes those that send no valid request. */
import type { Server } from 'node:http'
import type { Server as NetServer, Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Clock } from '../../async/clock.ts'
import { invalid } from '../../diagnostics/errors.ts'
import type { ThrottledWarnings } from '../../diagnostics/throttled-warnings.ts'
import { type ErrorReplies, NO_REQUEST } from './errors.ts'

/** Of one server. More are closed at once. */
const CONNECTIONS_MAX = 512
/** Of one address, so that others can still connect. */
export const CONNECTIONS_PER_IP_MAX = 384
/** Time for the client to read the end of the answer and to close its side. */
const CLOSE_DELAY_MS = 500
/** The same after a takeover. A client that is still starting may write first, and loses the answer if the connection is closed by then. */
export const TAKEOVER_CLOSE_DELAY_MS = 10_000

export type ConnectionDeps = {
  readonly clock: Clock
  readonly incidents: ThrottledWarnings
  readonly errorReply: ErrorReplies
}

export const limitConnections = (server: Server, { clock, incidents, errorReply }: ConnectionDeps): void => {
  const counts = new Map<string, number>()
  server.maxConnections = CONNECTIONS_MAX
  // This event comes before the TLS handshake, so connections without one count too.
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
  server.on('clientError', (error, socket) => refuse(error, socket as Socket, { clock, errorReply }))
}

/** An IPv4 address looks the same on an IPv6 socket. */
export const addressOf = ({ remoteAddress = '' }: Socket): string => remoteAddress.replace(/^::ffff:/, '')

/** The address for the limits. In IPv6 one machine has a network of 64 bits (RFC 4291). Null: the unix socket. */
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

/** Answers malformed HTTP, and headers that are too large or too slow, and closes the connection. */
const refuse = (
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
 * Ends this side, and a little later the whole connection. If it closed at once with unread input, the system would reset
 * it, and the client could lose the end of the answer. Resolves when it is closed.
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
