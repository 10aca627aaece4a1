/**
 * Finds which pod owns retained containers (`keepContainers`), which outlive their pod. The runtime keys them by the id
 * of the first pod that owned them. Pure.
 */
import { type Pod, type PodId, reusablePodOf, type State } from '../../../scheduler/index.ts'
import type { ContainerState } from '../../runtime/runtime.ts'
import { keyIdOf } from './assignments.ts'

/** Returns the newest pod that owns the containers with this pod key. */
export type HolderOf = (key: string) => Pod | undefined

/** Builds an index for repeated lookups in one state. */
export const holdersIn = ({ pods }: Pick<State, 'pods'>): HolderOf => {
  const newest = new Map<string, Pod>()
  for (const pod of pods.values())
    if (pod.resumes !== undefined && pod.createdIndex > (newest.get(pod.resumes)?.createdIndex ?? 0))
      newest.set(pod.resumes, pod)
  return key => newest.get(key) ?? pods.get(key as PodId)
}

/** Whether a terminated pod's containers are retained for the next pod of its slot, or already belong to that pod. */
export const retainsContainers = (state: State, pod: Pod): boolean => {
  const workload = state.workloads.get(pod.workload)
  const owner = workload === undefined ? null : reusablePodOf(state, workload, pod.slot)
  return owner !== null && keyIdOf(owner) === keyIdOf(pod)
}

/**
 * Returns a predicate for the containers of a pod. It excludes exited runs that belong to an earlier owner of the same
 * containers.
 */
export const isContainerOf = (
  { pods }: Pick<State, 'pods'>,
  pod: Pod,
): ((container: ContainerState) => boolean) => {
  const keyId = keyIdOf(pod)
  const others = pod.resumes === undefined ? [] : [...pods.values()].filter(({ id }) => id !== pod.id)
  const statuses = others.filter(other => keyIdOf(other) === keyId).flatMap(({ containers }) => containers)
  const earlierRuns = new Set(statuses.map(({ runtimeId }) => runtimeId))
  return ({ key, state, runtimeId, startedAtMs }) =>
    key.pod === keyId && (state === 'running' || (startedAtMs > 0 && !earlierRuns.has(runtimeId)))
}
