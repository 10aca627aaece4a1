/** The HTTP servers of sites. They listen on no port: the proxy's listeners and HAProxy's sockets hand them connections. */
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
import { failRequest, type WebRequest, type WebResponse } from './refusal.ts'
import { createUpgradeResponse, isUpgradable } from './upgrade.ts'

/** How a connection has arrived: on one of the two ports, or from HAProxy, which sends gRPC by HTTP/2. */
export type Listener = 'http' | 'https' | 'haproxy' | 'haproxy-grpc'

export type Servers = {
  accept(socket: Socket, listener: Listener): void
  close(): void
}

const KEEP_ALIVE_MS = 60_000

const LIMITS: ServerOptions = {
  maxHeaderSize: 32 * 1024,
  headersTimeout: 10_000,
  // Uploads have no fixed duration.
  requestTimeout: 0,
  keepAliveTimeout: KEEP_ALIVE_MS,
  connectionsCheckingInterval: 5_000,
}

/** Extended CONNECT (RFC 8441) is not announced, so browsers open an HTTP/1.1 connection for each WebSocket. */
const HTTP2 = {
  // Pods may say what they like, as over HTTP/1.
  strictSingleValueFields: false,
  // Browsers send each cookie as a field of its own.
  maxHeaderListPairs: 1_000,
  settings: { maxConcurrentStreams: 250 },
}

type AnyServer = Server | Http2Server | Http2SecureServer

/** Requests of one HTTP/1.1 connection that wait for the responses before them. */
const PIPELINED_MAX = 128
const pipelined = new WeakMap<Socket, number>()

/**
 * Pipelined requests are answered one after the other, as RFC 9112, section 9.3.2 demands for unsafe methods. Node would also never close
 * a waiting response whose client has left, which would keep its pod's connection open.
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
  answer: (request: WebRequest, response: WebResponse, listener: Listener) => void,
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
    const server = Object.assign(create(listener), { shouldUpgradeCallback: isUpgradable })
    const events: NodeJS.EventEmitter = server
    const onRequest = (request: WebRequest, response: WebResponse): void => {
      if (response.socket === null) return defer(request, response, onRequest)
      try {
        answer(request, response, listener)
      } catch (thrown) {
        failRequest(response, thrown)
      }
    }
    events.on('request', onRequest)
    // Without this listener, Node would send 100 (Continue) before the rules and the pod have seen the request.
    events.on('checkContinue', onRequest)
    events.on('upgrade', (request: WebRequest, socket: Socket, head: Buffer) => {
      try {
        onRequest(request, createUpgradeResponse(request, socket, head))
      } catch {
        // The response to an earlier request still has the socket.
        socket.destroy()
      }
    })
    events.on('session', (session: Http2Session) => session.setTimeout(KEEP_ALIVE_MS, () => session.close()))
    // The listeners allow half-closed connections, and HTTP/2 would keep the streams of such a client open.
    events.on('secureConnection', (socket: TLSSocket) => {
      if (socket.alpnProtocol === 'h2') socket.once('end', () => socket.destroy())
    })
    // A server only watches for slow clients once it believes that it listens.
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
