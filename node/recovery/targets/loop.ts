/**
 * The control loop of disaster recovery. The leader backs up the cluster's state and distributes the recovery key, and
 * each node restores the volumes of the destroyed node whose name it has. Tasks are derived from the replicated state,
 * so a new leader or a restarted daemon continues them.
 */
import { backoffMs } from '../../../scheduler/index.ts'
import { pause } from '../../async/stream.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import { listLossTasks } from './lost-backups.ts'
import type { RecoveryParts, Task } from './parts.ts'
import { listRepositoryTasks } from './repository-tasks.ts'
import { listStateTasks } from './state-backups.ts'
import { listVolumeTasks } from './volume-restores.ts'

const CHECK_MS = 2_000
const RETRY_MS_MIN = 10_000
const RETRY_MS_MAX = 600_000

export const runRecoveryLoop = async (parts: RecoveryParts): Promise<void> => {
  const { consensus, clock, log, stopped } = parts
  const busyLanes = new Set<string>()
  const retries = new Map<string, { readonly count: number; readonly dueMs: number }>()

  const run = async ({ key, lane, run: work }: Task): Promise<void> => {
    busyLanes.add(lane)
    try {
      await work()
    } catch (thrown) {
      const count = retries.get(key)?.count ?? 0
      const dueMs = clock.monotonicMs() + backoffMs(RETRY_MS_MIN, RETRY_MS_MAX, count)
      retries.set(key, { count: count + 1, dueMs })
      if (!stopped.aborted) log.warn('a backup task has failed', { task: lane, error: messageOf(thrown) })
    }
    busyLanes.delete(lane)
  }

  while (!stopped.aborted) {
    const { role, hasQuorum } = consensus.status()
    const leaderTasks = role === 'leader' ? [...listStateTasks(parts), ...listRepositoryTasks(parts)] : []
    const tasks = hasQuorum ? [...leaderTasks, ...listVolumeTasks(parts), ...listLossTasks(parts)] : []
    const keys = new Set(tasks.map(({ key }) => key))
    for (const key of retries.keys()) if (!keys.has(key)) retries.delete(key)
    for (const task of tasks)
      if (!busyLanes.has(task.lane) && (retries.get(task.key)?.dueMs ?? 0) <= clock.monotonicMs())
        void run(task)
    await pause(clock, CHECK_MS, stopped)
  }
}
