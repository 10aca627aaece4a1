/** The one-word state and health of a pod, for display. */
import type { PodView, WorkloadView } from '../../node/dialects/native/schema/api.ts'

export const ENDED: ReadonlySet<string> = new Set(['stopped', 'lost', 'succeeded', 'failed'])

/**
 * Whether the pod matches the desired spec and will not be replaced. Nodes of the previous version do not send
 * `isAsWanted`, so the generations are compared instead.
 */
export const isUpToDate = (pod: PodView, { generation }: Pick<WorkloadView, 'generation'>): boolean =>
  pod.isAsWanted ?? pod.generation === generation

/** The number of failures from which a pod is shown as `restarting`. A single failure may be transient. */
const FAILURES_SHOWN = 2

/**
 * The pod's state. It is `restarting` while no container runs, and after repeated failures until the pod is stable
 * again.
 */
export const podState = ({ state, containers, failures = 0, isNodeDead }: PodView): string => {
  if (isNodeDead) return 'unknown'
  const isBetweenRuns = containers.length > 0 && containers.every(each => each.state !== 'running')
  return state === 'running' && (isBetweenRuns || failures >= FAILURES_SHOWN) ? 'restarting' : state
}

/**
 * The result of the pod's checks. Null if the pod has no checks, has terminated, or has no result yet. `not ready`
 * means healthy, but failing its readiness check, so it gets no traffic.
 */
export const podHealth = ({ state, health, containers }: PodView): string | null => {
  if (ENDED.has(state)) return null
  const isHealthy = health === 'healthy' || health === 'none'
  if (state === 'running' && isHealthy && containers.some(({ ready }) => ready === false)) return 'not ready'
  return health === 'none' || health === 'unknown' ? null : health
}
