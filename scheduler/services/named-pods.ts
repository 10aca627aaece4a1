/**
 * Lists all pods that have their own IP address, with what cluster DNS needs to know about them. DNS responses depend
 * on which pod sends the query. Pure.
 */

import { isEnded } from '../model/lifecycle.ts'
import type { Meta } from '../model/meta.ts'
import type { NodeId } from '../model/node.ts'
import type { Pod, PodId, PodNetwork, PodTemplate } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import { filledName } from '../names/pod-names.ts'
import { isSame } from '../primitives/canonical.ts'
import { revisionOf } from '../rules/pods/replacement.ts'
import {
  hasSeparateNetworks,
  isInternalOnly,
  namedNetworks,
  podNetworks,
} from '../rules/workloads/pod-networks.ts'
import { versionOfRows, writtenSince } from '../state/changes.ts'
import type { State } from '../state/state.ts'
import { isHostAddress } from '../validate/formats.ts'

export type NamedPod = {
  readonly pod: PodId
  readonly workload: string
  readonly slot: number
  readonly address: string
  /** Null if the pod's template sets no hostname. */
  readonly hostname: string | null
  /** The Docker-style networks that the pod belongs to. Their names are scoped to the workload's namespace. */
  readonly networks: readonly PodNetwork[]
  /**
   * Docker links: maps aliases that only this pod resolves to workloads in its namespace. Absent if the pod has none.
   */
  readonly links?: Readonly<Record<string, string>>
  /** The inputs from which the Docker container id is derived. Set only for workloads with `keepContainers`. */
  readonly container?: Pick<Meta, 'createdIndex' | 'createdAtMs'>
  // The fields below are set only for pods in a network.
  /** The pod's node. Absent once the pod is terminating. */
  readonly runsOn?: NodeId
  /** The pod has a health or readiness check. */
  readonly isChecked?: true
  /** The pod is isolated from workloads that share no network with it (see `SEPARATE_NETWORKS_LABEL`). */
  readonly isSeparate?: true
  /** All of the pod's networks are internal, so the pod has no external connectivity. */
  readonly isInternal?: true
}

type Cache = {
  readonly versions: { pods: number; workloads: number }
  readonly named: Map<PodId, NamedPod>
  list: readonly NamedPod[]
  /**
   * The last seen spec of each workload. A workload can join and leave networks without any change to its pods' rows.
   */
  readonly specs: Map<string, Workload['spec']>
}

const caches = new WeakMap<State, Cache>()

/**
 * Includes pods that are not ready, because they send DNS queries too. Updates incrementally, and returns the same
 * array if nothing has changed.
 */
export const namedPodsOf = (state: State): readonly NamedPod[] => {
  const cache = caches.get(state) ?? {
    versions: { pods: -1, workloads: -1 },
    named: new Map(),
    list: [],
    specs: new Map(),
  }
  caches.set(state, cache)
  let hasChanged = false
  for (const id of changedPods(state, cache)) {
    const pod = state.pods.get(id)
    const previous = cache.named.get(id)
    if (pod?.address === undefined || isEnded(pod.state)) {
      hasChanged = cache.named.delete(id) || hasChanged
      continue
    }
    const next = namedPodOf(state, pod, pod.address)
    if (previous !== undefined && isSame(previous, next)) continue
    cache.named.set(id, next)
    hasChanged = true
  }
  if (hasChanged) cache.list = [...cache.named.values()]
  return cache.list
}

/** Returns the pods whose row or workload spec has changed since the last call. */
const changedPods = (state: State, { versions, named, specs }: Cache): ReadonlySet<PodId> => {
  const ids = new Set(writtenSince(state.pods, versions.pods, () => named.keys()))
  for (const name of writtenSince(state.workloads, versions.workloads, () => specs.keys())) {
    const spec = state.workloads.get(name)?.spec
    if (specs.get(name) === spec) continue
    if (spec === undefined) specs.delete(name)
    else specs.set(name, spec)
    for (const id of state.podsByWorkload.get(name) ?? []) ids.add(id)
  }
  versions.pods = versionOfRows(state.pods)
  versions.workloads = versionOfRows(state.workloads)
  return ids
}

/** `address` is a parameter because the pod's node knows it before it reaches the replicated state. */
export const namedPodOf = (state: State, pod: Pod, address: string): NamedPod => {
  const row = state.workloads.get(pod.workload)
  const node = state.nodes.get(pod.node)?.name ?? ''
  const { id, workload, slot, generation } = pod
  const template = revisionOf(row, generation)?.pod
  const networks = row === undefined ? [] : namedNetworks(row.spec, template)
  return {
    pod: id,
    workload,
    slot,
    address,
    hostname: template?.hostname === undefined ? null : filledName(template.hostname, pod, node),
    networks,
    ...(row === undefined || networks.length === 0 ? {} : networkFactsOf(row, pod, template)),
    ...linksOf(template),
    ...(row?.spec.pod.keepContainers ? { container: identityOf(row) } : {}),
  }
}

const networkFactsOf = ({ spec }: Workload, pod: Pod, template?: PodTemplate): Partial<NamedPod> => ({
  ...(pod.desired === 'running' ? { runsOn: pod.node } : {}),
  ...(template?.containers.some(({ health, readiness }) => health || readiness) ? { isChecked: true } : {}),
  ...(hasSeparateNetworks(spec) ? { isSeparate: true } : {}),
  ...(isInternalOnly(podNetworks(spec)) ? { isInternal: true } : {}),
})

/** Extracts the aliases that point to workloads. The other aliases point to IP addresses, and go into /etc/hosts. */
const linksOf = ({ hostAliases = {} }: Partial<PodTemplate> = {}): Pick<NamedPod, 'links'> => {
  const links = Object.entries(hostAliases).filter(([, target]) => !isHostAddress(target))
  return links.length === 0 ? {} : { links: Object.fromEntries(links) }
}

const identityOf = ({ createdIndex, createdAtMs }: Workload): Pick<Meta, 'createdIndex' | 'createdAtMs'> => ({
  createdIndex,
  ...(createdAtMs === undefined ? {} : { createdAtMs }),
})
