/** Tracks the results of a job template's runs. Results are retained longer than the runs' workloads. */

import type { Workload } from '../../model/workload.ts'
import { KEPT_RUNS_DEFAULT, type Run, type Runs } from '../../model/workload-parts/schedule.ts'
import { inNamespace, namespaceOf } from '../../names/namespace.ts'
import { isSuspended } from '../../rules/schedule/steps.ts'
import type { Tables } from '../../state/tables.ts'
import type { ApplyContext } from '../step.ts'
import { deleteWorkload } from './remove.ts'

/** How many results each template retains. It retains more if its history limits add up to more. */
const RESULTS_KEPT_MAX = 50

type End = { readonly as: 'succeeded' | 'failed'; readonly atMs: number; readonly reason?: string }

/** Appends a run. Consecutive missed or skipped runs with the same reason are merged into one record. */
export const addRun = (runs: Runs, run: Run): Runs => {
  const last = runs.recent.at(-1)
  const isSameAgain =
    run.workload === undefined &&
    last?.state === run.state &&
    last.reason === run.reason &&
    last.workload === undefined
  if (!isSameAgain || run.state === 'failed') return { ...runs, recent: [...runs.recent, run] }
  const times = (last.times ?? 1) + (run.times ?? 1)
  return { ...runs, recent: [...runs.recent.slice(0, -1), { ...run, times }] }
}

export const endRun = (runs: Runs, workload: string, { as, atMs, reason }: End): Runs => ({
  ...runs,
  [as]: runs[as] + 1,
  recent: runs.recent.map(run =>
    run.workload === workload
      ? { ...run, state: as, endedAtMs: atMs, ...(reason === undefined ? {} : { reason }) }
      : run,
  ),
})

/**
 * Scans the current command's row changes for batches that completed or restarted. Records each result in the batch's
 * template, and notifies the templates that run after the batch.
 */
export const followRuns = (tables: Tables, step: ApplyContext): void => {
  const changes = tables.recorder.recorded.filter(
    change => change.table === 'workload' && change.before !== null,
  )
  for (const change of changes) {
    if (change.table !== 'workload' || change.before === null) continue
    const row = change.after ?? change.before
    const before = endOf(change.before, step)
    const end = change.after ? endOf(change.after, step) : (before ?? removedAt(step))
    if ((before === null) === (end === null)) continue
    const template = templateOf(tables, row)
    if (template) recordRun(tables, template, row.spec.name, end, step)
    if (end?.as === 'succeeded')
      for (const name of [row.spec.name, template?.spec.name]) notifyDependents(tables, name)
  }
}

/**
 * Returns the run's result, or null if it is still active. A stopped run counts as failed, so it does not block the
 * next run.
 */
const endOf = ({ batch, stopped }: Workload, { atMs }: ApplyContext): End | null =>
  batch?.end ?? (stopped ? { as: 'failed', atMs, reason: 'it was stopped' } : null)

const removedAt = ({ atMs }: ApplyContext): End => ({ as: 'failed', atMs, reason: 'it was removed' })

const templateOf = (tables: Tables, { owner }: Workload): Workload | undefined =>
  owner?.startsWith('workload/') ? tables.workloads.get(owner.slice('workload/'.length)) : undefined

/** Updates one run's record in its template. `end` is null if a client has restarted the run. */
const recordRun = (
  tables: Tables,
  template: Workload,
  name: string,
  end: End | null,
  step: ApplyContext,
): void => {
  const { runs } = template
  const run = runs?.recent.find(({ workload }) => workload === name)
  if (!runs || !run || (run.state === 'running') === (end === null)) return
  const next = end
    ? endRun(runs, name, end)
    : { ...runs, recent: runs.recent.map(each => (each === run ? reopen(run) : each)) }
  tables.workloads.set(template.spec.name, { ...template, runs: withoutOldest(next, template) })
  if (end) removeOldest(tables, template, next, step)
}

const reopen = ({ endedAtMs: _endedAtMs, reason: _reason, ...run }: Run): Run => ({
  ...run,
  state: 'running',
})

const limitsOf = ({ spec }: Workload) => spec.schedule?.keep ?? KEPT_RUNS_DEFAULT

const withoutOldest = (runs: Runs, template: Workload): Runs => {
  const { succeeded, failed } = limitsOf(template)
  const ended = runs.recent.filter(({ state }) => state !== 'running')
  const excess = new Set(
    ended.slice(0, Math.max(0, ended.length - Math.max(RESULTS_KEPT_MAX, succeeded + failed))),
  )
  return excess.size === 0 ? runs : { ...runs, recent: runs.recent.filter(run => !excess.has(run)) }
}

/** Deletes the oldest completed runs beyond the history limits, with their pods. */
const removeOldest = (tables: Tables, template: Workload, { recent }: Runs, step: ApplyContext): void => {
  for (const as of ['succeeded', 'failed'] as const) {
    const names = recent
      .flatMap(({ state, workload }) => (state === as && workload !== undefined ? [workload] : []))
      .filter(name => tables.workloads.get(name)?.owner === `workload/${template.spec.name}`)
    for (const name of names.slice(0, Math.max(0, names.length - limitsOf(template)[as])))
      deleteWorkload(tables, name, step)
  }
}

/** Records this workload's success in every template whose `schedule.after` names it. */
const notifyDependents = (tables: Tables, name: string | undefined): void => {
  if (name === undefined) return
  for (const workload of tables.workloads.values()) {
    const { schedule, name: own } = workload.spec
    if (!schedule || !('after' in schedule) || !workload.runs || isSuspended(workload)) continue
    const dependency = schedule.after.find(other => inNamespace(namespaceOf(own), other) === name)
    const { after = [] } = workload.runs
    if (dependency === undefined || after.includes(dependency)) continue
    tables.workloads.set(own, { ...workload, runs: { ...workload.runs, after: [...after, dependency] } })
  }
}
