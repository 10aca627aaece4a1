/**
 * Predictive scaling: extrapolates a steadily rising load linearly. Machines take time to start, so they are requested
 * for the load that is expected when they are ready. Used only while cluster autoscaling is enabled.
 */
import type { MachineRequest, Machines } from '../model/machines.ts'

const WINDOW_MS = 20_000
/** A trend requires this many consecutive samples within the window, each higher than the previous one. */
const SAMPLES_MIN = 3
/** The load must have grown by this factor within the window. Smaller growth is noise. */
const GROWTH_MIN = 1.2
/**
 * Caps the forecast at this multiple of the current load, so that a short spike cannot fill the cluster with machines.
 */
const FACTOR_MAX = 3

const START_MS = 30_000
const START_MS_MAX = 120_000
/** The time for a new pod to become ready, plus the wait for the next measurement. */
const POD_MS = 10_000

/**
 * Estimates the time until pods serve on a new machine, from the last successful scale-up. Null if cluster autoscaling
 * is disabled.
 */
export const machineAheadMs = (machines: Machines | undefined): number | null => {
  if (machines === undefined) return null
  const last = machines.requests.findLast(hasJoined)
  const startMs = last === undefined ? START_MS : Math.max(0, last.endedAtMs! - last.atMs)
  return Math.min(START_MS_MAX, startMs) + POD_MS
}

const hasJoined = ({ action, endedAtMs, problem }: MachineRequest): boolean =>
  action === 'add' && endedAtMs !== undefined && problem === undefined

type Sample = { readonly load: number; readonly atMs: number }

/** Tracks the load trend of one workload. */
export class Growth {
  #seen: readonly Sample[] = []

  /**
   * Records a sample, and forecasts the load `aheadMs` from now. Returns the current load unless the load is rising.
   */
  expected(load: number, { nowMs, aheadMs }: { readonly nowMs: number; readonly aheadMs: number }): number {
    const last = this.#seen.at(-1)
    const rising = last !== undefined && load > last.load ? this.#seen : []
    this.#seen = [...rising.filter(({ atMs }) => nowMs - atMs <= WINDOW_MS), { load, atMs: nowMs }]
    const [first] = this.#seen
    if (this.#seen.length < SAMPLES_MIN || load < GROWTH_MIN * first!.load) return load
    const perMs = (load - first!.load) / (nowMs - first!.atMs)
    return Math.min(FACTOR_MAX * load, load + perMs * aheadMs)
  }
}
