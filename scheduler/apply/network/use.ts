/** When a workload was last used. One that sleeps when nobody uses it wakes with the next use. */
import type { Workload, WorkloadSpec } from '../../model/workload.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { type ApplyContext, refuse } from '../step.ts'

type Use = Extract<Command, { type: 'workload/Use' }>

/** Leaves `modifiedIndex` as it is, because no client has changed the workload. */
export const useWorkload = (tables: Tables, { name, atMs }: Use): Refusal | null => {
  const workload = tables.workloads.get(name)
  if (!workload) return refuse('E_NOT_FOUND', `there is no workload ${name}`, { workload: name })
  const { sleepAfterMs } = workload.spec
  if (sleepAfterMs === undefined) return null
  const { isAsleep: _, usedAtMs = 0, ...awake } = workload
  // A time far ahead comes from a wrong clock.
  const isLater = usedAtMs > atMs && usedAtMs <= atMs + sleepAfterMs
  tables.workloads.set(name, { ...awake, usedAtMs: isLater ? usedAtMs : atMs })
  return null
}

/** For a row that a client writes. */
export const usedNow = (
  { sleepAfterMs }: WorkloadSpec,
  { atMs }: ApplyContext,
): Pick<Workload, 'usedAtMs'> => (sleepAfterMs === undefined ? {} : { usedAtMs: atMs })
