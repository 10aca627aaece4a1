/** The versions of a workload: what ran when, what changed, and how it went. */
import { isOverdue, type Rollout, type Version, type Workload } from '../../../../scheduler/index.ts'
import { isoTime } from '../../../api/operations/view-input.ts'
import { changeWords } from './change-words.ts'
import type { HistoryView, VersionState } from './schema.ts'

type Outcome = { readonly state: VersionState; readonly reason: string | null }

/** Newest first. `nameOf`: of who sent a version; null when the caller may not know. */
export const historyView = (
  workload: Workload,
  nameOf: (who: string) => string | null,
): readonly HistoryView[] => {
  const { spec, versions = [], generation, rollout, origin, resumed } = workload
  const present = { generation, spec, rollout, origin, resumed }
  const all = [...versions, present]
  const startOf = (at: number): number | null =>
    all[at]?.origin?.atMs ??
    versions[at - 1]?.endedAtMs ??
    (all[at]?.generation === 1 ? (workload.createdAtMs ?? null) : null)
  return all
    .map((version, at): HistoryView => {
      const startedAtMs = startOf(at)
      const endedAtMs = versions[at]?.endedAtMs
      const before = beforeOf(at, all)
      return {
        workload: spec.name,
        version: version.generation,
        ...(versions[at] === undefined ? presentOutcome(workload) : pastOutcome(versions[at], all)),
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

/** What ran before. A version that came back is kept only in its new place. */
const beforeOf = (at: number, all: readonly Known[]): Known | undefined => {
  const { generation, rollout } = all[at]!
  if (rollout === undefined) return all[at - 1]
  return (
    all.find(other => other.generation === rollout.from || other.resumed?.includes(rollout.from)) ??
    all.find(later => later.rollout?.undoes?.generation === generation)
  )
}

const changesOf = ({ spec, rollout }: Known, before: Known | undefined): readonly string[] | null => {
  if (rollout?.undoes) return [`back from version ${rollout.undoes.generation}`]
  return before === undefined ? null : changeWords(before.spec, spec)
}

const presentOutcome = (workload: Workload): Outcome => {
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
  if (hasFailed) return { state: 'failed', reason: 'its pods did not stay up' }
  return { state: 'replaced', reason: null }
}
