/** The events of an update after its beginning, which is the event of the change itself. */

import type { Workload } from '../model/workload.ts'
import type { RolloutAction } from '../model/workload-parts/rollout.ts'
import { isOverdue } from '../rules/workloads/rollout.ts'
import type { ClusterEvent, Command } from '../state/commands.ts'

type Told = Pick<ClusterEvent, 'verb' | 'text'>

const VERBS: Readonly<Record<RolloutAction, string>> = {
  pause: 'paused',
  resume: 'resumed',
  abort: 'aborted',
  promote: 'promoted',
}

/** Null: the entry is about something else. */
export const rolloutEvent = (before: Workload, after: Workload, command: Command): Told | null => {
  const { rollout } = after
  if (rollout === before.rollout && after.isPaused === before.isPaused) return null
  if (command.type === 'workload/Rollout')
    return { verb: VERBS[command.action], text: command.action === 'abort' ? whereTo(after) : '' }
  if (command.type !== 'plan/Apply' || rollout === undefined) return null
  const { undoes, state, generation, readyCount, reason = '' } = rollout
  if (generation !== before.rollout?.generation && undoes)
    return { verb: 'reverted', text: `${whereTo(after)}: ${undoes.reason}` }
  if (state === before.rollout?.state) return null
  switch (state) {
    case 'running':
      return null
    case 'waiting':
      if (isOverdue(after))
        return { verb: 'waiting', text: 'no new pod was ready in time: the update goes on when one is' }
      return { verb: 'waiting', text: `${podsOf(readyCount)} up: the update waits until it is promoted` }
    case 'done':
      return { verb: 'updated', text: `all pods have the version of generation ${generation}` }
    case 'failed':
      return { verb: 'failed', text: `the update to generation ${generation} has failed: ${reason}` }
  }
}

const whereTo = ({ rollout }: Workload): string =>
  rollout?.undoes
    ? `generation ${rollout.generation} goes back to the version before generation ${rollout.undoes.generation}`
    : 'its pods stay as they are'

const podsOf = (count: number): string =>
  count === 1 ? '1 new pod has stayed' : `${count} new pods have stayed`
