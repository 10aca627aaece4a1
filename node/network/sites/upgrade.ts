/**
 * Protocol upgrades, such as WebSocket. An upgrade request is an ordinary request until the pod responds with 101 (RFC
 * 9110, section 7.8).
 */
import { ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Target } from '../proxy/balancer.ts'
import type { Relay } from '../proxy/connection.ts'
import { hasBody } from './body.ts'
import { listIn } from './headers.ts'
import type { WebRequest, WebResponse } from './responses.ts'

/** Upgrades to these protocols could smuggle requests past the proxy's routing and rules. */
const CARRIES_HTTP = /^(?:h2c?|http|tls)(?:\/|$)/

/** If this returns false, the `Upgrade` header is ignored, which HTTP permits. */
export const isUpgradable = (request: WebRequest): boolean =>
  request.httpVersion === '1.1' &&
  !hasBody(request) &&
  !listIn(request.rawHeaders, 'upgrade').some(protocol => CARRIES_HTTP.test(protocol))

/** The protocols that the client requests, or null if Node's server has not treated the request as an upgrade. */
export const upgradeOf = (request: WebRequest): string | null =>
  (request as { upgrade?: boolean }).upgrade === true ? (request.headers.upgrade ?? null) : null

/**
 * Creates a response object on the raw socket. Node has detached its HTTP parser, so the connection is closed after any
 * response other than 101.
 */
export const createUpgradeResponse = (request: WebRequest, socket: Socket, head: Buffer): WebResponse => {
  const response = new ServerResponse(request)
  response.shouldKeepAlive = false
  socket.on('error', () => undefined)
  socket.setTimeout(0)
  socket.unshift(head)
  response.assignSocket(socket)
  socket.on('drain', () => response.emit('drain'))
  socket.once('end', () => response.headersSent || socket.destroy())
  response.once('finish', () => socket.resume().destroySoon())
  return response
}

/** Copies bytes in both directions after a 101. */
export class Tunnel implements Relay {
  readonly target: Target
  readonly #client: Socket
  readonly #pod: Socket
  #bytesRead = 0

  constructor(target: Target, client: Socket, pod: Socket, tunnels: Set<Relay>) {
    this.target = target
    this.#client = client
    this.#pod = pod
    tunnels.add(this)
    pod.allowHalfOpen = true
    client.pipe(pod).pipe(client)
    client.once('close', () => {
      tunnels.delete(this)
      if (client.readableEnded) pod.destroySoon()
      else pod.destroy()
    })
    pod.once('close', () => (pod.readableEnded ? client.destroySoon() : client.destroy()))
  }

  isIdle(): boolean {
    const before = this.#bytesRead
    this.#bytesRead = this.#pod.bytesRead + this.#client.bytesRead
    return this.#bytesRead === before
  }

  reset(): void {
    this.end()
  }

  end(): void {
    this.#client.destroy()
    this.#pod.destroy()
  }
}
