/** Selects the pods that a service routes to. */
import { isOwner, isReady } from '../model/lifecycle.ts'
import type { Pod } from '../model/pod.ts'
import type { Service, ServiceSpec } from '../model/service.ts'
import type { Workload } from '../model/workload.ts'
import { bareName, namespaceOf } from '../names/namespace.ts'
import { testOf } from '../rules/nodes/match.ts'
import { isOutdated, revisionOf } from '../rules/pods/replacement.ts'
import { isBesideOld } from '../rules/workloads/rollout.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot, podsOfWorkload } from '../state/tables.ts'

/**
 * Whether a pod may receive new connections. A terminating pod receives none, though it still serves its open
 * connections.
 */
export const isServing =
  (state: State, { publishNotReady }: ServiceSpec) =>
  (pod: Pod): boolean =>
    pod.desired === 'running' &&
    !isHidden(state, pod) &&
    (isReady(pod) || (publishNotReady === true && pod.state === 'running')) &&
    state.nodes.get(pod.node)?.state === 'alive'

/**
 * The new pods of a blue-green update receive no connections until a client promotes the update. A new pod whose slot
 * (replica) has no old pod receives them at once.
 */
const isHidden = (state: State, pod: Pod): boolean => {
  const workload = state.workloads.get(pod.workload)
  if (workload === undefined || !isBesideOld(workload) || isOutdated(pod, workload)) return false
  return podsOfSlot(state, pod.workload, pod.slot).some(
    other => isOwner(other) && isOutdated(other, workload),
  )
}

/** An implicit label of every pod. Its value is the name of the pod's workload, without the namespace. */
export const WORKLOAD_LABEL = 'pod.workload'

type NamedService = Service & { readonly name: string }

/**
 * Returns the pods that match the service's selector and pass `filter`. `workloads` narrows the search to these names.
 * By default, the service's whole namespace is searched.
 */
export const selectedPods = (
  state: State,
  spec: NamedService,
  filter: (pod: Pod) => boolean,
  workloads: Iterable<string> = state.workloads.keys(),
): readonly Pod[] => {
  const { selector = [] } = spec
  if (selector.length === 0) return []
  const namespace = namespaceOf(spec.name)
  const tests = selector.map(constraint => ({ key: constraint.attribute, passes: testOf(constraint) }))
  const isSelected = (workload: Workload, generation: number): boolean => {
    const labels = revisionOf(workload, generation)?.pod.labels
    if (labels === undefined) return false
    const name = bareName(workload.spec.name)
    const labelOf = (key: string): string | undefined =>
      Object.hasOwn(labels, key) ? labels[key] : key === WORKLOAD_LABEL ? name : undefined
    return tests.every(({ key, passes }) => passes(labelOf(key)))
  }
  const selected: Pod[] = []
  for (const name of workloads) {
    if (namespaceOf(name) !== namespace) continue
    const workload = state.workloads.get(name)!
    // The selector is evaluated once per generation, because all pods of a generation have the same labels.
    const generations = new Map<number, boolean>()
    for (const pod of podsOfWorkload(state, name)) {
      const { generation } = pod
      if (!generations.has(generation)) generations.set(generation, isSelected(workload, generation))
      if (generations.get(generation) && filter(pod)) selected.push(pod)
    }
  }
  return selected
}
