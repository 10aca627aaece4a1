/** Which pods a service leads to. */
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

/** Whether a pod may get new connections: one that is to stop gets no more, though it still serves the old ones. */
export const isServing =
  (state: State, { publishNotReady }: ServiceSpec) =>
  (pod: Pod): boolean =>
    pod.desired === 'running' &&
    !isHidden(state, pod) &&
    (isReady(pod) || (publishNotReady === true && pod.state === 'running')) &&
    state.nodes.get(pod.node)?.state === 'alive'

/** The new pods of a blue-green update take connections once a client promotes them. One without an old pod in its slot takes its place at once. */
const isHidden = (state: State, pod: Pod): boolean => {
  const workload = state.workloads.get(pod.workload)
  if (workload === undefined || !isBesideOld(workload) || isOutdated(pod, workload)) return false
  return podsOfSlot(state, pod.workload, pod.slot).some(
    other => isOwner(other) && isOutdated(other, workload),
  )
}

/** Every pod has it: the name of its workload, without the namespace. */
export const WORKLOAD_LABEL = 'pod.workload'

type Asked = Service & { readonly name: string }

/** Those that pass `isMeant`. `workloads`: the names of all that may have such pods; absent: those of the namespace. */
export const selectedPods = (
  state: State,
  spec: Asked,
  isMeant: (pod: Pod) => boolean,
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
    // All pods of a generation have its labels.
    const generations = new Map<number, boolean>()
    for (const pod of podsOfWorkload(state, name)) {
      const { generation } = pod
      if (!generations.has(generation)) generations.set(generation, isSelected(workload, generation))
      if (generations.get(generation) && isMeant(pod)) selected.push(pod)
    }
  }
  return selected
}
