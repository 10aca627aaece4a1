/**
 * An incremental cache of the parsed network policies: NetworkPolicy objects, and the `allowFrom` field of workloads.
 */

import type { Constraint } from '../../model/placement.ts'
import type { Policy, PolicyPeer } from '../../model/policy.ts'
import { bareName, namespaceOf } from '../../names/namespace.ts'
import { defineFilter } from '../../objects/kind.ts'
import { versionOfRows, writtenSince } from '../../state/changes.ts'
import { objectsWrittenSince } from '../../state/object-table.ts'
import type { State } from '../../state/state.ts'
import { WORKLOAD_LABEL } from '../selected.ts'
import { type ParsedPolicy, parsePolicy } from './parse.ts'

export type KnownPolicy = ParsedPolicy & {
  /** The key of the row that defines the policy: `networkpolicies/shop/db` or `workload/shop/db`. */
  readonly owner: string
  readonly namespace: string
  readonly createdIndex: number
}

type Cache = {
  readonly versions: { workloads: number; objects: number }
  readonly ofWorkloads: Map<string, KnownPolicy>
  readonly ofObjects: Map<string, KnownPolicy>
  byNamespace: ReadonlyMap<string, readonly KnownPolicy[]>
}

/** The label that Kubernetes sets on every namespace, with the namespace's name as its value. */
export const NAMESPACE_LABEL = 'kubernetes.io/metadata.name'

const listPolicies = defineFilter(({ spec }) => spec.type === 'stored' && spec.policy !== undefined)

const caches = new WeakMap<State, Cache>()

/** Returns the policies by namespace, oldest first. */
export const knownPolicies = (state: State): ReadonlyMap<string, readonly KnownPolicy[]> => {
  const cache: Cache = caches.get(state) ?? {
    versions: { workloads: -1, objects: -1 },
    ofWorkloads: new Map(),
    ofObjects: new Map(),
    byNamespace: new Map(),
  }
  caches.set(state, cache)
  const { versions, ofWorkloads, ofObjects } = cache
  let hasChanged = false
  for (const name of writtenSince(state.workloads, versions.workloads, () => [...ofWorkloads.keys()])) {
    hasChanged = ofWorkloads.delete(name) || hasChanged
    const row = state.workloads.get(name)
    if (row?.spec.allowFrom === undefined) continue
    const policy = parsePolicy(policyOfWorkload(name, row.spec.allowFrom))
    const { createdIndex } = row
    ofWorkloads.set(name, {
      ...policy,
      owner: `workload/${name}`,
      namespace: namespaceOf(name),
      createdIndex,
    })
    hasChanged = true
  }
  const policies = () => listPolicies(state)
  for (const owner of objectsWrittenSince(
    state.objects,
    versions.objects,
    () => ofObjects.keys(),
    policies,
  )) {
    hasChanged = ofObjects.delete(owner) || hasChanged
    const row = state.objects.get(owner)
    if (row?.spec.type !== 'stored' || row.spec.policy === undefined) continue
    const { createdIndex, spec } = row
    const policy = parsePolicy(row.spec.policy)
    ofObjects.set(owner, { ...policy, owner, namespace: namespaceOf(spec.name), createdIndex })
    hasChanged = true
  }
  versions.workloads = versionOfRows(state.workloads)
  versions.objects = versionOfRows(state.objects)
  if (hasChanged) {
    const all = [...ofWorkloads.values(), ...ofObjects.values()].sort(
      (a, b) => a.createdIndex - b.createdIndex,
    )
    cache.byNamespace = Map.groupBy(all, ({ namespace }) => namespace)
  }
  return cache.byNamespace
}

const policyOfWorkload = (name: string, allowFrom: readonly string[]): Policy => ({
  selector: [equals(WORKLOAD_LABEL, bareName(name))],
  from: [{ peers: allowFrom.map(peer => peerOf(namespaceOf(name), peer)) }],
})

/** Converts an `allowFrom` entry, such as `web` or `shop/web`, into a peer selector. */
const peerOf = (namespace: string, name: string): PolicyPeer => ({
  pods: [equals(WORKLOAD_LABEL, bareName(name))],
  namespaces: [equals(NAMESPACE_LABEL, name.includes('/') ? namespaceOf(name) : namespace)],
})

const equals = (attribute: string, value: string): Constraint => ({
  attribute,
  operator: '==',
  values: [value],
  hard: true,
  weight: 1,
})
