/** From when on a schedule counts. A new, changed or resumed one gets no runs for the time before. */

import { isTemplate } from '../../model/slots.ts'
import type { Workload, WorkloadSpec } from '../../model/workload.ts'
import type { Delays, Runs } from '../../model/workload-parts/schedule.ts'
import { inNamespace, namespaceOf } from '../../names/namespace.ts'
import { isSame } from '../../primitives/canonical.ts'
import { hasDelays } from '../../rules/schedule/delays.ts'
import { isSuspended } from '../../rules/schedule/steps.ts'
import type { Tables } from '../../state/tables.ts'
import type { ApplyContext } from '../step.ts'

type Row = Pick<Workload, 'spec' | 'stopped' | 'runs'>

export const NO_RUNS: Runs = { last: 0, succeeded: 0, failed: 0, missed: 0, recent: [] }

/** `before`: the row that a client changes; undefined: there is none. */
export const scheduleStart = (
  tables: Tables,
  before: Row | undefined,
  after: Row,
  step: ApplyContext,
): Pick<Workload, 'runs'> => {
  const { schedule } = after.spec
  const { decidedMs, startedMs, after: _, ...runs } = after.runs ?? NO_RUNS
  if (schedule === undefined) return after.runs ? { runs } : {}
  if ('after' in schedule) return { runs: { ...runs, after: succeededBefore(tables, before, after.spec) } }
  const goesOn =
    before !== undefined &&
    decidedMs !== undefined &&
    isSame(timeOf(before.spec), timeOf(after.spec)) &&
    (isSuspended(after) || !isSuspended(before))
  const started = hasDelays(schedule) ? { startedMs: (goesOn ? startedMs : undefined) ?? step.atMs } : {}
  return { runs: { ...runs, decidedMs: goesOn ? decidedMs : step.atMs, ...started } }
}

const timeOf = ({ schedule }: WorkloadSpec): unknown => {
  if (schedule === undefined || 'after' in schedule) return null
  const text = 'cron' in schedule ? schedule.cron : 'interval' in schedule ? schedule.interval : null
  const { initialDelayMs = null, intervalMs = null, delayMs = null } = schedule as Delays
  return [text, schedule.timeZone ?? null, initialDelayMs, intervalMs, delayMs]
}

/** A batch that has succeeded before counts, because it may never run again. Of a template, only later runs count. */
const succeededBefore = (tables: Tables, before: Row | undefined, spec: WorkloadSpec): readonly string[] => {
  const known = followedBy(before?.spec)
  return followedBy(spec).filter(name => {
    if (known.includes(name)) return before?.runs?.after?.includes(name) === true
    const other = tables.workloads.get(inNamespace(namespaceOf(spec.name), name))
    return other !== undefined && !isTemplate(other.spec) && other.batch?.end?.as === 'succeeded'
  })
}

const followedBy = (spec: WorkloadSpec | undefined): readonly string[] =>
  spec?.schedule && 'after' in spec.schedule ? spec.schedule.after : []
