/** How the runs of a template went. It keeps the results longer than the runs themselves. */

import type { Workload } from '../../model/workload.ts'
import { KEPT_RUNS_DEFAULT, type Run, type Runs } from '../../model/workload-parts/schedule.ts'
import { inNamespace, namespaceOf } from '../../names/namespace.ts'
import { isSuspended } from '../../rules/schedule/steps.ts'
import type { Tables } from '../../state/tables.ts'
import type { ApplyContext } from '../step.ts'
import { deleteWorkload } from './remove.ts'

/** Of each template, and more when it keeps more runs. */
const RESULTS_KEPT_MAX = 50

type End = { readonly as: 'succeeded' | 'failed'; readonly atMs: number; readonly reason?: string }

/** Times without a run that follow each other share one row. */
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

/** Reads the changes that the entry has made so far. Tells templates how their runs ended, and those that run after a batch. */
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
    if (template) followRun(tables, template, row.spec.name, end, step)
    if (end?.as === 'succeeded')
      for (const name of [row.spec.name, template?.spec.name]) tellFollowers(tables, name)
  }
}

/** Null: it is not over. A run that a client has stopped does not hold up the next one. */
const endOf = ({ batch, stopped }: Workload, { atMs }: ApplyContext): End | null =>
  batch?.end ?? (stopped ? { as: 'failed', atMs, reason: 'it was stopped' } : null)

const removedAt = ({ atMs }: ApplyContext): End => ({ as: 'failed', atMs, reason: 'it was removed' })

const templateOf = (tables: Tables, { owner }: Workload): Workload | undefined =>
  owner?.startsWith('workload/') ? tables.workloads.get(owner.slice('workload/'.length)) : undefined

/** `end`: null for a run that a client has started again. */
const followRun = (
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
    : { ...runs, recent: runs.recent.map(each => (each === run ? again(run) : each)) }
  tables.workloads.set(template.spec.name, { ...template, runs: withoutOldest(next, template) })
  if (end) removeOldest(tables, template, next, step)
}

const again = ({ endedAtMs: _endedAtMs, reason: _reason, ...run }: Run): Run => ({ ...run, state: 'running' })

const keptOf = ({ spec }: Workload) => spec.schedule?.keep ?? KEPT_RUNS_DEFAULT

const withoutOldest = (runs: Runs, template: Workload): Runs => {
  const { succeeded, failed } = keptOf(template)
  const ended = runs.recent.filter(({ state }) => state !== 'running')
  const excess = new Set(
    ended.slice(0, Math.max(0, ended.length - Math.max(RESULTS_KEPT_MAX, succeeded + failed))),
  )
  return excess.size === 0 ? runs : { ...runs, recent: runs.recent.filter(run => !excess.has(run)) }
}

/** Removes the oldest ended runs with their pods. */
const removeOldest = (tables: Tables, template: Workload, { recent }: Runs, step: ApplyContext): void => {
  for (const as of ['succeeded', 'failed'] as const) {
    const names = recent
      .flatMap(({ state, workload }) => (state === as && workload !== undefined ? [workload] : []))
      .filter(name => tables.workloads.get(name)?.owner === `workload/${template.spec.name}`)
    for (const name of names.slice(0, Math.max(0, names.length - keptOf(template)[as])))
      deleteWorkload(tables, name, step)
  }
}

/** Notes the success for all templates that run after this workload. */
const tellFollowers = (tables: Tables, name: string | undefined): void => {
  if (name === undefined) return
  for (const workload of tables.workloads.values()) {
    const { schedule, name: own } = workload.spec
    if (!schedule || !('after' in schedule) || !workload.runs || isSuspended(workload)) continue
    const told = schedule.after.find(other => inNamespace(namespaceOf(own), other) === name)
    const { after = [] } = workload.runs
    if (told === undefined || after.includes(told)) continue
    tables.workloads.set(own, { ...workload, runs: { ...workload.runs, after: [...after, told] } })
  }
}
