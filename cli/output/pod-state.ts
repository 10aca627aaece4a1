/** One word for how a pod is. */
import type { PodView, WorkloadView } from '../../node/dialects/native/schema.ts'

export const ENDED: ReadonlySet<string> = new Set(['stopped', 'lost', 'succeeded', 'failed'])

/** Whether it stays as it is. Nodes one version back do not say, and go by the version alone. */
export const isAsWanted = (pod: PodView, { generation }: Pick<WorkloadView, 'generation'>): boolean =>
  pod.isAsWanted ?? pod.generation === generation

/** Once may be chance. */
const FAILURES_SHOWN = 2

/** The pod's state; `restarting` while nothing of it runs between two runs, and until one that failed again and again has run well. */
export const podState = ({ state, containers, failures = 0, isNodeDead }: PodView): string => {
  if (isNodeDead) return 'unknown'
  const isPausing = containers.length > 0 && containers.every(each => each.state !== 'running')
  return state === 'running' && (isPausing || failures >= FAILURES_SHOWN) ? 'restarting' : state
}

/** What its checks say; null: it has none, has ended, or nothing is known yet. `not ready`: it is healthy and gets no traffic. */
export const podHealth = ({ state, health, containers }: PodView): string | null => {
  if (ENDED.has(state)) return null
  const isWell = health === 'healthy' || health === 'none'
  if (state === 'running' && isWell && containers.some(({ ready }) => ready === false)) return 'not ready'
  return health === 'none' || health === 'unknown' ? null : health
}
