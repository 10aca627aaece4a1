/**
 * Maintains the load balancers that sites use: for their services, for the targets of ExternalName services, and for
 * forward-auth servers.
 */
import { isIP } from 'node:net'
import {
  bareName,
  type NodeId,
  namespaceOf,
  portOfSite,
  type ServiceView,
  type SiteView,
} from '../../../scheduler/index.ts'
import type { InFlight } from '../../async/in-flight.ts'
import { Balancer, type Destination, type Policy } from '../proxy/balancer.ts'
import type { Firewall, Referrer } from '../proxy/firewall.ts'
import { destinationsOf, policyOf } from '../proxy/service-routes.ts'
import { internalService, type NetworkView } from '../view.ts'
import type { SiteEntry } from './table.ts'

type ServedPort = ServiceView['ports'][number]
type Backend = { readonly service: ServiceView; readonly port: ServedPort }
type Plan = { readonly policy: Policy; readonly find: () => readonly Destination[] }

/** Limits chains of ExternalName services, which can form a cycle. */
const ALIASES_MAX = 8
/** Matches the suffix of the cluster's DNS zones. */
const ZONE = /\.(?:svc\.cluster\.local|svc|tutti)$/

/**
 * Looks up services by the DNS names that pods use. The host's resolver does not know these names, and not every node
 * can reach virtual IPs.
 */
class Directory {
  readonly #view: NetworkView
  readonly #byName: ReadonlyMap<string, ServiceView>
  readonly #addresses: ReadonlyMap<NodeId, string>
  /** Built lazily. */
  #byDomain: Map<string, ServiceView> | null = null

  constructor(view: NetworkView) {
    this.#view = view
    this.#byName = new Map(view.services.map(service => [service.name, service]))
    this.#addresses = new Map([view.self, ...view.others].map(({ id, address }) => [id, address]))
  }

  service(name: string): ServiceView | undefined {
    return this.#byName.get(name)
  }

  backend(service: ServiceView | undefined, name: string): Backend | null {
    const port = portOfSite(service, { port: name }, node => this.#addresses.get(node))
    return service === undefined || port === null ? null : { service, port }
  }

  /**
   * Resolves a hostname to a service, following ExternalName services. An external host becomes a synthetic
   * ExternalName service. Returns null if a name in a cluster zone or its port does not exist, or if the chain is too
   * long.
   */
  resolve(host: string, port: number, namespace: string): Backend | null {
    let [name, scope] = [host, namespace]
    for (let count = 0; count < ALIASES_MAX; count++) {
      const service = this.#find(name, scope)
      if (service === undefined) {
        const external = internalService({ name: namespace, address: null, ports: [] })
        return ZONE.test(name) ? null : this.backend({ ...external, externalName: name }, `${port}`)
      }
      if (service.externalName === null) return this.backend(service, `${port}`)
      name = service.externalName
      scope = namespaceOf(service.name)
    }
    return null
  }

  #find(host: string, namespace: string): ServiceView | undefined {
    if (isIP(host) !== 0) return undefined
    this.#byDomain ??= this.#index()
    const name = host.toLowerCase().replace(/\.$/, '').replace(ZONE, '')
    return (
      this.#byDomain.get(`${name}.${namespace}`) ??
      this.#byDomain.get(`${name} ${namespace}`) ??
      this.#byDomain.get(name)
    )
  }

  /**
   * Indexes services by `name.namespace`, and their network aliases by `alias namespace`, so that an alias resolves
   * only within its namespace.
   */
  #index(): Map<string, ServiceView> {
    const index = new Map<string, ServiceView>()
    for (const service of this.#view.services) {
      const namespace = namespaceOf(service.name)
      index.set(`${bareName(service.name)}.${namespace}`.toLowerCase(), service)
      for (const alias of service.networks.flatMap(({ aliases }) => aliases))
        index.set(`${alias} ${namespace}`.toLowerCase(), service)
    }
    return index
  }
}

const emptyPlan = (name: string): Plan => ({
  policy: {
    name,
    isLeastConnections: false,
    affinityMs: 0,
    sendsProxyHeader: false,
    queueTimeoutMs: 0,
    sleeper: null,
  },
  find: () => [],
})

const authKeyOf = ({ service }: SiteView, url: string): string => `${service} ${url}`

export class SiteRoutes {
  readonly #traffic: InFlight
  readonly #firewall: Firewall
  #routes: ReadonlyMap<string, Balancer> = new Map()

  constructor(traffic: InFlight, firewall: Firewall) {
    this.#traffic = traffic
    this.#firewall = firewall
  }

  /** Existing balancers are updated in place, so that requests which are queued for a pod see the change. */
  update(view: NetworkView, sites: readonly SiteView[]): readonly SiteEntry[] {
    const directory = new Directory(view)
    const current = new Map<string, Balancer>()
    const upsert = (key: string, plan: () => Plan): Balancer => {
      const known = current.get(key)
      if (known !== undefined) return known
      const { policy, find } = plan()
      const route = this.#routes.get(key) ?? new Balancer(this.#traffic, policy, find)
      route.update(policy, find)
      current.set(key, route)
      return route
    }
    const refer = (name: string, host: string, port: number, referrer: Referrer): Plan => {
      const backend = directory.resolve(host, port, referrer.namespace)
      if (backend === null) return emptyPlan(name)
      const guard = this.#firewall.forReference(referrer, backend.service, backend.port)
      return {
        policy: { ...policyOf(view, backend.service, backend.port), ...guard, name },
        find: () => destinationsOf(view, backend.service, backend.port),
      }
    }
    const planBackend = (name: string, { service, port }: Backend): Plan => {
      const number = typeof port.targetPort === 'number' ? port.targetPort : port.port
      const referrer = { namespace: namespaceOf(service.name), clients: [], mayReachLoopback: true }
      if (service.externalName !== null) return refer(name, service.externalName, number, referrer)
      return {
        policy: { ...policyOf(view, service, port), ...this.#firewall.forSite(service, port) },
        find: () => destinationsOf(view, service, port),
      }
    }
    const planAuth = (site: SiteView, url: string): Plan => {
      const { hostname, port, protocol } = new URL(url)
      const clients = directory.service(site.service)?.members.flatMap(({ address }) => address ?? []) ?? []
      const referrer = { namespace: namespaceOf(site.service), clients, mayReachLoopback: false }
      return refer(url, hostname, Number(port || (protocol === 'https:' ? 443 : 80)), referrer)
    }
    const entries = sites.map((site): SiteEntry => {
      if (site.problem !== undefined) return { site, route: null }
      for (const rule of site.rules ?? [])
        if (rule.type === 'forward-auth') upsert(authKeyOf(site, rule.url), () => planAuth(site, rule.url))
      const backend = directory.backend(directory.service(site.service), site.port)
      // Rules apply even without a service. For example, a site that only redirects has no service.
      if (backend === null && site.rules === undefined) return { site, route: null }
      const name = `${site.service}:${backend?.port.name ?? site.port}`
      return {
        site,
        route: upsert(name, () => (backend === null ? emptyPlan(name) : planBackend(name, backend))),
      }
    })
    for (const [key, route] of this.#routes) if (!current.has(key)) route.close()
    this.#routes = current
    return entries
  }

  /** Returns the balancer for the server of a site's forward-auth rule, or null if the site no longer has the rule. */
  findAuthRoute(site: SiteView, url: string): Balancer | null {
    return this.#routes.get(authKeyOf(site, url)) ?? null
  }

  targets(): readonly Destination[] {
    return [...this.#routes.values()].flatMap(route => route.targets)
  }
}
