/** A round-robin TCP load balancer, such as users put in front of a cluster. */
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

type Server = { readonly host: string; readonly port: number }

export class LoadBalancer {
  connectionCount = 0
  readonly #open = new Set<Socket>()
  readonly #server = createServer({ allowHalfOpen: true }, client => {
    const next = this.#servers[this.connectionCount++ % this.#servers.length]!
    const server = connect({ ...next, allowHalfOpen: true })
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      this.#open.add(from)
      from.pipe(to)
      from.on('error', () => to.destroy())
      from.on('close', () => this.#open.delete(from))
    }
  })
  readonly #servers: readonly Server[]

  private constructor(servers: readonly Server[]) {
    this.#servers = servers
  }

  static async start(servers: readonly Server[]): Promise<LoadBalancer> {
    const balancer = new LoadBalancer(servers)
    await new Promise<void>(resolve => balancer.#server.listen(0, '127.0.0.1', resolve))
    return balancer
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  stop(): void {
    this.#server.close()
    for (const socket of this.#open) socket.destroy()
  }
}
