/**
 * Decides when a pod that has never passed its readiness check stops counting as starting. A failing readiness check
 * restarts nothing, so the pod's node reports `starting` for as long as the check fails.
 */
import { type HealthCheck, type Pod, revisionOf, type Workload } from '../../../../scheduler/index.ts'

/** Readiness checks often have tight settings, because failing them costs nothing during a normal start. */
const START_MS_MIN = 60_000

const allowanceMsOf = (check: HealthCheck | null | undefined): number =>
  check ? (check.initialDelayMs ?? 0) + check.startPeriodMs + check.threshold * check.intervalMs : 0

/** The wall time from which the pod is overdue. Infinity unless it is waiting for its first readiness. */
export const overdueAtMs = (workload: Workload | undefined, pod: Pod): number => {
  if (pod.state !== 'running' || pod.health !== 'starting') return Number.POSITIVE_INFINITY
  const specs = revisionOf(workload, pod.generation)?.pod.containers ?? []
  const deadlines = pod.containers.flatMap(({ name, state, ready, startedAtMs = pod.stateChangedAtMs }) => {
    const spec = specs.find(each => each.name === name)
    if (spec === undefined || state !== 'running' || ready !== false) return []
    const checksMs = Math.max(allowanceMsOf(spec.readiness), allowanceMsOf(spec.health))
    return [startedAtMs + Math.max(START_MS_MIN, allowanceMsOf(spec.startup) + checksMs)]
  })
  return Math.min(...deadlines)
}
