/**
 * Expects a load that keeps growing to go on. Machines take a while to start, so they are asked for by the load that there will be then. Only
 * where the cluster may ask for machines.
 */
import type { MachineRequest, Machines } from '../model/machines.ts'

const SEEN_MS = 20_000
/** In a row, each higher than the one before. */
const SEEN_MIN = 3
/** Less is noise. */
const GROWTH_MIN = 1.2
/** A short peak must not fill the cluster with machines. */
const MORE_MAX = 3

const START_MS = 30_000
const START_MS_MAX = 120_000
/** Until a new pod serves, and the next measurement. */
const POD_MS = 10_000

/** How long it takes until more pods serve on a new machine, by the last one that came. Null: there are none to come. */
export const machineAheadMs = (machines: Machines | undefined): number | null => {
  if (machines === undefined) return null
  const last = machines.requests.findLast(hasCome)
  const startMs = last === undefined ? START_MS : Math.max(0, last.endedAtMs! - last.atMs)
  return Math.min(START_MS_MAX, startMs) + POD_MS
}

const hasCome = ({ action, endedAtMs, problem }: MachineRequest): boolean =>
  action === 'add' && endedAtMs !== undefined && problem === undefined

type Seen = { readonly load: number; readonly atMs: number }

/** Of one workload. */
export class Growth {
  #seen: readonly Seen[] = []

  /** The load after `aheadMs`. It is the present one unless the load grows. */
  expected(load: number, { nowMs, aheadMs }: { readonly nowMs: number; readonly aheadMs: number }): number {
    const last = this.#seen.at(-1)
    const kept = last !== undefined && load > last.load ? this.#seen : []
    this.#seen = [...kept.filter(({ atMs }) => nowMs - atMs <= SEEN_MS), { load, atMs: nowMs }]
    const [first] = this.#seen
    if (this.#seen.length < SEEN_MIN || load < GROWTH_MIN * first!.load) return load
    const perMs = (load - first!.load) / (nowMs - first!.atMs)
    return Math.min(MORE_MAX * load, load + perMs * aheadMs)
  }
}
