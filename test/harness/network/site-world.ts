/** Web sites on real ports of this machine, with small applications behind them. */
import {
  createServer,
  type IncomingMessage,
  request as plainRequest,
  type Server,
  type ServerResponse,
} from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { request as secureRequest } from 'node:https'
import { text as readText } from 'node:stream/consumers'
import { createSecureContext } from 'node:tls'
import { issue } from '../../../node/ca/cluster-ca.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import type { Proxy as ServiceProxy } from '../../../node/network/proxy/proxy.ts'
import type { Certificates } from '../../../node/network/sites/certificates.ts'
import type { SitePorts } from '../../../node/network/sites/site-server.ts'
import type { SiteView } from '../../../scheduler/index.ts'
import { freePort, responds } from '../../contract/runtime-ports.ts'
import { until } from '../run-command.ts'
import { endpoint, ProxyWorld, type Served, viewOf, waitForListener } from './proxy-world.ts'

export type SiteResponse = {
  readonly status: number
  readonly headers: IncomingMessage['headers']
  readonly text: string
}

type RequestOptions = {
  readonly host: string
  readonly path?: string
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string
  readonly isSecure?: boolean
}

const cluster = generateCluster(Date.now())

/** The token of the cluster's pending ACME challenge. */
export const OWN_TOKEN = 'abc'

/** Issues a certificate for these hosts only. */
export const certificatesFor = (...hosts: readonly string[]): Certificates => {
  const { key, cert } = issue(cluster, { name: 'sites', hosts, nowMs: Date.now() })
  const context = createSecureContext({ key, cert })
  return {
    has: host => hosts.includes(host),
    contextFor: async host => (hosts.includes(host) ? context : null),
    textFor: async host => (hosts.includes(host) ? `${cert}\n${key}` : null),
    answerTo: async token => (token === OWN_TOKEN ? `${token}.account` : null),
  }
}

export const site = (host: string, service = 'web', over: Partial<SiteView> = {}): SiteView => ({
  host,
  service,
  port: 'main',
  owner: `workload/${service}`,
  certificate: null,
  createdIndex: 1,
  ...over,
})

export type Application = { readonly port: number; readonly server: Server }

export class SiteWorld {
  readonly #proxies = new ProxyWorld()
  readonly #cleanUps: (() => unknown)[] = []
  ports = { http: 0, https: 0 }
  proxy!: ServiceProxy

  #isBusy = false

  /** `isBusy` selects HAProxy instead of the built-in proxy. */
  async start(
    certificates: Certificates = certificatesFor(),
    isBusy = false,
    options: Pick<SitePorts, 'secrets' | 'trustedProxies'> = {},
  ): Promise<void> {
    this.#isBusy = isBusy
    this.ports = { http: await freePort(), https: await freePort() }
    this.proxy = this.#proxies.proxy({
      sites: { ports: this.ports, isBusy, certificates: () => certificates, ...options },
    })
  }

  /** Starts a backend. By default, it echoes the request as JSON. */
  app(
    name: string,
    handle = (request: IncomingMessage, response: ServerResponse): void => {
      let body = ''
      request.on('data', part => {
        body += part
      })
      request.on('end', () =>
        response.end(
          JSON.stringify({ name, method: request.method, url: request.url, body, headers: request.headers }),
        ),
      )
    },
  ): Promise<Application> {
    const server = createServer(handle)
    this.#cleanUps.push(() => {
      server.closeAllConnections()
      server.close()
    })
    return new Promise(resolve =>
      server.listen(0, '127.0.0.1', () =>
        resolve({ port: (server.address() as { port: number }).port, server }),
      ),
    )
  }

  /** Resolves when the proxy listens. `services` has the backend ports by service name. */
  async serve(
    sites: readonly SiteView[],
    services: Readonly<Record<string, readonly number[]>>,
    over: Partial<Served> = {},
  ): Promise<void> {
    const served = Object.entries(services).map(([name, ports]) => ({
      name,
      endpoints: ports.map((port, at) => endpoint(`${name}.${at + 1}`, port)),
      ...over,
    }))
    this.proxy.update({ ...viewOf(served), sites })
    if (this.#isBusy)
      return void (await until('HAProxy', 10_000, () =>
        responds('127.0.0.1', this.ports.http).then(is => is || null),
      ))
    await waitForListener(this.proxy, this.ports.http)
    await waitForListener(this.proxy, this.ports.https)
  }

  ask({
    host,
    path = '/',
    method = 'GET',
    headers = {},
    body,
    isSecure = false,
  }: RequestOptions): Promise<SiteResponse> {
    const options = { host: '127.0.0.1', path, method, headers: { host, ...headers }, agent: false } as const
    return new Promise((resolve, reject) => {
      const take = (response: IncomingMessage): void => {
        let text = ''
        response.on('data', part => {
          text += part
        })
        response.on('error', reject)
        response.on('end', () =>
          resolve({ status: response.statusCode ?? 0, headers: response.headers, text }),
        )
      }
      const sent = isSecure
        ? secureRequest(
            { ...options, port: this.ports.https, servername: host, rejectUnauthorized: false },
            take,
          )
        : plainRequest({ ...options, port: this.ports.http }, take)
      sent.on('error', reject)
      sent.end(body)
    })
  }

  /** The `Cookie` lines that an application gets when an HTTP/2 client sends each cookie as a field of its own, as browsers do. */
  async cookieLinesFor(host: string, cookies: readonly string[]): Promise<readonly string[]> {
    const app = await this.app('app', ({ headersDistinct }, response) => {
      response.end(JSON.stringify(headersDistinct.cookie ?? []))
    })
    await this.serve([site(host)], { web: [app.port] })
    const session = connectHttp2(`https://127.0.0.1:${this.ports.https}`, {
      servername: host,
      rejectUnauthorized: false,
    })
    try {
      return JSON.parse(await readText(session.request({ ':authority': host, cookie: [...cookies] })))
    } finally {
      session.destroy()
    }
  }

  /** Sends a request, and returns it as the echoing backend received it. */
  async heard(request: RequestOptions): Promise<{
    readonly name: string
    readonly method: string
    readonly url: string
    readonly body: string
    readonly headers: Readonly<Record<string, string>>
  }> {
    return JSON.parse((await this.ask(request)).text)
  }

  async end(): Promise<void> {
    await this.#proxies.end()
    for (const end of this.#cleanUps.splice(0)) await end()
  }
}
