/**
 * Doctor checks of whether network policies and proxy configuration are in effect on all nodes. The facts come from the
 * replicated state, so every node reports the same. Pure.
 */
import {
  compareObjects,
  defineKind,
  findPolicyGaps,
  type ObjectRow,
  objectKey,
  type Pod,
  type State,
} from '../../../../scheduler/index.ts'
import { type Json, listOf, mapOf } from '../../manifests/json.ts'
import { abridge } from './connectivity.ts'
import { type Diagnosis, failure, ok, warning } from './diagnosis.ts'

type Problem = { readonly text: string; readonly try: string }

export type Enforcement = {
  /** One message for each failed reload of nftables or HAProxy. */
  readonly failedReloads: readonly string[]
  readonly policyProblems: readonly Problem[]
}

const INGRESS_KIND = defineKind<Json>('ingresses', 'kubernetes')
const POLICY_KIND = defineKind('networkpolicies')

const listEnforced = (state: State): readonly ObjectRow[] =>
  [...INGRESS_KIND.list(state), ...POLICY_KIND.list(state)].sort(compareObjects)

export const findEnforcement = (state: State): Enforcement => {
  const failing = [...state.nodes.values()].flatMap(({ name, state, network }) =>
    state === 'alive' && network?.failures ? { name, ...network.failures } : [],
  )
  const { invalid, unenforced } = findPolicyGaps(state)
  const problem = (what: string, names: readonly string[], hint: string): readonly Problem[] =>
    names.length === 0 ? [] : [{ text: `${what}: ${abridge(names)}`, try: hint }]
  return {
    failedReloads: failing.flatMap(({ name, nftables, haproxy }) => [
      ...(nftables === undefined
        ? []
        : [`nftables on ${name}, where pods with a new policy are closed: ${nftables}`]),
      ...(haproxy === undefined
        ? []
        : [`HAProxy on ${name}, where the daemon serves the sites instead: ${haproxy}`]),
    ]),
    policyProblems: [
      ...problem(
        'pods are open although a policy selects them',
        unenforced.map(pod => describeUnenforced(state, pod)),
        'a policy needs a node with root and nft, and a pod with an address of its own: tutti help networking',
      ),
      ...problem(
        'stored by an earlier version, and without effect until written again',
        listEnforced(state).flatMap(row => (isDocumentOnly(state, row) ? objectKey(row.spec) : [])),
        'kubectl annotate KIND NAME -n NAMESPACE tutti/rewritten=true',
      ),
      ...problem(
        'invalid peers or ports allow nothing',
        invalid,
        'correct them: kubectl edit networkpolicy NAME -n NAMESPACE',
      ),
      ...failing.flatMap(({ name, policies }) =>
        problem(
          `on ${name}`,
          policies === undefined ? [] : [policies],
          'use fewer rules: tutti help networking',
        ),
      ),
    ],
  }
}

const describeUnenforced = ({ nodes }: State, pod: Pod): string => {
  const { name, network } = nodes.get(pod.node) ?? {}
  const why = network?.services === 'kernel' ? 'it has no address of its own' : network?.reason
  return `${pod.workload}.${pod.slot} on ${name}${why === undefined ? '' : ` (${why})`}`
}

/**
 * Whether the row was written by a version without sites and policies, which stored an Ingress or NetworkPolicy only as
 * a document.
 */
const isDocumentOnly = ({ objects }: State, row: ObjectRow): boolean => {
  const { spec } = row
  if (spec.kind === POLICY_KIND.name) return spec.policy === undefined
  if (spec.sites !== undefined) return false
  const document = INGRESS_KIND.documentOf(row) ?? {}
  const { ingressClassName, defaultBackend, rules } = mapOf(document, 'spec')
  const name = ingressClassName ?? mapOf(document, 'metadata', 'annotations')['kubernetes.io/ingress.class']
  // The Ingress belongs to another ingress controller.
  if (name !== 'tutti' && objects.has(`ingressclasses/${name}`)) return false
  const paths = listOf(rules).flatMap(rule => listOf(mapOf(rule, 'http').paths))
  return [defaultBackend, ...paths.map(path => mapOf(path).backend)].some(
    backend => 'service' in mapOf(backend),
  )
}

export const checkReloads = ({ failedReloads }: Enforcement): Diagnosis =>
  failedReloads.length === 0
    ? ok('reloads', 'no node reports a failed reload of nftables or HAProxy')
    : failure('reloads', abridge(failedReloads), 'tutti events; the log of that node has each attempt')

export const checkPolicies = ({ policyProblems }: Enforcement): Diagnosis => {
  const [first] = policyProblems
  if (first === undefined) return ok('policies', 'no network policy is without effect')
  return warning('policies', policyProblems.map(({ text }) => text).join('. '), first.try)
}
