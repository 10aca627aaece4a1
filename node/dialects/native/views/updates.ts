/** The status of a workload's latest rolling update, and what it is waiting for. */
import {
  isEnded,
  isOverdue,
  isReady,
  type Pod,
  type Rollout,
  slotKey,
  type Workload,
} from '../../../../scheduler/index.ts'
import { isoTime } from '../../../api/operations/view-input.ts'
import type { UpdateView } from '../schema/updates.ts'

/** Values that the workload's view has already computed. */
type Progress = {
  readonly wanted: number
  /** The live pods of the update's target version. */
  readonly updated: readonly Pod[]
  /** Whether one of the updated pods is still in its `minReady` period. */
  readonly isWatched: boolean
  /** The message about work that must finish before the update. Null if there is none. */
  readonly held: string | null
}

/** Returns null if the workload was never updated. */
export const updateView = (workload: Workload, progress: Progress): UpdateView | null => {
  const { rollout, spec } = workload
  if (rollout === undefined) return null
  const state = stateOf(workload, rollout)
  const { partition = 0 } = spec.update
  return {
    state,
    version: rollout.generation,
    from: rollout.from,
    undone: rollout.undoes?.generation ?? null,
    since: isoTime(rollout.startedAtMs),
    ready: rollout.readyCount,
    total: spec.kind === 'global' ? progress.wanted : Math.max(0, progress.wanted - partition),
    reason: rollout.reason ?? rollout.undoes?.reason ?? null,
    waitsFor: waitsFor(workload, state, progress),
  }
}

const stateOf = (workload: Workload, { state, undoes }: Rollout): UpdateView['state'] => {
  const { isPaused } = workload
  if (state === 'failed' || (state === 'waiting' && !isOverdue(workload))) return state
  if (state === 'done') return undoes ? 'rolled back' : 'done'
  if (isPaused) return 'paused'
  return undoes ? 'rolling back' : 'updating'
}

const waitsFor = (
  { spec, pending }: Workload,
  state: UpdateView['state'],
  { updated, isWatched, held }: Progress,
): string | null => {
  if (state === 'paused') return 'a client to resume it'
  if (state === 'waiting') return 'a client to promote it'
  if (state !== 'updating' && state !== 'rolling back') return null
  if (held !== null) return held.replace(/^it waits for /, '')
  const [unplaced] = pending
  if (unplaced) return `a node for ${slotKey(spec.name, unplaced.slot)}: ${unplaced.reason}`
  const unready = updated.find(pod => !isEnded(pod.state) && !isReady(pod))
  if (unready)
    return `${slotKey(spec.name, unready.slot)} to be ready${unready.reason ? `: ${unready.reason}` : ''}`
  return isWatched ? 'its newest pods to become available' : null
}

/** Describes the update for `tutti explain`. */
export const updateSentences = (name: string, view: UpdateView | null): readonly string[] => {
  if (view === null) return []
  const { state, version, undone, ready, total, reason, waitsFor: awaited } = view
  const count = `${ready} of ${total} new pods are available`
  const why = reason === null ? '' : `: ${reason}`
  const next = awaited === null ? '' : `, and it waits for ${awaited}`
  switch (state) {
    case 'done':
      return []
    case 'updating':
      return [`It is being updated to version ${version}: ${count}${next}.`]
    case 'paused':
      return [
        `Its update to version ${version} is paused: ${count}.`,
        `tutti resume ${name} continues it, tutti abort ${name} rolls it back.`,
      ]
    case 'waiting':
      return [
        `Its update to version ${version} waits to be promoted: ${count}.`,
        `tutti promote ${name} continues it, tutti abort ${name} rolls it back.`,
      ]
    case 'failed':
      return [
        `Its update to version ${version} has failed${why}.`,
        `Its pods stay as they are. tutti rollback ${name} rolls it back, and a change of the workload starts a new update.`,
      ]
    case 'rolling back':
      return [`It is rolling back from version ${undone}${why}. So far, ${count}${next}.`]
    case 'rolled back':
      return [
        `It was rolled back from version ${undone}${why}.`,
        `tutti diff ${name}@${undone} shows what that version had.`,
      ]
  }
}
