/**
 * The userspace TCP and UDP proxy for services, comparable to kube-proxy's userspace mode. It listens on published
 * ports, virtual IPs and pods' host ports, and gets every connection that no kernel rule has forwarded. Because it sees
 * each connection, it can queue clients until a pod is ready, wake workloads that are scaled to zero, retry another
 * backend, and balance by least connections. Its listeners also reserve the ports against other processes.
 */
import { existsSync, readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { networkInterfaces } from 'node:os'
import { NETWORK_DEFAULT, type NodeId, type ServiceView } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { InFlight } from '../../async/in-flight.ts'
import type { Log } from '../../diagnostics/log.ts'
import { ThrottledWarnings } from '../../diagnostics/throttled-warnings.ts'
import type { HostPort } from '../../runtime/pod-network.ts'
import type { SiteRequests } from '../sites/request-counts.ts'
import { createSiteServer, type SitePorts } from '../sites/site-server.ts'
import type { NetworkView } from '../view.ts'
import { Balancer } from './balancer.ts'
import { Connection, endConnections, type Relay } from './connection.ts'
import { Datagrams } from './datagrams.ts'
import { Firewall, NO_POLICIES, type PolicySources } from './firewall.ts'
import { Listeners } from './listeners.ts'
import { listenTcp } from './opening.ts'
import { doCollide, type Frontend, type Machine, type PlannedListener } from './plan.ts'
import { portInUse } from './problem.ts'
import { destinationsOf, policyOf } from './service-routes.ts'
import { Usage } from './usage.ts'

export type ProxyParts = {
  readonly sites: SitePorts
  readonly clock: Clock
  readonly log: Log
  readonly policies?: PolicySources
  /** Reports to the cluster that this workload has connections, which wakes it if it is scaled to zero. */
  use(workload: string): void
  /** Called when the results of `holds` have changed. */
  onPorts(): void
  /** Called when the result of `haproxyFailure` may have changed. */
  onSiteServer?(): void
}

export type Proxy = {
  update(view: NetworkView): void
  /**
   * Whether the proxy has bound this published port. Kernel rules forward only such ports, so that they never hijack
   * another process's traffic.
   */
  holds(port: number, protocol: 'tcp' | 'udp'): boolean
  /**
   * Resolves when a bind has been attempted for all published ports of the last update, so that `holds` is accurate.
   */
  tried(): Promise<void>
  /**
   * Binds the host ports of a local pod that has its own address. That reserves the ports, and forwards connections on
   * `hostAddress` to the pod, unless kernel rules forward them first. Throws E_PORT_IN_USE, in which case none of the
   * ports stays bound.
   */
  openPod(pod: string, address: string, ports: readonly HostPort[], hostAddress: string): Promise<void>
  /** Releases the pod's host ports. Idempotent. */
  closePod(pod: string): Promise<void>
  /** The number of TCP connections to the pod that this node currently proxies. */
  connectionsOf(pod: string): number
  /**
   * Internal services from which kernel rules redirect virtual IPs whose port another process uses (`detours.ts`). Real
   * services take precedence over them.
   */
  detours(): readonly ServiceView[]
  /** Returns the requests that this node has served for sites since the previous call. */
  takeSiteRequests(): Promise<readonly SiteRequests[]>
  /** Port conflicts and other current problems, as sentences for `tutti doctor`. */
  problems(): readonly string[]
  /** Why HAProxy is not serving the sites. Null if it is, or if it is not enabled. */
  haproxyFailure(): string | null
  stop(): Promise<void>
}

const CONNECTIONS_MAX = 20_000
/**
 * Connections are limited to this share of the file descriptor limit. Each uses two descriptors, and the rest of the
 * daemon needs some too.
 */
const FILES_SHARE = 1 / 4

export const createProxy = (parts: ProxyParts): Proxy => {
  const { clock, log, use, onPorts, onSiteServer, sites, policies = NO_POLICIES } = parts
  const firewall = new Firewall(policies)
  const traffic = { tcp: new InFlight(), udp: new InFlight() }
  const usage = new Usage(clock, use)
  const connections = new Set<Relay>()
  const tcpParts = { clock, traffic: traffic.tcp, usage, connections }
  const datagrams = new Datagrams({ clock, traffic: traffic.udp, usage })
  const warnings = new ThrottledWarnings(log)
  const connectionsMax = Math.min(CONNECTIONS_MAX, filesMax() * FILES_SHARE)
  let view: NetworkView | null = null
  /** Load balancers by `service:port`. */
  let routes: ReadonlyMap<string, Balancer> = new Map()
  let published: readonly Frontend[] = []
  const pods = new Map<string, readonly Frontend[]>()
  const siteServer = createSiteServer(sites, {
    ...tcpParts,
    connectionsMax,
    firewall,
    log,
    onLoaded() {
      reconcile()
      onSiteServer?.()
    },
  })
  let isStopped = false
  let deadNodes: ReadonlySet<NodeId> = new Set()

  const accept = (socket: Socket, listener: PlannedListener | undefined): void => {
    const route = listener?.routeOf(socket) ?? null
    if (route !== null && 'serve' in route) return route.serve(socket)
    // Check the policies first: an accepted connection counts as activity, which would wake a workload.
    if (route !== null && !route.denies(socket)) {
      if (connections.size < connectionsMax) return void new Connection(socket, route, tcpParts)
      warnings.note('too many connections', { peer: route.policy.name, nowMs: clock.monotonicMs() })
    }
    socket.on('error', () => undefined)
    socket.resetAndDestroy()
  }

  const listeners = new Listeners({
    clock,
    bind: (listener, find) =>
      listener.protocol === 'tcp'
        ? listenTcp(listener, socket => accept(socket, find()))
        : datagrams.listen(listener, () => {
            const route = find()?.routeOf(null) ?? null
            return route instanceof Balancer ? route : null
          }),
    onPorts,
  })
  const reconcile = (): void => {
    // An update may still be in progress when the daemon shuts down.
    if (!isStopped)
      listeners.update(machineOf(view), [
        ...published,
        ...[...pods.values()].flat(),
        ...siteServer.frontends(),
      ])
  }

  const updateRoutes = (now: NetworkView): void => {
    const previous = routes
    const current = new Map<string, Balancer>()
    const frontends: Frontend[] = []
    for (const service of now.services)
      for (const port of service.ports) {
        const { protocol, nodePort } = port
        const address = now.self.network?.pods === 'addresses' ? service.address : null
        if (nodePort === null && address === null) continue
        const policy = { ...policyOf(now, service, port), ...firewall.forService(service, port) }
        const find = () => destinationsOf(now, service, port)
        const route = previous.get(policy.name) ?? new Balancer(traffic[protocol], policy, find)
        route.update(policy, find)
        current.set(policy.name, route)
        if (nodePort !== null) frontends.push({ protocol, host: null, port: nodePort, route })
        const reusesPort = protocol === 'tcp' && siteServer.sharesPort(port.port)
        if (address !== null) frontends.push({ protocol, host: address, port: port.port, route, reusesPort })
      }
    for (const [name, route] of previous) if (!current.has(name)) route.close()
    routes = current
    published = frontends
  }

  /**
   * Resets the connections to pods on dead nodes. Otherwise TCP would retransmit for 15 minutes before their clients
   * notice.
   */
  const resetDeadNodes = (now: NetworkView): void => {
    const dead = new Set(now.others.filter(({ isAlive }) => !isAlive).map(({ id }) => id))
    const isNew = [...dead].some(id => !deadNodes.has(id))
    deadNodes = dead
    if (isNew) for (const one of connections) if (one.target?.node && dead.has(one.target.node)) one.reset()
  }

  return {
    update(now) {
      view = now
      firewall.update(now)
      updateRoutes(now)
      siteServer.update(now)
      reconcile()
      resetDeadNodes(now)
    },
    holds: (port, protocol) => listeners.holds(port, protocol),
    takeSiteRequests: siteServer.takeRequests,
    tried: () => listeners.tried(),
    async openPod(pod, address, ports, hostAddress) {
      const own = ports.map(port =>
        podFrontend(traffic[port.protocol], firewall, { pod, address, port, hostAddress }),
      )
      for (const frontend of own)
        if ([...pods.values()].flat().some(other => doCollide(frontend, other))) throw portInUse(frontend)
      pods.set(pod, own)
      reconcile()
      try {
        await listeners.opened(own)
      } catch (thrown) {
        if (pods.delete(pod)) reconcile()
        throw thrown
      }
    },
    async closePod(pod) {
      if (pods.delete(pod)) reconcile()
    },
    connectionsOf: pod => traffic.tcp.of(pod),
    detours: () => (view === null ? [] : listeners.detours.services(view.self)),
    problems: () => [
      ...listeners.problems(address => address === view?.self.gateway),
      ...findSiteConflicts(siteServer.frontends(), published),
      ...siteServer.problems(),
    ],
    haproxyFailure: siteServer.haproxyFailure,
    async stop() {
      isStopped = true
      listeners.close()
      datagrams.stop()
      await siteServer.stop()
      await endConnections(connections, clock)
      usage.stop()
    },
  }
}

/** Describes the conflicts in which a service publishes a port that sites need. */
const findSiteConflicts = (sites: readonly Frontend[], published: readonly Frontend[]): readonly string[] =>
  published.flatMap(({ port, host, route }) =>
    host === null && route instanceof Balancer && sites.some(site => site.port === port)
      ? [`sites are not served on port ${port}: ${route.policy.name.replace(/:[^:]*$/, '')} uses it`]
      : [],
  )

/** The daemon's limit of open file descriptors. */
const filesMax = (): number => {
  const limits = existsSync(LIMITS) ? readFileSync(LIMITS, 'utf8') : ''
  return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? Number.POSITIVE_INFINITY)
}
const LIMITS = '/proc/self/limits'

const machineOf = (view: NetworkView | null): Omit<Machine, 'sharedPorts'> => ({
  cluster: view?.cluster ?? '',
  ranges: view?.ranges ?? NETWORK_DEFAULT,
  address: view?.self.address ?? '',
  gateway: view?.self.network?.services === 'kernel' ? view.self.gateway : null,
  addresses: () => listAddresses(view?.self.address ?? ''),
})

/**
 * Lists the machine's IPv4 addresses, and also its IPv6 addresses if the node's own address is IPv6. Link-local
 * addresses are left out, because they need an interface name.
 */
const listAddresses = (own: string): readonly string[] =>
  Object.values(networkInterfaces()).flatMap((all = []) =>
    all
      .filter(
        ({ family, address }) => family === 'IPv4' || (own.includes(':') && !address.startsWith('fe80')),
      )
      .map(({ address }) => address),
  )

type PodPort = {
  readonly pod: string
  /** The pod's own address. */
  readonly address: string
  readonly port: HostPort
  /** The default for a port that specifies no host address. */
  readonly hostAddress: string
}

/** Builds the frontend for a host port of a pod that has its own address. */
const podFrontend = (
  traffic: InFlight,
  firewall: Firewall,
  { pod, address, port, hostAddress }: PodPort,
): Frontend & { readonly host: string } => {
  // Container port 0 means that the process listens on the host port's number.
  const target = { name: pod, node: null, address, port: port.container || port.host }
  const policy = {
    name: `${pod}:${port.name}`,
    isLeastConnections: false,
    affinityMs: 0,
    sendsProxyHeader: false,
    // Fail fast: there is only this one pod, and a client of its host port wants to know whether it is up.
    queueTimeoutMs: 0,
    sleeper: null,
    gate: firewall.forHostPort(port.protocol),
  }
  const route = new Balancer(traffic, policy, () => [target])
  return { protocol: port.protocol, host: port.hostAddress ?? hostAddress, port: port.host, route }
}
