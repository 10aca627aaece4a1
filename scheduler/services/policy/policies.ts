/**
 * Network policies. Each node resolves the policies that select its own pods into allow lists of addresses and ports,
 * which its packet filter enforces. Policies are additive, as in Kubernetes. A budget per namespace keeps one tenant
 * from slowing a node, and policies beyond it fail closed. A cluster without policies does no work here.
 */

import { isEnded } from '../../model/lifecycle.ts'
import type { NodeId } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import { namespaceOf } from '../../names/namespace.ts'
import { compareText, isSame } from '../../primitives/canonical.ts'
import { enforcesPolicies } from '../../rules/workloads/pod-networks.ts'
import type { State } from '../../state/state.ts'
import { podsOfNode } from '../../state/tables.ts'
import {
  type Allowed,
  groupPeers,
  type PeerGroup,
  type RuleContext,
  resolveRule,
  revisionKey,
  traitsOf,
} from './allowed.ts'
import { isolatedWorkloads, isolateNetworks } from './networks.ts'
import type { ParsedRules } from './parse.ts'
import type { PodPolicy } from './pod-policy.ts'
import { type KnownPolicy, knownPolicies } from './policy-cache.ts'

export type { Allowed, PodPolicy }

type Budget = { weight: number; rules: number; intervals: number }

/**
 * Limits what the policies of one namespace may cost on one node. All namespaces share one nftables transaction, whose
 * duration is quadratic in the number of sets: 1,000 rules take about half a second, and so do 50,000 intervals.
 * `weight` limits the evaluation of selectors.
 */
const NAMESPACE_BUDGET: Readonly<Budget> = { weight: 10_000, rules: 1_000, intervals: 50_000 }

const NONE: readonly PodPolicy[] = []
const lastOf = new WeakMap<State, readonly PodPolicy[]>()

/** Returns the rules for a node's restricted pods, oldest pod first. Returns the same array if nothing has changed. */
export const podPoliciesOf = (state: State, node: NodeId): readonly PodPolicy[] => {
  const policies = knownPolicies(state)
  const isolated = isolatedWorkloads(state)
  if (policies.size === 0 && isolated.size === 0) return NONE
  const pods = podsOfNode(state, node)
    .filter(
      pod => !isEnded(pod.state) && (policies.has(namespaceOf(pod.workload)) || isolated.has(pod.workload)),
    )
    .sort((a, b) => a.createdIndex - b.createdIndex || compareText(a.id, b.id))
  const groups = pods.length === 0 || policies.size === 0 ? [] : groupPeers(state)
  const now = [...Map.groupBy(pods, ({ workload }) => namespaceOf(workload))].flatMap(([namespace, own]) =>
    isolateNetworks(state, own, resolveNamespace(state, own, policies.get(namespace) ?? [], groups)),
  )
  const last = lastOf.get(state) ?? NONE
  if (isSame(last, now)) return last
  lastOf.set(state, now)
  return now
}

type Resolved = { readonly allowed: readonly Allowed[]; readonly overLimit: readonly string[] }

const resolveNamespace = (
  state: State,
  pods: readonly Pod[],
  policies: readonly KnownPolicy[],
  groups: readonly PeerGroup[],
): readonly PodPolicy[] => {
  const budget = { ...NAMESPACE_BUDGET }
  /** Pods with the same policies share their rules, which are charged to the budget once. */
  const shared = new Map<string, Resolved>()
  return pods.flatMap(row => {
    const pod = traitsOf(state, row)
    const selecting = policies.filter(({ selects }) => selects(pod.labels))
    const [from, to] = (['from', 'to'] as const).map(direction => {
      const own = selecting.filter(policy => policy[direction] !== null)
      if (own.length === 0) return null
      const hasOwnPorts =
        direction === 'from' && own.some(({ from }) => from?.rules.some(rule => rule.namedPorts.length > 0))
      const key = [direction, hasOwnPorts ? revisionKey(row) : '', ...own.map(({ owner }) => owner)].join(
        '\n',
      )
      const resolved = shared.get(key) ?? resolvePolicies(own, { pod, direction, groups }, budget)
      shared.set(key, resolved)
      return resolved
    })
    if (!from && !to) return []
    const overLimit = [...new Set([...(from?.overLimit ?? []), ...(to?.overLimit ?? [])])]
    return {
      pod: row.resumes ?? row.id,
      address: row.address ?? null,
      from: from?.allowed ?? null,
      to: to?.allowed ?? null,
      ...(overLimit.length === 0 ? {} : { overLimit }),
    }
  })
}

/**
 * Resolves the rules of a single pod, with the whole budget of its namespace. Null if no policy restricts this
 * direction.
 */
export const resolveAlone = (
  policies: readonly KnownPolicy[],
  context: RuleContext,
): readonly Allowed[] | null => {
  const own = policies.filter(
    policy => policy[context.direction] !== null && policy.selects(context.pod.labels),
  )
  return own.length === 0 ? null : resolvePolicies(own, context, { ...NAMESPACE_BUDGET }).allowed
}

/** Policies are additive, so omitting one that exceeds the budget fails closed. */
const resolvePolicies = (
  policies: readonly KnownPolicy[],
  context: RuleContext,
  budget: Budget,
): Resolved => {
  const results = policies.map(policy => resolveWithin(budget, policy[context.direction]!, context))
  return {
    allowed: results.flatMap(allowed => allowed ?? []),
    overLimit: policies.filter((_, position) => results[position] === null).map(({ owner }) => owner),
  }
}

/** Resolves the rules and charges them to the budget. Returns null if they exceed it. */
const resolveWithin = (
  budget: Budget,
  { rules, weight }: ParsedRules,
  context: RuleContext,
): readonly Allowed[] | null => {
  if (rules.length === 0) return []
  if (weight > budget.weight || rules.length > budget.rules) return null
  budget.weight -= weight
  const left = { rules: budget.rules, intervals: budget.intervals }
  const all: Allowed[] = []
  for (const rule of rules)
    for (const allowed of resolveRule(rule, context)) {
      // The packet filter has one rule for each protocol.
      for (const ports of allowed.ports ? Object.values(allowed.ports).filter(own => own.length > 0) : [[]]) {
        left.rules -= 1
        left.intervals -= ports.length + (allowed.peers?.length ?? 0)
      }
      if (left.rules < 0 || left.intervals < 0) return null
      all.push(allowed)
    }
  Object.assign(budget, left)
  return all
}

export type PolicyGaps = {
  /** The keys of stored policies with an invalid peer or port. Such an entry allows nothing. */
  readonly invalid: readonly string[]
  /** Running pods that a policy selects, but whose node has no packet filter to enforce it. */
  readonly unenforced: readonly Pod[]
}

/** Finds where policies do not have their intended effect, across the whole cluster. */
export const findPolicyGaps = (state: State): PolicyGaps => {
  const policies = knownPolicies(state)
  const isolated = isolatedWorkloads(state)
  const isUnenforced = (pod: Pod): boolean => {
    // A pod without a cluster address is not checked here, because its container engine isolates the engine's own
    // networks.
    if (isolated.has(pod.workload) && pod.address !== undefined && pod.state === 'running')
      return !enforcesPolicies(state.nodes.get(pod.node) ?? {})
    const own = policies.get(namespaceOf(pod.workload))
    if (own === undefined || pod.state !== 'running') return false
    if (pod.address !== undefined && state.nodes.get(pod.node)?.network?.services === 'kernel') return false
    const { labels } = traitsOf(state, pod)
    return own.some(({ selects, from, to }) => (from !== null || to !== null) && selects(labels))
  }
  return {
    invalid: [...policies.values()].flat().flatMap(policy => (policy.hasInvalidEntries ? policy.owner : [])),
    unenforced: policies.size + isolated.size === 0 ? [] : [...state.pods.values()].filter(isUnenforced),
  }
}
