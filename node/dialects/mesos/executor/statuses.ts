/**
 * The statuses of tasks in custom executors. When an executor exits or its node is lost, adds the terminal status that
 * the executor could not send. Pure.
 */
import { createHash } from 'node:crypto'
import { isEnded, type Pod, type State } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import {
  type ExecutorRow,
  executorNamed,
  type Found,
  idOf,
  podOfExecutor,
  type TaskRow,
} from '../model/executors.ts'
import { hasCapability } from '../model/frameworks.ts'
import { isTerminalStatus, type Task } from '../model/task.ts'

export const isTerminal = ({ statuses }: Pick<Task, 'statuses'>): boolean => statuses.some(isTerminalStatus)

const terminalStatus = ({ row }: Found<TaskRow>, pod: Pod, executor: Found<ExecutorRow>): JsonMap => {
  const isLost = pod.state === 'lost'
  const lost = hasCapability(executor.row.framework, 'PARTITION_AWARE') ? 'TASK_GONE' : 'TASK_LOST'
  const id = idOf(row.info, 'task_id')
  return {
    task_id: { value: id },
    state: isLost ? lost : 'TASK_FAILED',
    source: isLost ? 'SOURCE_MASTER' : 'SOURCE_AGENT',
    reason: isLost ? 'REASON_AGENT_REMOVED' : 'REASON_EXECUTOR_TERMINATED',
    message: pod.reason ?? (isLost ? 'the node of the executor is lost' : 'the executor has ended'),
    agent_id: { value: executor.row.agentId },
    executor_id: { value: idOf(executor.row.info, 'executor_id') },
    timestamp: pod.stateChangedAtMs / 1_000,
    // The UUID is deterministic, so every node computes the same one.
    uuid: createHash('sha256').update(`${pod.id} ${id}`).digest().subarray(0, 16).toString('base64'),
  }
}

export const statusesOf = (state: State, found: Found<TaskRow>): readonly JsonMap[] => {
  const { statuses, executor: name } = found.row
  if (isTerminal({ statuses })) return statuses
  const executor = executorNamed(state, name)
  const pod = podOfExecutor(state, name)
  return executor === null || pod === null || !isEnded(pod.state)
    ? statuses
    : [...statuses, terminalStatus(found, pod, executor)]
}

export const viewTask = (state: State, framework: string, found: Found<TaskRow>): Task => ({
  framework,
  id: idOf(found.row.info, 'task_id'),
  info: found.row.info,
  statuses: statusesOf(state, found),
  acknowledgedCount: found.row.acknowledgedCount,
})
