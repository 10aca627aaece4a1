/** The version history of a workload: when each version ran, what changed, and its outcome. */
import { isOverdue, type Rollout, type Version, type Workload } from '../../../../scheduler/index.ts'
import { isoTime } from '../../../api/operations/view-input.ts'
import type { HistoryView, VersionState } from '../schema/updates.ts'
import { summarizeDiff } from './diff-summary.ts'

type Outcome = { readonly state: VersionState; readonly reason: string | null }

/**
 * Lists the versions, newest first. `nameOf` returns the name of a version's author, or null if the caller may not see
 * it.
 */
export const historyView = (
  workload: Workload,
  nameOf: (who: string) => string | null,
): readonly HistoryView[] => {
  const { spec, versions = [], generation, rollout, origin, resumed } = workload
  const current = { generation, spec, rollout, origin, resumed }
  const all = [...versions, current]
  const startOf = (at: number): number | null =>
    all[at]?.origin?.atMs ??
    versions[at - 1]?.endedAtMs ??
    (all[at]?.generation === 1 ? (workload.createdAtMs ?? null) : null)
  return all
    .map((version, at): HistoryView => {
      const startedAtMs = startOf(at)
      const endedAtMs = versions[at]?.endedAtMs
      const before = findPrevious(at, all)
      return {
        workload: spec.name,
        version: version.generation,
        ...(versions[at] === undefined ? currentOutcome(workload) : pastOutcome(versions[at], all)),
        since: startedAtMs === null ? null : isoTime(startedAtMs),
        until: endedAtMs === undefined ? null : isoTime(endedAtMs),
        changes: changesOf(version, before),
        by: version.origin?.by === undefined ? null : nameOf(version.origin.by),
        spec: version.spec,
      }
    })
    .reverse()
}

type Known = Pick<Version, 'generation' | 'spec'> & {
  readonly rollout?: Rollout | undefined
  readonly resumed?: readonly number[] | undefined
}

/**
 * Finds the version that ran before the one at index `at`. A version that a rollback restored appears only at its new
 * position.
 */
const findPrevious = (at: number, all: readonly Known[]): Known | undefined => {
  const { generation, rollout } = all[at]!
  if (rollout === undefined) return all[at - 1]
  return (
    all.find(other => other.generation === rollout.from || other.resumed?.includes(rollout.from)) ??
    all.find(later => later.rollout?.undoes?.generation === generation)
  )
}

const changesOf = ({ spec, rollout }: Known, before: Known | undefined): readonly string[] | null => {
  if (rollout?.undoes) return [`rollback from version ${rollout.undoes.generation}`]
  return before === undefined ? null : summarizeDiff(before.spec, spec)
}

const currentOutcome = (workload: Workload): Outcome => {
  const { spec, rollout, stopped, isPaused, batch } = workload
  const reason = rollout?.reason ?? null
  if (stopped) return { state: 'stopped', reason: null }
  if (spec.schedule || spec.parameters) return { state: 'in use', reason: null }
  if (batch?.end) return { state: batch.end.as, reason: batch.end.reason ?? null }
  if (rollout?.state === 'failed') return { state: 'failed', reason }
  if (rollout?.state === 'waiting' && !isOverdue(workload)) return { state: 'waiting', reason }
  if (rollout?.state === 'running' || rollout?.state === 'waiting')
    return { state: isPaused ? 'paused' : 'updating', reason }
  return { state: 'running', reason: null }
}

const pastOutcome = (
  { generation, rollout, hasFailed }: Version,
  all: readonly { readonly rollout?: Rollout | undefined }[],
): Outcome => {
  const undone = all.find(later => later.rollout?.undoes?.generation === generation)?.rollout?.undoes
  if (undone) return { state: 'rolled back', reason: undone.reason }
  if (rollout?.state === 'failed') return { state: 'failed', reason: rollout.reason ?? null }
  if (hasFailed) return { state: 'failed', reason: 'its pods did not become available' }
  return { state: 'replaced', reason: null }
}
