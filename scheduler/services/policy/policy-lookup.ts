/**
 * Looks up the network policies of any pod in the cluster, for a proxy that checks individual connections. Rules are
 * resolved on demand and cached.
 */
import type { Pod, PodId } from '../../model/pod.ts'
import { namespaceOf } from '../../names/namespace.ts'
import { addressOfNumber, numberOfAddress, parseRange } from '../../rules/network/ranges.ts'
import { versionOfRows } from '../../state/changes.ts'
import type { State } from '../../state/state.ts'
import { namedPodsOf } from '../named-pods.ts'
import {
  type Allowed,
  emptyGroup,
  groupPeers,
  type PeerGroup,
  type PodRevision,
  revisionKey,
  traitsOf,
} from './allowed.ts'
import { containsNumber } from './intervals.ts'
import type { Protocol } from './parse.ts'
import { resolveAlone } from './policies.ts'
import { knownPolicies } from './policy-cache.ts'

/** Null allows everything. */
type Rules = readonly Allowed[] | null

type Flow = {
  /**
   * The client's address for ingress rules, or the destination's for egress rules. An IPv6 address matches no range.
   */
  readonly peer: string
  readonly protocol: Protocol
  readonly port: number
}

export const isAllowed = (rules: Rules, { peer, protocol, port }: Flow): boolean => {
  if (rules === null) return true
  const number = numberOfAddress(peer)
  return rules.some(
    ({ peers, ports }) =>
      (peers === null || containsNumber(peers, number)) &&
      (ports === null || containsNumber(ports[protocol], port)),
  )
}

type Wake = {
  readonly client: string
  /** Null if the client is not subject to an egress policy. */
  readonly clientPod: PodId | null
  readonly workload: string
  readonly protocol: Protocol
  readonly targetPort: string | number
}

export type PolicyLookup = {
  hasPolicies(namespace: string): boolean
  podAt(address: string): Pod | undefined
  ingressOf(pod: PodRevision): Rules
  /**
   * Whether a client may wake a workload that is scaled to zero: the policies must allow the connection to its future
   * pod.
   */
  mayWake(wake: Wake): boolean
}

/**
 * Bounds the cache, because egress rules are cached for each pair of client revision and workload that is scaled to
 * zero.
 */
const CACHED_RULES_MAX = 4_096

const caches = new WeakMap<State, { readonly inputs: readonly unknown[]; readonly lookup: PolicyLookup }>()

/** Returns null if the cluster has no policy. The lookup is valid until the state changes. */
export const policyLookupOf = (state: State): PolicyLookup | null => {
  const policies = knownPolicies(state)
  if (policies.size === 0) return null
  // The objects table is an input, because it holds the labels of namespaces.
  const inputs = [policies, namedPodsOf(state), versionOfRows(state.objects)]
  const cached = caches.get(state)
  if (cached?.inputs.every((input, position) => input === inputs[position])) return cached.lookup
  const lookup = createLookup(state)
  caches.set(state, { inputs, lookup })
  return lookup
}

const createLookup = (state: State): PolicyLookup => {
  const policies = knownPolicies(state)
  const cache = new Map<string, Rules>()
  let podIds: ReadonlyMap<string, PodId> | undefined
  let groups: readonly PeerGroup[] | undefined
  /** A placeholder for the address of a pod that does not exist yet. No pod has the first address of the pod CIDR. */
  const future = parseRange(state.cluster?.network?.pods ?? '')?.first ?? 0

  /**
   * The key includes `createdIndex`, because a workload that is removed and recreated repeats its generation numbers.
   */
  const keyOf = (pod: PodRevision): string =>
    `${revisionKey(pod)} ${state.workloads.get(pod.workload)?.createdIndex}`

  /**
   * Returns the pod's ingress rules. If `sleeper` is given, returns its egress rules toward a future pod of that
   * revision instead.
   */
  const resolve = (pod: PodRevision, sleeper: PodRevision | null): Rules => {
    const own = policies.get(namespaceOf(pod.workload))
    if (own === undefined) return null
    const key = sleeper === null ? keyOf(pod) : `${keyOf(pod)} ${keyOf(sleeper)}`
    const cached = cache.get(key)
    if (cached !== undefined) return cached
    const traits = traitsOf(state, pod)
    let rules: Rules
    if (sleeper === null) {
      groups ??= groupPeers(state)
      rules = resolveAlone(own, { pod: traits, direction: 'from', groups })
    } else {
      const addresses = [{ first: future, last: future }]
      const group = { ...emptyGroup(state, traitsOf(state, sleeper)), addresses }
      rules = resolveAlone(own, { pod: traits, direction: 'to', groups: [group] })
    }
    if (cache.size >= CACHED_RULES_MAX) cache.clear()
    cache.set(key, rules)
    return rules
  }

  const podAt = (address: string): Pod | undefined => {
    podIds ??= new Map(namedPodsOf(state).map(pod => [pod.address, pod.pod]))
    const id = podIds.get(address)
    return id === undefined ? undefined : state.pods.get(id)
  }

  return {
    hasPolicies: namespace => policies.has(namespace),
    podAt,
    ingressOf: pod => resolve(pod, null),
    mayWake({ client, clientPod, workload, protocol, targetPort }) {
      const generation = state.workloads.get(workload)?.generation
      if (generation === undefined) return false
      const sleeper = { workload, generation }
      const declared = traitsOf(state, sleeper).ports.find(
        ({ name, protocol: own }) => name === targetPort && own === protocol,
      )
      const port = typeof targetPort === 'number' ? targetPort : (declared?.container ?? 0)
      if (!isAllowed(resolve(sleeper, null), { peer: client, protocol, port })) return false
      if (clientPod === null) return true
      const pod = state.pods.get(clientPod) ?? podAt(client)
      const flow = { peer: addressOfNumber(future), protocol, port }
      return pod !== undefined && isAllowed(resolve(pod, sleeper), flow)
    },
  }
}
