/** Takes TLS on the port of a plain server, too. Some clients, such as kubectl, send a token over TLS only. */
import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import { createServer, type TlsOptions, type Server as TlsServer } from 'node:tls'
import type { Clock } from '../../async/clock.ts'

/** A TLS connection begins with a record of this type: the handshake. No HTTP request does. */
const HANDSHAKE = 0x16
/** For the first byte, which tells the two apart. */
const SILENCE_MS_MAX = 10_000

/** Call it before the server listens. The result has no certificate yet, and so refuses handshakes. */
export const acceptTlsToo = (server: Server, options: TlsOptions, clock: Clock): TlsServer => {
  const [serve] = server.listeners('connection') as ((this: Server, socket: Socket) => void)[]
  server.removeAllListeners('connection')
  const tls = createServer(options, socket => serve!.call(server, socket))
  tls.on('tlsClientError', (_error, socket) => socket.destroy())

  server.on('connection', socket => {
    const destroy = (): void => void socket.destroy()
    const cancel = clock.after(SILENCE_MS_MAX, destroy)
    const look = (): void => {
      const first = socket.read(1) as Buffer | null
      if (first === null) return void socket.once('readable', look)
      cancel()
      socket.off('error', destroy).off('end', destroy)
      socket.unshift(first)
      if (first[0] === HANDSHAKE) tls.emit('connection', socket)
      else serve!.call(server, socket)
    }
    socket.once('close', cancel).on('error', destroy).on('end', destroy)
    look()
  })
  return tls
}
