/**
 * This machine's part of the network: links, routes and rules in its kernel. They stay when the program stops, and the next start takes
 * them over.
 */
import {
  backoffMs,
  type ClusterNetwork,
  isSame,
  NETWORK_DEFAULT,
  type NodeNetwork,
  otherDnsOf,
  type PodPolicy,
} from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { Failure, failureOf, messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { PodNetwork } from '../../runtime/pod-network.ts'
import type { Proxy as ServiceProxy } from '../proxy/proxy.ts'
import type { NetworkView } from '../view.ts'
import { createForgetting, departuresOf } from './connections.ts'
import { createDamage } from './damage.ts'
import { createFilter } from './filter.ts'
import { findMachine, type Machine, type MachineFacts, takeLock } from './machine.ts'
import { TUNNEL } from './names.ts'
import { checkRanges, freeRanges, readAllRoutes } from './overlap.ts'
import { hasPolicy, placePolicies, unguardedAddresses } from './pod-policies.ts'
import { createPodLinks, type PodLinks, type Subnet } from './pods.ts'
import { answersTo, PRESENT, presentNames } from './present.ts'
import { hasLink } from './proc.ts'
import { runProgram } from './programs.ts'
import { createQuarantine } from './quarantine.ts'
import { removeNetwork } from './remove.ts'
import { createTunnel, mtuOf } from './tunnel.ts'
import { loadWireguardKey, type WireguardKey } from './wireguard-key.ts'

export type KernelParts = {
  readonly facts: MachineFacts
  /** The node's data directory. */
  readonly directory: string
  readonly ports: Pick<ServiceProxy, 'openPod' | 'closePod' | 'holds' | 'tried'>
  readonly clock: Clock
  readonly log: Log
  /** `failure` has another answer now. */
  onFailure(): void
}

export type Kernel = {
  /** For the node's row. */
  readonly abilities: NodeNetwork
  readonly pods: PodNetwork
  /** The former run of the program has left policies in the kernel. The first update replaces them. */
  readonly hadPolicies: boolean
  /** Of this node's pods, with the addresses that they have now. */
  policies(): readonly PodPolicy[]
  /** Null: the cluster has no ranges yet. */
  update(view: NetworkView | null): void
  /** Resolves when the last update has been carried out, or has failed. */
  settled(): Promise<void>
  /** What it does now. A machine that refuses something has less than its abilities. */
  current(): NodeNetwork
  problems(): readonly string[]
  /** Why the last reload of nftables failed. Null: it succeeded, or this node has no nftables. */
  failure(): string | null
  /** Throws E_CONFLICT when this machine uses addresses of these ranges. `isFounder`: it may choose others. */
  check(ranges: ClusterNetwork, options: { readonly isFounder: boolean }): Promise<void>
  /** For a cluster that has none yet. */
  freeRanges(): Promise<ClusterNetwork>
  /** All that it has made stays, unless the node is no member any longer. */
  stop(options: { readonly hasLeft: boolean }): Promise<void>
}

const NO_POD_POLICIES: readonly PodPolicy[] = []

export const openKernel = async (parts: KernelParts): Promise<Kernel> => {
  const found = await findMachine(parts.facts, runProgram)
  if (typeof found !== 'string') {
    const key = found.hasWireguard ? await loadWireguardKey(parts.directory) : null
    const hadPolicies = await runProgram('nft', ['list', 'chain', 'ip', 'tutti', 'policies']).then(
      () => true,
      () => false,
    )
    return { ...createKernel(parts, found, key), hadPolicies }
  }
  const abilities: NodeNetwork = { pods: 'host-ports', services: 'proxy', reason: found }
  return {
    abilities,
    hadPolicies: false,
    pods: {
      open: async () => null,
      attach: async () => undefined,
      resume: () => undefined,
      close: async () => undefined,
    },
    policies: () => NO_POD_POLICIES,
    update: () => undefined,
    settled: async () => undefined,
    current: () => abilities,
    problems: () => [],
    failure: () => null,
    check: async () => undefined,
    freeRanges: async () => NETWORK_DEFAULT,
    async stop({ hasLeft }) {
      // An earlier start may have given pods addresses. Nodes on loopback never touch the machine's network.
      if (!hasLeft || parts.facts.isOneMachine || !hasLink(TUNNEL)) return
      const lock = await takeLock()
      // Otherwise it is the network of another node of this machine.
      if (lock !== null) await removeNetwork(runProgram)
      lock?.close()
    },
  }
}

/** How often it looks whether others have removed something. Each time costs a process. */
export const CHECK_MS = 5_000
/** Without its rules, the program forwards. */
const CHECKS_PER_FILTER_CHECK = 2
const [RETRY_MS_MIN, RETRY_MS_MAX] = [1_000, 60_000]
/** A node learns the ranges right after its start. */
const SUBNET_DEADLINE_MS = 10_000

const createKernel = (
  { directory, ports, clock, log, onFailure }: KernelParts,
  machine: Machine,
  key: WireguardKey | null,
): Omit<Kernel, 'hadPolicies'> => {
  const { uplinkMtu, nftProblem, hasConntrack } = machine
  const abilities: NodeNetwork = {
    pods: 'addresses',
    services: nftProblem === null ? 'kernel' : 'proxy',
    ...(key === null ? {} : { encryptionKey: key.publicKey }),
    ...(nftProblem === null ? {} : { reason: `the kernel could forward to services: ${nftProblem}` }),
  }
  const tunnel = createTunnel({
    run: runProgram,
    uplinkMtu,
    privateKey: key?.privateKey ?? null,
    directory,
  })
  const forget = createForgetting(runProgram, clock)
  const filter = createFilter(runProgram, { ...machine, holds: ports.holds })
  const quarantine = createQuarantine(runProgram, log)
  let former: NetworkView | null = null
  /** Undefined: not known yet. Null: pods get no addresses. */
  let subnet: Subnet | null | undefined
  let problem: string | null = null
  const waiting: (() => void)[] = []
  /** The last update. */
  let latest: NetworkView | null = null
  /** `latest` with the addresses that only this node knows yet. */
  let wanted: NetworkView | null = null
  let attempted: NetworkView | null = null
  let running: Promise<void> | null = null
  let retries = 0
  let endRetry = (): void => undefined
  let isPausing = false
  let isStopped = false
  let isDamaged = false
  let checkCount = 0

  const settle = (next: Subnet | null | undefined): void => {
    subnet = next
    for (const resolve of waiting.splice(0)) resolve()
  }
  const pods: PodLinks = createPodLinks({
    run: runProgram,
    ports,
    log,
    onAddress(pod) {
      if (hasPolicy(latest, pod)) refresh()
    },
    async guard(pod) {
      const isInstalled = ({ pod: id, address }: PodPolicy): boolean =>
        id === pod && address !== null && address === pods.addressOf(pod)
      const isOpen = (): boolean => hasPolicy(latest, pod) && !filter.installed().some(isInstalled)
      if (nftProblem !== null || !isOpen()) return
      await settled()
      if (isOpen())
        throw new Failure('E_RUNTIME_UNAVAILABLE', {
          message: "the pod's network policy is not installed, so the pod gets no network",
          why: problem ?? 'the rules of this node are still being loaded',
          try: 'tutti doctor',
        })
    },
    async subnet() {
      if (subnet === undefined)
        await new Promise<void>(resolve => {
          const endWait = clock.after(SUBNET_DEADLINE_MS, resolve)
          waiting.push(() => {
            endWait()
            resolve()
          })
        })
      if (subnet !== undefined) return subnet
      throw new Failure('E_RUNTIME_UNAVAILABLE', {
        message: 'this node does not know its part of the network yet',
        why: 'no leader has answered since it started',
      })
    },
  })

  const check: Kernel['check'] = async (ranges, options) =>
    checkRanges(ranges, await readAllRoutes(runProgram), options)

  const apply = async (view: NetworkView): Promise<void> => {
    const formerFailure = filter.failure()
    attempted = view
    endRetry()
    isPausing = false
    try {
      // Ranges may be older than a network of this machine.
      if (!hasLink(TUNNEL)) await check(view.ranges, { isFounder: false })
      // Until then the rules of the former run forward published ports.
      if (former === null) await ports.tried()
      // First the rules: they guard what the tunnel opens.
      await filter.update(view)
      if (await tunnel.update(view, { isDamaged })) await pods.restore()
      isDamaged = false
      const { self, ranges } = view
      settle({ gateway: self.gateway, dns: [self.gateway, otherDnsOf(ranges)], mtu: mtuOf(view, uplinkMtu) })
      if (hasConntrack && former !== null) void forget(departuresOf(former, view))
      former = view
      problem = null
      retries = 0
    } catch (thrown) {
      const { message, why } = failureOf(thrown)
      if (problem === null) log.warn('network of pods not set up', { error: message, why })
      if (subnet === undefined) settle(null)
      const effect = subnet ? 'the network of pods is not up to date' : 'pods have only ports of this node'
      problem = `${effect}: ${message}${why === undefined ? '' : `; ${why}`}`
      // Each change of the state would be another attempt.
      isPausing = true
      endRetry = clock.after(backoffMs(RETRY_MS_MIN, RETRY_MS_MAX, retries++), () => {
        isPausing = false
        start(wanted)
      })
    }
    if (nftProblem === null) await quarantine.update(unguardedAddresses(view.policies, filter.installed()))
    if (filter.failure() !== formerFailure) onFailure()
  }
  /** One at a time; of what arrives meanwhile, the newest. */
  const start = (view: NetworkView | null): void => {
    wanted = view
    if (running !== null || view === null || isStopped) return
    // A changed policy does not wait for the retry: it is installed now, or its pod is closed.
    if (isPausing && isSame(view.policies, attempted?.policies)) return
    running = apply(view).finally(() => {
      running = null
      // The pause may have ended during the attempt.
      if (wanted !== view || (problem !== null && !isPausing)) start(wanted)
    })
  }
  const refresh = (): void => {
    if (latest === null) return
    const policies = placePolicies(latest, wanted?.policies ?? [], pods.addressOf)
    start(policies === latest.policies ? latest : { ...latest, policies })
  }
  const settled = async (): Promise<void> => {
    await running
    // That of the newest view begins when the one before it has ended. Later ones may go on for ever.
    await running
  }
  const damage = createDamage({ clock, log })
  const partsNow = (): readonly string[] => [...tunnel.parts(), ...pods.parts()]
  const compare = async (): Promise<void> => {
    const [view, parts] = [former, partsNow()]
    const isFilterDue = ++checkCount % CHECKS_PER_FILTER_CHECK === 0
    const questions = isFilterDue ? filter.questions : []
    const [answer = '', ...answers] = await answersTo(runProgram, [PRESENT, ...questions])
    // The network has changed meanwhile. The next check compares again.
    if (running !== null || former !== view) return
    const present = presentNames(answer)
    const wantedNow = new Set(partsNow())
    const missing = parts.filter(part => wantedNow.has(part) && present?.has(part) === false)
    const rules = isFilterDue ? filter.judge(answers) : { missing: [], isOutdated: false }
    isDamaged ||= missing.length > 0
    damage.found([...missing, ...rules.missing])
    if (isDamaged || rules.missing.length > 0 || rules.isOutdated) start(wanted)
  }
  const lookAgain = async (): Promise<void> => {
    if (isStopped) return
    if (subnet && running === null && !isPausing)
      await compare().catch(thrown => log.debug('network not compared', { error: messageOf(thrown) }))
    if (!isStopped) endCheck = clock.after(CHECK_MS, lookAgain)
  }
  let endCheck = clock.after(CHECK_MS, lookAgain)

  return {
    abilities,
    pods,
    policies: () => wanted?.policies ?? NO_POD_POLICIES,
    update(view) {
      if (view === null) return settle(null)
      latest = view
      refresh()
    },
    settled,
    failure: filter.failure,
    current: () => (subnet === null ? { ...abilities, pods: 'host-ports' } : abilities),
    problems: () => [...(problem === null ? [] : [problem]), ...damage.problems()],
    check,
    freeRanges: async () => freeRanges(await readAllRoutes(runProgram)),
    async stop({ hasLeft }) {
      isStopped = true
      endCheck()
      endRetry()
      settle(subnet)
      await running
      if (hasLeft) await removeNetwork(runProgram)
      machine.release()
    },
  }
}
