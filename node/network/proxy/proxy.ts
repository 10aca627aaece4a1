/** Forwards connections to services: on published ports, and on virtual addresses where no kernel rule does it. */
import { existsSync, readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { networkInterfaces } from 'node:os'
import { NETWORK_DEFAULT, type NodeId, type ServiceView } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import type { Log } from '../../diagnostics/log.ts'
import { ThrottledWarnings } from '../../diagnostics/throttled-warnings.ts'
import type { HostPort } from '../../runtime/pod-network.ts'
import { createSiteServer, type SitePorts } from '../sites/site-server.ts'
import type { NetworkView } from '../view.ts'
import { Connection, endConnections, type Relay } from './connection.ts'
import { Datagrams } from './datagrams.ts'
import { Firewall, NO_POLICIES, type PolicySources } from './firewall.ts'
import { Listeners } from './listeners.ts'
import { listenTcp } from './opening.ts'
import { doCollide, type Entrance, type Machine, type PlannedListener } from './plan.ts'
import { portInUse } from './problem.ts'
import { Route } from './route.ts'
import { destinationsOf, policyOf } from './service-routes.ts'
import { Traffic } from './traffic.ts'
import { Usage } from './usage.ts'

export type ProxyParts = {
  readonly sites: SitePorts
  readonly clock: Clock
  readonly log: Log
  readonly policies?: PolicySources
  /** Tells the cluster that this workload has connections, which wakes it. */
  use(workload: string): void
  /** The answers of `holds` have changed. */
  onPorts(): void
  /** `haproxyFailure` may have another answer now. */
  onSiteServer?(): void
}

export type Proxy = {
  update(view: NetworkView): void
  /** Whether it listens on this published port. Kernel rules only forward such ports, or they would take them from other programs. */
  holds(port: number, protocol: 'tcp' | 'udp'): boolean
  /** Resolves when `holds` has an answer for all published ports of the last update. */
  tried(): Promise<void>
  /**
   * Takes the host ports of a pod of this node that has an address of its own: no other program gets them, and connections to
   * `hostAddress` are forwarded to the pod. Throws E_PORT_IN_USE, and then holds none of them. Kernel rules may be faster.
   */
  openPod(pod: string, address: string, ports: readonly HostPort[], hostAddress: string): Promise<void>
  /** Fine when there is nothing. */
  closePod(pod: string): Promise<void>
  /** Connections to the pod that this node forwards now. */
  connectionsOf(pod: string): number
  /** For kernel rules: where this node serves virtual addresses whose port another program has. Real services come before these. */
  detours(): readonly ServiceView[]
  /** Ports that another program holds, as sentences. */
  problems(): readonly string[]
  /** Why HAProxy does not answer the sites. Null: it does, or it is not wanted. */
  haproxyFailure(): string | null
  stop(): Promise<void>
}

const CONNECTIONS_MAX = 20_000
/** The rest of the node needs some, too. A connection takes two. */
const FILES_SHARE = 1 / 4

export const createProxy = (parts: ProxyParts): Proxy => {
  const { clock, log, use, onPorts, onSiteServer, sites, policies = NO_POLICIES } = parts
  const firewall = new Firewall(policies)
  const traffic = { tcp: new Traffic(), udp: new Traffic() }
  const usage = new Usage(clock, use)
  const connections = new Set<Relay>()
  const tcpParts = { clock, traffic: traffic.tcp, usage, connections }
  const datagrams = new Datagrams({ clock, traffic: traffic.udp, usage })
  const warnings = new ThrottledWarnings(log)
  const connectionsMax = Math.min(CONNECTIONS_MAX, filesMax() * FILES_SHARE)
  let view: NetworkView | null = null
  /** By the names of service and port. */
  let routes: ReadonlyMap<string, Route> = new Map()
  let published: readonly Entrance[] = []
  const pods = new Map<string, readonly Entrance[]>()
  const siteServer = createSiteServer(sites, {
    ...tcpParts,
    connectionsMax,
    firewall,
    log,
    onLoaded() {
      arrange()
      onSiteServer?.()
    },
  })
  let isStopped = false
  let deadNodes: ReadonlySet<NodeId> = new Set()

  const accept = (socket: Socket, place: PlannedListener | undefined): void => {
    const route = place?.routeOf(socket) ?? null
    if (route !== null && 'serve' in route) return route.serve(socket)
    // Before the connection counts as use, which would wake a workload.
    if (route !== null && !route.denies(socket)) {
      if (connections.size < connectionsMax) return void new Connection(socket, route, tcpParts)
      warnings.note('too many connections', { peer: route.policy.name, nowMs: clock.monotonicMs() })
    }
    socket.on('error', () => undefined)
    socket.resetAndDestroy()
  }

  const listeners = new Listeners({
    clock,
    bind: (place, find) =>
      place.protocol === 'tcp'
        ? listenTcp(place, socket => accept(socket, find()))
        : datagrams.listen(place, () => {
            const route = find()?.routeOf(null) ?? null
            return route instanceof Route ? route : null
          }),
    onPorts,
  })
  const arrange = (): void => {
    // A change may still be under way when the program ends.
    if (!isStopped)
      listeners.update(machineOf(view), [
        ...published,
        ...[...pods.values()].flat(),
        ...siteServer.entrances(),
      ])
  }

  const updateRoutes = (now: NetworkView): void => {
    const former = routes
    const current = new Map<string, Route>()
    const entrances: Entrance[] = []
    for (const service of now.services)
      for (const port of service.ports) {
        const { protocol, nodePort } = port
        const address = now.self.network?.pods === 'addresses' ? service.address : null
        if (nodePort === null && address === null) continue
        const policy = { ...policyOf(now, service, port), ...firewall.forService(service, port) }
        const find = () => destinationsOf(now, service, port)
        const route = former.get(policy.name) ?? new Route(traffic[protocol], policy, find)
        route.update(policy, find)
        current.set(policy.name, route)
        if (nodePort !== null) entrances.push({ protocol, host: null, port: nodePort, route })
        const reusesPort = protocol === 'tcp' && siteServer.sharesPort(port.port)
        if (address !== null) entrances.push({ protocol, host: address, port: port.port, route, reusesPort })
      }
    for (const [name, route] of former) if (!current.has(name)) route.close()
    routes = current
    published = entrances
  }

  /** Nobody else tells their clients: the system would go on sending for a quarter of an hour. */
  const leaveDeadNodes = (now: NetworkView): void => {
    const dead = new Set(now.others.filter(({ isAlive }) => !isAlive).map(({ id }) => id))
    const isNews = [...dead].some(id => !deadNodes.has(id))
    deadNodes = dead
    if (isNews) for (const one of connections) if (one.target?.node && dead.has(one.target.node)) one.reset()
  }

  return {
    update(now) {
      view = now
      firewall.update(now)
      updateRoutes(now)
      siteServer.update(now)
      arrange()
      leaveDeadNodes(now)
    },
    holds: (port, protocol) => listeners.holds(port, protocol),
    tried: () => listeners.tried(),
    async openPod(pod, address, ports, hostAddress) {
      const own = ports.map(port =>
        podEntrance(traffic[port.protocol], firewall, { pod, address, port, hostAddress }),
      )
      for (const entrance of own)
        if ([...pods.values()].flat().some(other => doCollide(entrance, other))) throw portInUse(entrance)
      pods.set(pod, own)
      arrange()
      try {
        await listeners.opened(own)
      } catch (thrown) {
        if (pods.delete(pod)) arrange()
        throw thrown
      }
    },
    async closePod(pod) {
      if (pods.delete(pod)) arrange()
    },
    connectionsOf: pod => traffic.tcp.of(pod),
    detours: () => (view === null ? [] : listeners.detours.services(view.self)),
    problems: () => [
      ...listeners.problems(address => address === view?.self.gateway),
      ...takenFrom(siteServer.entrances(), published),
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

/** Sites whose port a service has, as sentences. */
const takenFrom = (sites: readonly Entrance[], published: readonly Entrance[]): readonly string[] =>
  published.flatMap(({ port, host, route }) =>
    host === null && route instanceof Route && sites.some(site => site.port === port)
      ? [`sites are not answered on port ${port}: ${route.policy.name.replace(/:[^:]*$/, '')} has it`]
      : [],
  )

/** Open files and sockets that the system allows this program. */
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
  addresses: () => addressesOf(view?.self.address ?? ''),
})

/** Of the kinds that clients of such a node use. Those of one link only can't be told without the link's name. */
const addressesOf = (own: string): readonly string[] =>
  Object.values(networkInterfaces()).flatMap((all = []) =>
    all
      .filter(
        ({ family, address }) => family === 'IPv4' || (own.includes(':') && !address.startsWith('fe80')),
      )
      .map(({ address }) => address),
  )

type PodPort = {
  readonly pod: string
  /** The pod's own. */
  readonly address: string
  readonly port: HostPort
  /** Unless the port has its own. */
  readonly hostAddress: string
}

/** A host port of a pod that has an address of its own. */
const podEntrance = (
  traffic: Traffic,
  firewall: Firewall,
  { pod, address, port, hostAddress }: PodPort,
): Entrance & { readonly host: string } => {
  // A container port of 0 means that the process takes the number of its host port.
  const target = { name: pod, node: null, address, port: port.container || port.host }
  const policy = {
    name: `${pod}:${port.name}`,
    isLeastBusyFirst: false,
    affinityMs: 0,
    sendsProxyHeader: false,
    // There is only this pod, and whoever asks for it wants to know whether it answers.
    patienceMs: 0,
    sleeper: null,
    gate: firewall.forHostPort(port.protocol),
  }
  const route = new Route(traffic, policy, () => [target])
  return { protocol: port.protocol, host: port.hostAddress ?? hostAddress, port: port.host, route }
}
