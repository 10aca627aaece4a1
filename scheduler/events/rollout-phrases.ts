/**
 * Events about the progress of a rolling update. Its start has none, because the workload's `changed` event covers it.
 */

import type { Workload } from '../model/workload.ts'
import type { RolloutAction } from '../model/workload-parts/rollout.ts'
import { isOverdue } from '../rules/workloads/rollout.ts'
import type { ClusterEvent, Command } from '../state/commands.ts'

type Phrase = Pick<ClusterEvent, 'verb' | 'text'>

const VERBS: Readonly<Record<RolloutAction, string>> = {
  pause: 'paused',
  resume: 'resumed',
  abort: 'aborted',
  promote: 'promoted',
}

/** Returns null if the log entry did not change the state of an update. */
export const rolloutEvent = (before: Workload, after: Workload, command: Command): Phrase | null => {
  const { rollout } = after
  if (rollout === before.rollout && after.isPaused === before.isPaused) return null
  if (command.type === 'workload/Rollout')
    return { verb: VERBS[command.action], text: command.action === 'abort' ? formatRollback(after) : '' }
  if (command.type !== 'plan/Apply' || rollout === undefined) return null
  const { undoes, state, generation, readyCount, reason = '' } = rollout
  if (generation !== before.rollout?.generation && undoes)
    return { verb: 'reverted', text: `${formatRollback(after)}: ${undoes.reason}` }
  if (state === before.rollout?.state) return null
  switch (state) {
    case 'running':
      return null
    case 'waiting':
      if (isOverdue(after))
        return { verb: 'waiting', text: 'no new pod was ready in time: the update resumes when one is' }
      return {
        verb: 'waiting',
        text: `${formatPods(readyCount)} available: the update waits until it is promoted`,
      }
    case 'done':
      return { verb: 'updated', text: `all pods have the version of generation ${generation}` }
    case 'failed':
      return { verb: 'failed', text: `the update to generation ${generation} has failed: ${reason}` }
  }
}

const formatRollback = ({ rollout }: Workload): string =>
  rollout?.undoes
    ? `generation ${rollout.generation} rolls back to the version before generation ${rollout.undoes.generation}`
    : 'its pods are left unchanged'

const formatPods = (count: number): string => (count === 1 ? '1 new pod is' : `${count} new pods are`)
