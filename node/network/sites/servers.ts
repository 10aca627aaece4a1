/**
 * The HTTP servers of the reverse proxy. They bind no ports themselves: they are handed connections from the TCP
 * proxy's listeners and from HAProxy's Unix sockets.
 */
import { createServer, type Server, type ServerOptions } from 'node:http'
import {
  createServer as createHttp2Server,
  createSecureServer,
  type Http2SecureServer,
  type Http2Server,
  type Http2Session,
} from 'node:http2'
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Certificates } from './certificates.ts'
import { failRequest, type WebRequest, type WebResponse } from './responses.ts'
import { createUpgradeResponse, isUpgradable } from './upgrade.ts'

/** Where a connection came from: the HTTP or HTTPS port, or HAProxy, which sends gRPC over a separate HTTP/2 socket. */
export type Listener = 'http' | 'https' | 'haproxy' | 'haproxy-grpc'

export type Servers = {
  accept(socket: Socket, listener: Listener): void
  close(): void
}

const KEEP_ALIVE_MS = 60_000

const LIMITS: ServerOptions = {
  maxHeaderSize: 32 * 1024,
  headersTimeout: 10_000,
  // No timeout, because uploads can take any amount of time.
  requestTimeout: 0,
  keepAliveTimeout: KEEP_ALIVE_MS,
  connectionsCheckingInterval: 5_000,
  // A request without a body then emits no stream events. Only `RequestBody` may listen to a request.
  optimizeEmptyRequests: true,
}

/** Extended CONNECT (RFC 8441) is not advertised, so browsers open an HTTP/1.1 connection for each WebSocket. */
const HTTP2 = {
  // Pods may repeat any header, as they can over HTTP/1.
  strictSingleValueFields: false,
  // Browsers send each cookie as a separate header.
  maxHeaderListPairs: 1_000,
  settings: { maxConcurrentStreams: 250 },
}

type AnyServer = Server | Http2Server | Http2SecureServer

/** The limit of pipelined requests that wait on one HTTP/1.1 connection. */
const PIPELINED_MAX = 128
const pipelined = new WeakMap<Socket, number>()

/**
 * Defers a pipelined request until the previous response is complete, as RFC 9112, section 9.3.2 requires for unsafe
 * methods. Node also never closes a queued response whose client has disconnected, which would leak the connection to
 * the pod.
 */
const defer = (
  request: WebRequest,
  response: WebResponse,
  then: (request: WebRequest, response: WebResponse) => void,
): void => {
  const { socket } = request
  const count = (pipelined.get(socket) ?? 0) + 1
  if (count > PIPELINED_MAX) return void socket.destroy()
  pipelined.set(socket, count)
  response.once('socket', () => {
    pipelined.set(socket, pipelined.get(socket)! - 1)
    // Node has not finished assigning the socket yet.
    process.nextTick(() => socket.destroyed || then(request, response))
  })
}

export const createServers = (
  certificates: () => Certificates,
  handle: (request: WebRequest, response: WebResponse, listener: Listener) => void,
): Servers => {
  const servers = new Map<Listener, AnyServer>()

  const create = (listener: Listener): AnyServer => {
    if (listener === 'haproxy-grpc') return createHttp2Server(HTTP2)
    if (listener !== 'https') return createServer(LIMITS)
    return createSecureServer({
      ...LIMITS,
      ...HTTP2,
      allowHTTP1: true,
      minVersion: 'TLSv1.2',
      handshakeTimeout: 10_000,
      SNICallback: (name, done) => {
        certificates()
          .contextFor(name.toLowerCase())
          .then(
            context =>
              context === null
                ? done(new Error('there is no certificate for this name'))
                : done(null, context),
            done,
          )
      },
    }).on('tlsClientError', (_error, socket) => socket.destroy())
  }

  const open = (listener: Listener): AnyServer => {
    // By default, Node silently drops headers after the 1,000th, although its parser obeys them. `maxHeaderSize` is the limit.
    const server = Object.assign(create(listener), {
      shouldUpgradeCallback: isUpgradable,
      maxHeadersCount: 0,
    })
    const events: NodeJS.EventEmitter = server
    const onRequest = (request: WebRequest, response: WebResponse): void => {
      if (response.socket === null) return defer(request, response, onRequest)
      try {
        handle(request, response, listener)
      } catch (thrown) {
        failRequest(response, thrown)
      }
    }
    events.on('request', onRequest)
    // Without this listener, Node.js would send 100 (Continue) before the site's access rules and the backend pod have
    // seen the request.
    events.on('checkContinue', onRequest)
    events.on('upgrade', (request: WebRequest, socket: Socket, head: Buffer) => {
      try {
        onRequest(request, createUpgradeResponse(request, socket, head))
      } catch {
        // The response to an earlier request still owns the socket.
        socket.destroy()
      }
    })
    events.on('session', (session: Http2Session) => session.setTimeout(KEEP_ALIVE_MS, () => session.close()))
    // The listeners allow half-open connections, and HTTP/2 would keep the streams of a half-closed client open.
    events.on('secureConnection', (socket: TLSSocket) => {
      if (socket.alpnProtocol === 'h2') socket.once('end', () => socket.destroy())
    })
    // Node enforces its timeouts for slow clients only after the `listening` event.
    events.emit('listening')
    servers.set(listener, server)
    return server
  }

  return {
    accept(socket, listener) {
      const server: NodeJS.EventEmitter = servers.get(listener) ?? open(listener)
      server.emit('connection', socket)
    },
    close() {
      for (const server of servers.values()) server.close(() => undefined)
    },
  }
}
