/** Scale to zero: records when a workload last had connections, and wakes it if it is asleep. */
import type { Workload, WorkloadSpec } from '../../model/workload.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { type ApplyContext, refuse } from '../step.ts'

type Use = Extract<Command, { type: 'workload/Use' }>

/** `modifiedIndex` is unchanged, because no client has changed the workload. */
export const useWorkload = (tables: Tables, { name, atMs }: Use): Refusal | null => {
  const workload = tables.workloads.get(name)
  if (!workload) return refuse('E_NOT_FOUND', `there is no workload ${name}`, { workload: name })
  const { sleepAfterMs } = workload.spec
  if (sleepAfterMs === undefined) return null
  const { isAsleep: _, usedAtMs = 0, ...awake } = workload
  // Keeps a later stored time, unless it is so far in the future that it must come from a wrong clock.
  const isLater = usedAtMs > atMs && usedAtMs <= atMs + sleepAfterMs
  tables.workloads.set(name, { ...awake, usedAtMs: isLater ? usedAtMs : atMs })
  return null
}

/** Resets the idle timer, for a row that a client writes. */
export const usedNow = (
  { sleepAfterMs }: WorkloadSpec,
  { atMs }: ApplyContext,
): Pick<Workload, 'usedAtMs'> => (sleepAfterMs === undefined ? {} : { usedAtMs: atMs })
