/** Derives a task's terminal status from its workload and pod. Pure. */

import {
  type ContainerStatus,
  isEnded,
  type Node,
  type Pod,
  podsOfWorkload,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { hasCapability } from '../model/frameworks.ts'
import type { TaskDocument, TaskRow } from './document.ts'

/** A task that cannot be scheduled on its agent within this time is dropped. */
export const PLACE_TIMEOUT_MS = 20_000

/**
 * A status before it is rendered as `TaskStatus`. `name` is a task state, or a transition of a running task such as
 * `healthy`.
 */
export type Status = {
  readonly name: string
  readonly atMs: number
  readonly message?: string
  readonly reason?: string
  readonly healthy?: boolean
  readonly source?: 'SOURCE_MASTER' | 'SOURCE_AGENT'
}

export type Subject = TaskRow & {
  readonly state: State
  readonly info: JsonMap
  /** The workload's first pod. A replacement pod is not considered the same task. */
  readonly pod: Pod | null
  readonly container: ContainerStatus | undefined
  readonly nowMs: number
}

/** Returns the workload's first pod. Ignores pods left over from an earlier workload with the same name. */
export const podOfTask = (state: State, row: Workload): Pod | null =>
  podsOfWorkload(state, row.spec.name)
    .filter(({ createdIndex }) => createdIndex > row.createdIndex)
    .reduce<Pod | null>((first, pod) => (first && first.createdIndex <= pod.createdIndex ? first : pod), null)

/**
 * Whether all containers have exited without being stopped. The node may not have reported the pod as terminated yet.
 */
export const isDone = ({ state, containers }: Pod): boolean =>
  state === 'succeeded' ||
  state === 'failed' ||
  (state === 'running' && containers.length > 0 && containers.every(each => each.state === 'exited'))

export const hasRun = ({ state, containers }: Pod, container: ContainerStatus | undefined): boolean => {
  if (state === 'running' && containers.length <= 1) return true
  if (container === undefined) return state === 'running' || state === 'succeeded'
  return container.startedAtMs !== undefined || container.exitCode !== null || container.state === 'running'
}

const exitMessage = (code: number | null | undefined): string =>
  code == null ? 'Command terminated with an unknown status' : `Command exited with status ${code}`

const lostAs = (document: TaskDocument, name: 'TASK_GONE' | 'TASK_DROPPED'): string =>
  hasCapability(document.framework, 'PARTITION_AWARE') ? name : 'TASK_LOST'

/**
 * Returns the pod's node if it is unreachable, in which case the pod may still be running. Null if the node is
 * reachable or the pod has terminated.
 */
export const deadNodeOf = ({ state, pod }: Subject): Node | null => {
  const node = pod === null || isEnded(pod.state) ? undefined : state.nodes.get(pod.node)
  return node?.state === 'dead' ? node : null
}

/**
 * Builds TASK_LOST for an unreachable node. Once the framework has acknowledged it, the node stops the pod on
 * reconnecting.
 */
const lostWith = ({ name, stateChangedAtMs }: Node): Status => ({
  name: 'TASK_LOST',
  atMs: stateChangedAtMs,
  message: `node ${name} has no contact with the cluster`,
  reason: 'REASON_AGENT_REMOVED',
  source: 'SOURCE_MASTER',
})

/** Returns the task's terminal status, or null if the task has not terminated. */
export const terminalStatus = (subject: Subject): Status | null => {
  const { row, document, pod, container } = subject
  if (pod === null) return statusWithoutPod(subject)
  const { reason: why } = pod
  const atMs = container?.endedAtMs ?? pod.stateChangedAtMs
  const finished = { name: 'TASK_FINISHED', atMs, message: exitMessage(0) }
  // A task in a group can finish while the pod still runs.
  if (!isEnded(pod.state)) {
    if (container?.state === 'exited' && container.exitCode === 0 && pod.state === 'running') return finished
    const node = deadNodeOf(subject)
    return node === null || hasCapability(document.framework, 'PARTITION_AWARE') ? null : lostWith(node)
  }
  switch (pod.state) {
    case 'succeeded':
      return finished
    case 'failed':
      if (container?.exitCode === 0) return finished
      if (row.spec.pod.containers.length > 1 && why !== null && !why.startsWith(`${container?.name}:`))
        return { name: 'TASK_KILLED', atMs, message: `Another task of the group has failed: ${why}` }
      return failedStatus(subject, pod, atMs)
    case 'stopped':
      if (row.stopped)
        return { name: 'TASK_KILLED', atMs, message: 'Command terminated with signal Terminated' }
      return {
        name: lostAs(document, 'TASK_GONE'),
        atMs,
        message: why ?? 'the pod was stopped',
        reason: 'REASON_CONTAINER_PREEMPTED',
        source: 'SOURCE_AGENT',
      }
    default:
      return {
        name: lostAs(document, hasRun(pod, container) ? 'TASK_GONE' : 'TASK_DROPPED'),
        atMs,
        message: why ?? 'the node is lost',
        reason: 'REASON_AGENT_REMOVED',
        source: 'SOURCE_MASTER',
      }
  }
}

const failedStatus = ({ row, container }: Subject, pod: Pod, atMs: number): Status => {
  const common = { name: 'TASK_FAILED', atMs }
  const why = pod.reason ?? ''
  // Check the deadline first: on a busy machine it may expire before the container starts.
  const { activeDeadlineMs } = row.spec.pod
  if (activeDeadlineMs !== undefined && pod.stateChangedAtMs - pod.createdAtMs >= activeDeadlineMs)
    return {
      ...common,
      message: `Max completion time exceeded: ${why}`,
      reason: 'REASON_MAX_COMPLETION_TIME_REACHED',
    }
  if (!hasRun(pod, container))
    return {
      ...common,
      message: `Failed to launch container: ${why}`,
      reason: 'REASON_CONTAINER_LAUNCH_FAILED',
      source: 'SOURCE_AGENT',
    }
  if (container?.outOfMemory)
    return {
      ...common,
      message: `Memory limit exceeded: ${why}`,
      reason: 'REASON_CONTAINER_LIMITATION_MEMORY',
      source: 'SOURCE_AGENT',
    }
  const code = container?.exitCode
  if (code != null || why === '') return { ...common, message: exitMessage(code) }
  // There is no exit code, so the task was killed, typically by its health check.
  return { ...common, message: why, ...(pod.health === 'unhealthy' ? { healthy: false } : {}) }
}

const statusWithoutPod = ({ row, document, nowMs }: Subject): Status | null => {
  const changedAtMs = row.modifiedAtMs ?? nowMs
  if (row.stopped)
    return {
      name: 'TASK_KILLED',
      atMs: changedAtMs,
      message: 'Killed before delivery to the agent',
      reason: 'REASON_TASK_KILLED_DURING_LAUNCH',
      source: 'SOURCE_MASTER',
    }
  const [waiting] = row.pending
  if (waiting === undefined || nowMs - waiting.sinceMs < PLACE_TIMEOUT_MS) return null
  return {
    name: lostAs(document, 'TASK_DROPPED'),
    atMs: waiting.sinceMs + PLACE_TIMEOUT_MS,
    message: waiting.reason,
    reason: 'REASON_INVALID_OFFERS',
    source: 'SOURCE_MASTER',
  }
}
