/**
 * Protocol sniffing: lets a plain HTTP server accept TLS on the same port. Some clients, such as kubectl, send a token
 * only over TLS.
 */
import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import { createServer, type TlsOptions, type Server as TlsServer } from 'node:tls'
import type { Clock } from '../../async/clock.ts'

/** The first byte of a TLS connection: the record type "handshake". No HTTP request begins with it. */
const HANDSHAKE = 0x16
/** The timeout for the first byte, which identifies the protocol. */
const FIRST_BYTE_TIMEOUT_MS = 10_000

/**
 * Must be called before the server listens. The returned TLS server has no certificate yet, so handshakes fail until it
 * gets one.
 */
export const acceptTlsToo = (server: Server, options: TlsOptions, clock: Clock): TlsServer => {
  const [serve] = server.listeners('connection') as ((this: Server, socket: Socket) => void)[]
  server.removeAllListeners('connection')
  const tls = createServer(options, socket => serve!.call(server, socket))
  tls.on('tlsClientError', (_error, socket) => socket.destroy())

  server.on('connection', socket => {
    const destroy = (): void => void socket.destroy()
    const cancel = clock.after(FIRST_BYTE_TIMEOUT_MS, destroy)
    const sniff = (): void => {
      const first = socket.read(1) as Buffer | null
      if (first === null) return void socket.once('readable', sniff)
      cancel()
      socket.off('error', destroy).off('end', destroy)
      socket.unshift(first)
      if (first[0] === HANDSHAKE) tls.emit('connection', socket)
      else serve!.call(server, socket)
    }
    socket.once('close', cancel).on('error', destroy).on('end', destroy)
    sniff()
  })
  return tls
}
