/**
 * Decides how a client's change affects a workload's rollout: the change starts a new rollout, terminates the current
 * one, or leaves it alone.
 */
import { isOwner } from '../../model/lifecycle.ts'
import type { Pod } from '../../model/pod.ts'
import { isTemplate } from '../../model/slots.ts'
import type { Workload } from '../../model/workload.ts'
import type { Rollout } from '../../model/workload-parts/rollout.ts'
import { without } from '../../primitives/without.ts'
import { isOutdated } from '../../rules/pods/replacement.ts'
import { isOver } from '../../rules/workloads/rollout.ts'
import { podsOfWorkload, type Tables } from '../../state/tables.ts'
import { isOldEntry } from '../protocol.ts'
import type { ApplyContext } from '../step.ts'

/** The flags that describe why a new rollout starts. */
export type Cause = Pick<Rollout, 'isPromoted' | 'isRestart' | 'isProven' | 'undoes'>

/** `next` is the row after the change. It still has the previous rollout. */
export const withRollout = (
  tables: Tables,
  before: Workload,
  next: Workload,
  { atMs }: ApplyContext,
  cause: Cause,
): Workload => {
  if (isOldEntry(tables)) return next
  const { rollout } = next
  const row = without(next, ['rollout'])
  const { spec, generation } = row
  const begun = { state: 'running', startedAtMs: atMs, readyCount: 0, progressedAtMs: atMs } as const
  if (generation !== before.generation) {
    if (spec.kind === 'batch' || row.stopped || isTemplate(spec)) return row
    // With no pods to replace, this is an initial start instead of a rollout.
    if (cause.undoes === undefined && ownPods(tables, before).length === 0) return row
    return { ...row, rollout: { generation, from: before.generation, ...begun, ...cause } }
  }
  if (rollout === undefined || (before.stopped && !row.stopped)) return row
  if (row.stopped && !isOver(rollout)) {
    const reason = 'the workload was stopped before the update was over'
    return { ...row, rollout: { ...rollout, state: 'failed', endedAtMs: atMs, reason } }
  }
  // Lowering the partition reopens a completed rollout, because more pods must now be updated.
  const isWider = (spec.update.partition ?? 0) < (before.spec.update.partition ?? 0)
  if (!isWider || rollout.state !== 'done' || !ownPods(tables, before).some(pod => isOutdated(pod, row)))
    return next
  const { endedAtMs: _, ...reopened } = rollout
  return { ...row, rollout: { ...reopened, ...begun } }
}

/**
 * Returns the workload's live pods, without those of a deleted workload that had the same name, which may still be
 * stopping.
 */
const ownPods = (tables: Tables, { spec, createdIndex }: Workload): readonly Pod[] =>
  podsOfWorkload(tables, spec.name).filter(pod => isOwner(pod) && pod.createdIndex > createdIndex)
