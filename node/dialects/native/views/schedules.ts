/** Views of job templates (workloads with a schedule or parameters) and their runs. */
import { isSuspended, nextRunMs, type Run, type State, type Workload } from '../../../../scheduler/index.ts'
import { isoTime } from '../../../api/operations/view-input.ts'
import { loadCalendar, nextTime } from '../../../schedules/calendar.ts'
import type { TemplateView } from '../schema/api.ts'
import type { RunView } from '../schema/schedules.ts'

const YIELD_EVERY = 10

/**
 * Precomputes the next run times for the views. An uncached one takes half a millisecond, so the loop regularly yields
 * to the event loop.
 */
export const prepareTimes = async ({ workloads }: Pick<State, 'workloads'>): Promise<void> => {
  const timed = [...workloads.values()].filter(({ runs }) => runs?.decidedMs !== undefined)
  await loadCalendar(timed.map(({ spec }) => spec.schedule))
  for (const [number, workload] of timed.entries()) {
    nextRunMs(workload, nextTime)
    if (number % YIELD_EVERY === YIELD_EVERY - 1) await new Promise(resolve => setImmediate(resolve))
  }
}

const isoOrNull = (atMs: number | null | undefined): string | null => (atMs == null ? null : isoTime(atMs))

/** Returns null if the workload is not a job template. */
export const templateView = (workload: Workload): TemplateView | null => {
  const { spec, runs } = workload
  if (spec.schedule === undefined && spec.parameters === undefined) return null
  const last = runs?.recent.findLast(run => run.workload !== undefined)
  const timedState = isSuspended(workload) ? 'suspended' : 'scheduled'
  return {
    state: spec.schedule === undefined ? 'manual' : timedState,
    nextRunAt: isoOrNull(nextRunMs(workload, nextTime)),
    lastRun: last ? { name: last.workload!, state: last.state } : null,
  }
}

export const runsView = ({ runs }: Workload): readonly RunView[] =>
  (runs?.recent ?? []).map(runView).reverse()

const runView = (run: Run): RunView => ({
  name: run.workload ?? null,
  state: run.state,
  dueAt: isoOrNull(run.dueAtMs),
  at: isoTime(run.atMs),
  endedAt: isoOrNull(run.endedAtMs),
  reason: run.reason ?? null,
  times: run.times ?? 1,
  parameters: run.parameters ?? null,
})
