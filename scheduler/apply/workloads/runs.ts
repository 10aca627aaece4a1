/** The runs of a template: each is a workload that the template owns. */

import { isTemplate } from '../../model/slots.ts'
import type { Workload, WorkloadSpec } from '../../model/workload.ts'
import type { DueRun, Runs } from '../../model/workload-parts/schedule.ts'
import { specOfRun, validateParameters } from '../../rules/schedule/parameters.ts'
import { runningOf } from '../../rules/schedule/running.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { validateSpec } from '../../validate/spec.ts'
import { type ApplyContext, refuse } from '../step.ts'
import { deleteWorkload } from './remove.ts'
import { addRun, endRun } from './run-results.ts'
import { NO_RUNS } from './schedule-start.ts'
import { createWorkload } from './workloads.ts'

type RunNow = Extract<Command, { type: 'workload/Run' }>

/** Of one template, when clients ask for them. */
const RUNNING_MAX = 1_000
/** Longer ones are only in the run's own workload, as variables. */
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

/** Leaves `modifiedIndex` as it is, because no client has changed the workload. */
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
      const told = reason === undefined ? {} : { reason }
      return putRuns(
        tables,
        workload,
        addRun(decided(workload, runs, run, step), { ...at, ...told, state: as }),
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

/** Why the step no longer fits; null: it does. Another leader may have decided it. */
export const whyUnfitRun = ({ spec, runs }: Workload, { dueAtMs, as }: DueRun): string | null => {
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

/** Notes the time as decided, and the earlier ones as missed. */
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

/** The new one begins with a later plan, when their pods have stopped. */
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
  if (problem) return refuse('E_INVALID', `${problem.path}: ${problem.message}`, { path: problem.path })
  const wanted = { spec, stopped: false, owner: `workload/${template.spec.name}` }
  const refusal = createWorkload(tables, wanted, step)
  if (refusal) return refusal
  const length = JSON.stringify(parameters).length
  const isKept = Object.keys(parameters).length > 0 && length <= PARAMETERS_KEPT_LENGTH_MAX
  const run = {
    workload,
    ...due,
    atMs: step.atMs,
    state: 'running',
    ...(isKept ? { parameters } : {}),
  } as const
  putRuns(tables, template, { ...addRun(runs, run), last: number })
  return null
}

/** Another workload may have the name, or pods that are still stopping. */
const freeNumber = (tables: Tables, { name }: WorkloadSpec, first: number): number => {
  let number = first
  while (tables.workloads.has(`${name}-${number}`) || tables.podsByWorkload.has(`${name}-${number}`)) number++
  return number
}
