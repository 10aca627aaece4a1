/** All pods with an address of their own: DNS answers by what it knows of the one that asks. Pure. */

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
import { isHostAddress } from '../validate/texts.ts'

export type NamedPod = {
  readonly pod: PodId
  readonly workload: string
  readonly slot: number
  readonly address: string
  /** Null: the workload gives its pods none. */
  readonly hostname: string | null
  /** In the namespace of the workload. */
  readonly networks: readonly PodNetwork[]
  /** Workloads of its namespace by the names that only this pod has for them. Absent: none. */
  readonly links?: Readonly<Record<string, string>>
  /** Only of one that keeps its container: what the container's id is made of. */
  readonly container?: Pick<Meta, 'createdIndex' | 'createdAtMs'>
  // The fields below are only of pods in a network.
  /** Its node, while the pod is to run on. */
  readonly runsOn?: NodeId
  /** A check decides whether it is ready. */
  readonly isChecked?: true
  /** See SEPARATE_NETWORKS_LABEL. */
  readonly isSeparate?: true
  /** All of its networks are internal. */
  readonly isInternal?: true
}

type Known = {
  readonly versions: { pods: number; workloads: number }
  readonly named: Map<PodId, NamedPod>
  list: readonly NamedPod[]
  /** A pod keeps its template. Its workload may join and leave networks. */
  readonly specs: Map<string, Workload['spec']>
}

const knownOf = new WeakMap<State, Known>()

/** Includes pods that are not ready: they ask, too. The same list as before when nothing has changed in it. */
export const namedPodsOf = (state: State): readonly NamedPod[] => {
  const known = knownOf.get(state) ?? {
    versions: { pods: -1, workloads: -1 },
    named: new Map(),
    list: [],
    specs: new Map(),
  }
  knownOf.set(state, known)
  let isOther = false
  for (const id of changedPods(state, known)) {
    const pod = state.pods.get(id)
    const former = known.named.get(id)
    if (pod?.address === undefined || isEnded(pod.state)) {
      isOther = known.named.delete(id) || isOther
      continue
    }
    const next = namedPodOf(state, pod, pod.address)
    if (former !== undefined && isSame(former, next)) continue
    known.named.set(id, next)
    isOther = true
  }
  if (isOther) known.list = [...known.named.values()]
  return known.list
}

/** Those that may have another name than at the last call. */
const changedPods = (state: State, { versions, named, specs }: Known): ReadonlySet<PodId> => {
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

/** `address`: the pod's node knows it before the state does. */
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

/** The other aliases are addresses, for /etc/hosts. */
const linksOf = ({ hostAliases = {} }: Partial<PodTemplate> = {}): Pick<NamedPod, 'links'> => {
  const links = Object.entries(hostAliases).filter(([, target]) => !isHostAddress(target))
  return links.length === 0 ? {} : { links: Object.fromEntries(links) }
}

const identityOf = ({ createdIndex, createdAtMs }: Workload): Pick<Meta, 'createdIndex' | 'createdAtMs'> => ({
  createdIndex,
  ...(createdAtMs === undefined ? {} : { createdAtMs }),
})
