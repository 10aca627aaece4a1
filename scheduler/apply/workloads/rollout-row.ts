/** What a client's change of a workload does to its update: it begins another one, ends it, or leaves it as it is. */
import { isOwner } from '../../model/lifecycle.ts'
import type { Pod } from '../../model/pod.ts'
import { isTemplate } from '../../model/slots.ts'
import type { Workload } from '../../model/workload.ts'
import type { Rollout } from '../../model/workload-parts/rollout.ts'
import { isOutdated } from '../../rules/pods/replacement.ts'
import { isOver } from '../../rules/workloads/rollout.ts'
import { podsOfWorkload, type Tables } from '../../state/tables.ts'
import { isOldEntry } from '../protocol.ts'
import type { ApplyContext } from '../step.ts'

/** What is special about a new update. */
export type Cause = Pick<Rollout, 'isPromoted' | 'isRestart' | 'isProven' | 'undoes'>

/** `next`: the row after the change, still with the update from before. */
export const withRollout = (
  tables: Tables,
  before: Workload,
  next: Workload,
  { atMs }: ApplyContext,
  cause: Cause,
): Workload => {
  if (isOldEntry(tables)) return next
  const { rollout, ...row } = next
  const { spec, generation } = row
  const begun = { state: 'running', startedAtMs: atMs, readyCount: 0, progressedAtMs: atMs } as const
  if (generation !== before.generation) {
    if (spec.kind === 'batch' || row.stopped || isTemplate(spec)) return row
    // Without pods to replace, the new ones are a first start.
    if (cause.undoes === undefined && ownPods(tables, before).length === 0) return row
    return { ...row, rollout: { generation, from: before.generation, ...begun, ...cause } }
  }
  if (rollout === undefined || (before.stopped && !row.stopped)) return row
  if (row.stopped && !isOver(rollout)) {
    const reason = 'the workload was stopped before the update was over'
    return { ...row, rollout: { ...rollout, state: 'failed', endedAtMs: atMs, reason } }
  }
  // A smaller partition lets the update reach more pods.
  const isWider = (spec.update.partition ?? 0) < (before.spec.update.partition ?? 0)
  if (!isWider || rollout.state !== 'done' || !ownPods(tables, before).some(pod => isOutdated(pod, row)))
    return next
  const { endedAtMs: _, ...reopened } = rollout
  return { ...row, rollout: { ...reopened, ...begun } }
}

/** Pods of an earlier workload with this name may still be stopping. */
const ownPods = (tables: Tables, { spec, createdIndex }: Workload): readonly Pod[] =>
  podsOfWorkload(tables, spec.name).filter(pod => isOwner(pod) && pod.createdIndex > createdIndex)
