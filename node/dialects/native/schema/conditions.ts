/**
 * The words in which the CLI and the dashboard show the state of a pod or workload. Pure. The JSON fields `state` and
 * `health` hold what a node last reported, which alone can mislead: a crash-looping pod is `running` there, and so is
 * a pod on a dead node. cli/docs/reference/states.md explains each word.
 */
import type { PodView, WorkloadView } from './api.ts'

export const ENDED: ReadonlySet<string> = new Set(['stopped', 'lost', 'succeeded', 'failed'])

/** The number of failures from which a pod is shown as `restarting`. A single failure may be transient. */
const FAILURES_SHOWN = 2

/** Why a container that is not running cannot start, or null. */
const startProblemOf = ({ state, trouble, refusedFor }: PodView['containers'][number]): string | null => {
  if (state === 'running') return null
  if (refusedFor === 'image') return 'pull failed'
  if (refusedFor === 'command' || trouble?.type === 'creation') return 'start failed'
  return trouble?.type === 'config' ? 'waiting' : null
}

/** The pod's lifecycle state, without the result of its checks. */
export const podState = ({ state, containers, failures = 0, isNodeDead, isStopping }: PodView): string => {
  if (isNodeDead) return 'unknown'
  if (state === 'succeeded') return 'completed'
  if (ENDED.has(state)) return state
  if (isStopping || state === 'stopping') return 'stopping'
  const problem = containers.map(startProblemOf).find(word => word !== null)
  if (problem !== undefined) return problem
  if (containers.some(({ isPaused }) => isPaused)) return 'paused'
  if (failures >= FAILURES_SHOWN) return 'restarting'
  if (state !== 'running') return state
  const isDown = containers.length > 0 && containers.every(each => each.state !== 'running')
  const hasCrashed = containers.some(each => each.state === 'exited' && (each.exitCode ?? 0) !== 0)
  return isDown || hasCrashed ? 'restarting' : state
}

/**
 * The result of the pod's checks. Null if the pod has no checks, has terminated, or has no result yet. `not ready`
 * means healthy, but failing its readiness check, so it gets no traffic.
 */
export const podHealth = ({ state, health, containers, failures = 0, isOverdue }: PodView): string | null => {
  if (ENDED.has(state)) return null
  // Each run of a crash loop reports `starting` again.
  if (health === 'starting' && (isOverdue || failures >= FAILURES_SHOWN)) return 'unhealthy'
  const isHealthy = health === 'healthy' || health === 'none'
  if (state === 'running' && isHealthy && containers.some(({ ready }) => ready === false)) return 'not ready'
  return health === 'none' || health === 'unknown' ? null : health
}

/** The pod's state and health in one word. */
export const podCondition = (pod: PodView): string => {
  const state = podState(pod)
  return state === 'running' ? (podHealth(pod) ?? state) : state
}

/** The pod conditions that become the condition of their workload, most specific first. */
const FAULTS = ['pull failed', 'start failed', 'restarting', 'unhealthy']
/** The pod conditions in which a pod is neither ready nor starting. */
const OUTAGES = ['unknown', 'not ready', 'paused', 'waiting']
/** The update states that need user action, or say more than the conditions of the pods. */
const NOTABLE_UPDATES: ReadonlySet<string> = new Set(['paused', 'waiting', 'failed', 'rolling back'])

/** The condition of a workload that is not meant to have pods now, or null. */
const restingConditionOf = (workload: WorkloadView): string | null => {
  const { stopped, template, isAsleep, batch, wanted, running, kind } = workload
  if (stopped) return running > 0 ? 'stopping' : 'stopped'
  if (template) return template.state
  if (isAsleep) return 'asleep'
  if (batch && batch.state !== 'running') return batch.state === 'succeeded' ? 'completed' : 'failed'
  if (wanted > 0) return null
  if (running > 0) return 'stopping'
  return kind === 'global' ? 'no nodes' : 'scaled to zero'
}

/** The workload's state in one word. */
export const workloadCondition = (workload: WorkloadView): string => {
  const { wanted, healthy, running, failed, failing = 0, pending, batch, podConditions } = workload
  const resting = restingConditionOf(workload)
  if (resting !== null) return resting
  const update = workload.update?.state ?? 'done'
  if (NOTABLE_UPDATES.has(update)) return update
  const hasPods = (condition: string): boolean => (podConditions?.[condition] ?? 0) > 0
  const fault = FAULTS.find(hasPods)
  if (fault !== undefined) return fault
  // Older nodes send no conditions.
  if (failing > 0 && podConditions === undefined) return 'restarting'
  if (workload.isBlocked) return 'waiting'
  if (batch && running > 0) return 'running'
  if (workload.isConverged) return running === 0 ? 'completed' : 'healthy'
  if (failed > 0 && failed + healthy >= wanted && (batch || running === 0)) return 'failed'
  const outage = OUTAGES.find(hasPods) ?? (pending.length > 0 ? 'pending' : null)
  if (healthy === 0 && outage !== null) return outage
  if (healthy > 0 && healthy < wanted && !batch && (outage !== null || failed > 0)) return 'degraded'
  if (pending.length > 0) return 'pending'
  if (update === 'updating') return update
  return healthy < wanted ? 'starting' : 'converging'
}
