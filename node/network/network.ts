/** The node's part in the network of pods and services: follows the replicated state, and keeps its parts in line with it. */
import {
  type ClusterNetwork,
  findConfig,
  NETWORK_DEFAULT,
  type NodeId,
  type NodeNetwork,
  type Pod,
  policyLookupOf,
} from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { NodeConfig } from '../config.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import type { DetectedRuntime } from '../runtime/detect.ts'
import type { PodNetwork } from '../runtime/pod-network.ts'
import type { Vault } from '../secrets/vault.ts'
import { createDns } from './dns/dns.ts'
import { dnsServicesOf } from './dns/own-services.ts'
import { openKernel } from './kernel/kernel.ts'
import { endTrafficOf } from './leaving.ts'
import { createPodApi, type ListenForPods } from './pod-api.ts'
import { createProxy, type Proxy as ServiceProxy } from './proxy/proxy.ts'
import { type Certificates, NO_CERTIFICATES } from './sites/certificates.ts'
import type { SiteSecrets } from './sites/secrets.ts'
import { createStartingPods } from './starting-pods.ts'
import { type NetworkView, networkView } from './view.ts'

export type NetworkParts = {
  readonly config: Pick<
    NodeConfig,
    'address' | 'dataDirectory' | 'isOneMachine' | 'network' | 'sitePorts' | 'siteProxy'
  > & { readonly trustedProxies?: readonly string[] }
  readonly detected: Pick<DetectedRuntime, 'kind' | 'isLocal'>
  readonly clock: Clock
  readonly log: Log
}

export type Network = {
  /** For the node's row. */
  readonly abilities: NodeNetwork
  /** For the runtime. */
  readonly pods: PodNetwork
  /** Begins to follow the state. Called once. */
  follow(self: NodeId, consensus: Pick<Consensus, 'state' | 'subscribe' | 'submit' | 'status'>): void
  /** From now on, sites are answered with TLS. Called once. */
  certify(certificates: Certificates): void
  /** From now on, site rules can read their secrets. Called once. */
  useVault(vault: Pick<Vault, 'open'>): void
  /**
   * Resolves when the pod gets no new connections and has served the old ones, or after a limit. Then it may be stopped.
   * `countConnections`: those that it has now; null: only the proxy knows.
   */
  endTraffic(pod: Pod, countConnections: () => Promise<number | null>): Promise<void>
  /** Opens the API for pods with addresses. Called once, when it has started. */
  serveApi(listen: ListenForPods): void
  /** What does not work, as sentences for `tutti doctor`. */
  problems(): readonly string[]
  /** For the node's row: configuration that is not in effect now. */
  failures(): NonNullable<NodeNetwork['failures']>
  /** `listener` is called when `failures` may have another answer. Called once. */
  watchFailures(listener: () => void): void
  /** Throws E_CONFLICT when this machine uses addresses of these ranges. `isFounder`: it may choose others. */
  check(ranges: ClusterNetwork, options: { readonly isFounder: boolean }): Promise<void>
  /** The node is no member any longer: `stop` then removes what it has made in the machine's network. */
  leave(): void
  /** Interfaces and rules stay, so that connections outlive a restart of the program. */
  stop(): Promise<void>
}

const SUBMIT_TIMEOUT_MS = 10_000
/** Changes come in bursts. */
const UPDATE_DELAY_MS = 10
/** How long a restarted node waits for a leader to commit the end of its log. An election takes less. */
const CATCH_UP_MS_MAX = 5_000

export const openNetwork = async ({ config, detected, clock, log }: NetworkParts): Promise<Network> => {
  let submitUse = (_workload: string): void => undefined
  let updateSoon = (): void => undefined
  let updateNow = (): void => undefined
  let onFailures = (): void => undefined
  let certificates = NO_CERTIFICATES
  let vault: Pick<Vault, 'open'> | null = null
  const secrets: SiteSecrets = name => {
    const [state, opener] = [followed?.state(), vault]
    const row = state && (findConfig(state, name, 'secret') ?? findConfig(state, name))
    return row && opener ? { version: row, open: () => opener.open(row.spec) } : null
  }
  const proxy: ServiceProxy = createProxy({
    clock,
    log,
    policies: {
      cluster: () => (followed === null ? null : policyLookupOf(followed.state())),
      local: () => kernel.policies(),
    },
    use: workload => submitUse(workload),
    onPorts: () => updateSoon(),
    onSiteServer: () => onFailures(),
    sites: {
      ports: config.sitePorts,
      isBusy: config.siteProxy === 'haproxy',
      certificates: () => certificates,
      secrets,
      trustedProxies: config.trustedProxies ?? [],
    },
  })
  const kernel = await openKernel({
    facts: {
      isWanted: config.network === 'auto',
      isOneMachine: config.isOneMachine,
      address: config.address,
      isEngineLocal: detected.isLocal,
      hasEngine: detected.kind === 'docker',
    },
    directory: config.dataDirectory,
    ports: proxy,
    clock,
    log,
    onFailure: () => onFailures(),
  })
  const starting = createStartingPods()
  const dns = createDns({
    findStarting: starting.find,
    clock,
    log,
    hasRules: kernel.abilities.services === 'kernel',
    onListening: () => updateSoon(),
  })
  const podApi = createPodApi({ clock, log, onListening: () => updateSoon() })
  let unsubscribe = (): void => undefined
  let isUpdateDue = false
  let hasLeft = false
  /** After a restart, the state may lack the newest policies, which the kernel still has. The proxy would forward without them. */
  let isCatchingUp = kernel.hadPolicies
  let cancelCatchUp = (): void => undefined
  let followed: Pick<Consensus, 'state'> | null = null
  let former: NetworkView | null = null
  /** What the parts were told of pods at last. Null: they are to be told again whatever the state says. */
  let toldOfPods: NodeNetwork['pods'] | null = null
  const forRules = (view: NetworkView, dnsPorts: ReadonlyMap<string, number>): NetworkView =>
    withDns({ ...view, services: [...proxy.detours(), ...view.services] }, dnsPorts)

  return {
    abilities: kernel.abilities,
    pods: starting.watch({
      ...kernel.pods,
      // The agent has seen the pod in the state. The kernel must know the pod's policy before the pod gets a network.
      open(...asked) {
        updateNow()
        return kernel.pods.open(...asked)
      },
      attach(...asked) {
        updateNow()
        return kernel.pods.attach(...asked)
      },
    }),
    follow(self, consensus) {
      followed = consensus
      starting.follow(self, () => consensus.state())
      const send = (command: Parameters<Consensus['submit']>[0]): void =>
        void consensus
          .submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS })
          .catch(thrown => log.debug('network not written', { type: command.type, error: messageOf(thrown) }))
      submitUse = name => send({ type: 'workload/Use', atMs: clock.wallMs(), name })
      const withApi = (view: NetworkView | null): NetworkView | null =>
        view === null || kernel.current().pods !== 'addresses' ? view : podApi.addTo(view)
      let caughtUpIndex = consensus.status().lastIndex
      if (isCatchingUp)
        cancelCatchUp = clock.after(CATCH_UP_MS_MAX, () => {
          caughtUpIndex = Math.min(caughtUpIndex, consensus.status().commitIndex)
          updateSoon()
        })
      const update = (): void => {
        isUpdateDue = false
        if (isCatchingUp && consensus.status().appliedIndex >= caughtUpIndex) {
          isCatchingUp = false
          toldOfPods = null
          cancelCatchUp()
        }
        const state = consensus.state()
        const known = networkView(state, self)
        const { pods } = kernel.current()
        // Most changes of a state mean nothing to the network.
        if (known !== null && known === former && toldOfPods === pods) return
        toldOfPods = pods
        const view = withApi(known)
        if (view !== null) {
          former = known
          // What the machine does now, whatever its row says. First, because rules only forward ports that the proxy has.
          if (!isCatchingUp) {
            proxy.update({ ...view, self: { ...view.self, network: kernel.current() } })
            kernel.update(forRules(view, dns.ports()))
          }
          if (kernel.abilities.pods === 'addresses') dns.update(view)
          onFailures()
          return
        }
        if (state.cluster !== null && !state.cluster.network) kernel.update(null)
        // A cluster from before protocol 3 gets its ranges from the leader.
        if (state.cluster !== null && !state.cluster.network)
          if (consensus.status().role === 'leader')
            void kernel
              .freeRanges()
              .catch(() => NETWORK_DEFAULT)
              .then(network => send({ type: 'cluster/SetNetwork', atMs: clock.wallMs(), network }))
      }
      const soon = (): void => {
        if (isUpdateDue) return
        isUpdateDue = true
        clock.after(UPDATE_DELAY_MS, update)
      }
      updateNow = () => {
        if (isUpdateDue) update()
      }
      updateSoon = () => {
        toldOfPods = null
        soon()
      }
      unsubscribe = consensus.subscribe(soon)
      soon()
    },
    certify(now) {
      certificates = now
    },
    useVault(now) {
      vault = now
    },
    async endTraffic(pod, countConnections) {
      const consensus = followed
      if (consensus === null) return
      const count = async () => (await countConnections()) ?? proxy.connectionsOf(pod.resumes ?? pod.id)
      await endTrafficOf(pod, { clock, state: () => consensus.state(), countConnections: count })
      // With its rules, connections that come late are not refused.
      await kernel.settled()
    },
    problems: () => [...kernel.problems(), ...dns.problems(), ...podApi.problems(), ...proxy.problems()],
    failures() {
      const overLimit = [...new Set(former?.policies.flatMap(policy => policy.overLimit ?? []))]
      const [nftables, haproxy] = [kernel.failure(), proxy.haproxyFailure()]
      return {
        ...(nftables === null ? {} : { nftables }),
        ...(haproxy === null ? {} : { haproxy }),
        ...(overLimit.length === 0
          ? {}
          : { policies: `over the limits of a namespace, so they allow nothing: ${overLimit.join(', ')}` }),
      }
    },
    watchFailures(listener) {
      onFailures = listener
    },
    serveApi: podApi.serve,
    check: kernel.check,
    leave() {
      hasLeft = true
    },
    async stop() {
      unsubscribe()
      updateNow = () => undefined
      podApi.stop()
      cancelCatchUp()
      if (former !== null && !hasLeft && !isCatchingUp) {
        // Pods ask other nodes until the program is back.
        kernel.update(forRules(former, new Map()))
        await kernel.settled()
      }
      await dns.stop()
      await kernel.stop({ hasLeft })
      await proxy.stop()
    },
  }
}

const withDns = (view: NetworkView, ports: ReadonlyMap<string, number>): NetworkView => ({
  ...view,
  services: [...view.services, ...dnsServicesOf(view, ports)],
})
