/** Starts the runs of a job template. Each run is a batch workload that the template owns. */

import { isTemplate } from '../../model/slots.ts'
import type { Workload, WorkloadSpec } from '../../model/workload.ts'
import type { DueRun, Runs } from '../../model/workload-parts/schedule.ts'
import { specOfRun, validateParameters } from '../../rules/schedule/parameters.ts'
import { runningOf } from '../../rules/schedule/running.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { validateSpec } from '../../validate/spec.ts'
import { type ApplyContext, refuse, refuseInvalid } from '../step.ts'
import { deleteWorkload } from './remove.ts'
import { addRun, endRun } from './run-results.ts'
import { NO_RUNS } from './schedule-start.ts'
import { createWorkload } from './workloads.ts'

type RunNow = Extract<Command, { type: 'workload/Run' }>

/** The maximum number of active runs of one template. It is checked when a client triggers a run. */
const RUNNING_MAX = 1_000
/**
 * Longer parameters are omitted from the run history. They exist only as environment variables in the run's workload.
 */
const PARAMETERS_KEPT_LENGTH_MAX = 1_000

export const runWorkload = (
  tables: Tables,
  { name, parameters = {} }: RunNow,
  step: ApplyContext,
): Refusal | null => {
  const workload = tables.workloads.get(name)
  const facts = { workload: name }
  if (!workload) return refuse('E_NOT_FOUND', `there is no workload ${name}`, facts)
  if (!isTemplate(workload.spec))
    return refuse('E_INVALID', `${name} has neither a schedule nor parameters, so it has no runs`, facts)
  const problem = validateParameters(workload.spec, parameters)
  if (problem) return refuse('E_INVALID', problem, facts)
  const runningCount = runningOf(workload.runs ?? NO_RUNS).length
  if (runningCount >= RUNNING_MAX)
    return refuse('E_CONFLICT', `${runningCount} runs of ${name} are not over`, facts)
  return startRun(tables, workload, { parameters }, step)
}

/**
 * Applies the leader's decision about a due run. `modifiedIndex` is unchanged, because no client has changed the
 * workload.
 */
export const takeRun = (tables: Tables, name: string, run: DueRun, step: ApplyContext): void => {
  const workload = tables.workloads.get(name)
  const runs = workload?.runs
  if (workload === undefined || runs === undefined) return
  const { dueAtMs, as, reason } = run
  switch (as) {
    case 'resumed':
      return putRuns(tables, workload, {
        ...runs,
        decidedMs: dueAtMs,
        ...(runs.startedMs === undefined ? {} : { startedMs: Math.min(runs.startedMs, dueAtMs) }),
      })
    case 'replaced':
      return replaceRunning(tables, workload, runs, step)
    case 'missed':
    case 'skipped': {
      const at = { dueAtMs, atMs: step.atMs }
      const detail = reason === undefined ? {} : { reason }
      return putRuns(
        tables,
        workload,
        addRun(decided(workload, runs, run, step), { ...at, ...detail, state: as }),
      )
    }
    case 'started': {
      const next = { ...workload, runs: decided(workload, runs, run, step) }
      const isTimed = next.runs.decidedMs !== undefined
      const refusal = startRun(tables, next, isTimed ? { dueAtMs } : {}, step)
      if (refusal === null) return
      const failed = { state: 'failed', dueAtMs, atMs: step.atMs, reason: refusal.message } as const
      return putRuns(tables, workload, { ...addRun(next.runs, failed), failed: runs.failed + 1 })
    }
  }
}

/** Returns why the decision is stale, or null if it is still valid. Another leader may already have handled the run. */
export const validateRun = ({ spec, runs }: Workload, { dueAtMs, as }: DueRun): string | null => {
  const { schedule } = spec
  if (schedule === undefined || runs === undefined) return 'the workload has no schedule'
  if ('after' in schedule)
    return schedule.after.every(name => runs.after?.includes(name)) ? null : 'the run has begun already'
  const isNew = as === 'resumed' ? dueAtMs < (runs.decidedMs ?? 0) : dueAtMs > (runs.decidedMs ?? 0)
  return isNew ? null : 'the run was decided on already'
}

const putRuns = (tables: Tables, workload: Workload, runs: Runs): void => {
  tables.workloads.set(workload.spec.name, { ...workload, runs })
}

/** Advances the `decidedMs` watermark to the due time, and counts the earlier unhandled times as missed. */
const decided = (
  { spec }: Workload,
  before: Runs,
  { dueAtMs, as, missedCount = 0 }: DueRun,
  { atMs }: ApplyContext,
): Runs => {
  if (spec.schedule && 'after' in spec.schedule) return { ...before, after: [] }
  const missed = before.missed + missedCount + (as === 'missed' ? 1 : 0)
  const runs = { ...before, decidedMs: dueAtMs, missed }
  const reason = 'it was overdue, and only the newest run begins'
  return missedCount === 0 ? runs : addRun(runs, { atMs, state: 'missed', times: missedCount, reason })
}

/** Deletes the active runs. A later plan starts the new run, once their pods have stopped. */
const replaceRunning = (tables: Tables, workload: Workload, runs: Runs, step: ApplyContext): void => {
  const names = runningOf(runs).flatMap(run => run.workload ?? [])
  const end = { as: 'failed', atMs: step.atMs, reason: 'replaced by the next run' } as const
  putRuns(
    tables,
    workload,
    names.reduce((next, name) => endRun(next, name, end), runs),
  )
  for (const name of names) if (tables.workloads.has(name)) deleteWorkload(tables, name, step)
}

type Start = { readonly dueAtMs?: number; readonly parameters?: Readonly<Record<string, string>> }

const startRun = (
  tables: Tables,
  template: Workload,
  { parameters = {}, ...due }: Start,
  step: ApplyContext,
): Refusal | null => {
  const runs = template.runs ?? NO_RUNS
  const number = freeNumber(tables, template.spec, runs.last + 1)
  const workload = `${template.spec.name}-${number}`
  const spec = specOfRun(template.spec, workload, parameters)
  const problem = validateSpec(spec)[0]
  if (problem) return refuseInvalid(tables, problem)
  const desired = { spec, stopped: false, owner: `workload/${template.spec.name}` }
  const refusal = createWorkload(tables, desired, step)
  if (refusal) return refusal
  const length = JSON.stringify(parameters).length
  const isStored = Object.keys(parameters).length > 0 && length <= PARAMETERS_KEPT_LENGTH_MAX
  const run = {
    workload,
    ...due,
    atMs: step.atMs,
    state: 'running',
    ...(isStored ? { parameters } : {}),
  } as const
  putRuns(tables, template, { ...addRun(runs, run), last: number })
  return null
}

/**
 * Returns the first run number whose name is free. Another workload, or pods that are still stopping, may have the
 * name.
 */
const freeNumber = (tables: Tables, { name }: WorkloadSpec, first: number): number => {
  let number = first
  while (tables.workloads.has(`${name}-${number}`) || tables.podsByWorkload.has(`${name}-${number}`)) number++
  return number
}
