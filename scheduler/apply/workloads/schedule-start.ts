/** Determines when a schedule takes effect. A new, changed or resumed schedule does not catch up on earlier times. */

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

/** Returns the `runs` field after a client's write. `before` is the previous row, or undefined for a new workload. */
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
  const continues =
    before !== undefined &&
    decidedMs !== undefined &&
    isSame(timeOf(before.spec), timeOf(after.spec)) &&
    (isSuspended(after) || !isSuspended(before))
  const started = hasDelays(schedule) ? { startedMs: (continues ? startedMs : undefined) ?? step.atMs } : {}
  return { runs: { ...runs, decidedMs: continues ? decidedMs : step.atMs, ...started } }
}

const timeOf = ({ schedule }: WorkloadSpec): unknown => {
  if (schedule === undefined || 'after' in schedule) return null
  const text = 'cron' in schedule ? schedule.cron : 'interval' in schedule ? schedule.interval : null
  const { initialDelayMs = null, intervalMs = null, delayMs = null } = schedule as Delays
  return [text, schedule.timeZone ?? null, initialDelayMs, intervalMs, delayMs]
}

/**
 * Returns the entries of `schedule.after` that are already satisfied. An earlier success of a plain batch counts,
 * because the batch may never run again. For a job template, only future runs count.
 */
const succeededBefore = (tables: Tables, before: Row | undefined, spec: WorkloadSpec): readonly string[] => {
  const known = upstreamOf(before?.spec)
  return upstreamOf(spec).filter(name => {
    if (known.includes(name)) return before?.runs?.after?.includes(name) === true
    const other = tables.workloads.get(inNamespace(namespaceOf(spec.name), name))
    return other !== undefined && !isTemplate(other.spec) && other.batch?.end?.as === 'succeeded'
  })
}

const upstreamOf = (spec: WorkloadSpec | undefined): readonly string[] =>
  spec?.schedule && 'after' in spec.schedule ? spec.schedule.after : []
