/** The built-in proxy in this process, with the backends of the HTTP contract behind it. */
import { once } from 'node:events'
import type { AddressInfo, Server, Socket } from 'node:net'
import type { SiteView } from '../../../scheduler/index.ts'
import { certificatesFor, SiteWorld, site } from '../network/site-world.ts'
import { createBackend, createGrpcBackend } from './backend.ts'
import { Client, type Front } from './client.ts'

export const HOST = 'example.com'

/** A site that also serves plain HTTP. */
export const openSite = (service: string, over: Partial<SiteView> = {}): SiteView =>
  site(HOST, service, { https: 'optional', ...over })

export class HttpWorld {
  readonly sites = new SiteWorld()
  /** The ports of the backends by service. */
  readonly services: Record<string, readonly number[]> = {}
  readonly #cleanUps: (() => unknown)[] = []

  async start(options: Parameters<SiteWorld['start']>[2] = {}): Promise<void> {
    await this.sites.start(certificatesFor(HOST), false, options)
    await this.add('web', createBackend('web'))
    await this.add('api', createBackend('api'))
    await this.add('grpc', createGrpcBackend())
  }

  /** Returns the port. */
  async add(service: string, server: Server): Promise<number> {
    server.on('connection', (socket: Socket) => this.#cleanUps.push(() => socket.destroy()))
    this.#cleanUps.push(() => server.close())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as AddressInfo
    this.services[service] = [port]
    return port
  }

  serve(...sites: readonly SiteView[]): Promise<void> {
    return this.sites.serve(sites, this.services)
  }

  get front(): Front {
    return { address: '127.0.0.1', ...this.sites.ports, host: HOST }
  }

  client(over: Partial<Front> = {}): Client {
    const client = new Client({ ...this.front, ...over })
    this.#cleanUps.push(() => client.close())
    return client
  }

  async end(): Promise<void> {
    for (const end of this.#cleanUps.splice(0)) end()
    await this.sites.end()
  }
}
