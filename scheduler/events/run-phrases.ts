/** Events about the runs of a scheduled workload, which is like a CronJob. */

import type { Workload } from '../model/workload.ts'
import type { Run } from '../model/workload-parts/schedule.ts'

/**
 * Returns an event for each newly missed or skipped run. A run that starts is a workload, and has that workload's
 * events.
 */
export const missedPhrases = (
  before: Workload,
  after: Workload,
): readonly { readonly verb: string; readonly text: string }[] => {
  if (after.runs === before.runs) return []
  const known = new Set(before.runs?.recent)
  return (after.runs?.recent ?? [])
    .filter(run => !known.has(run) && (run.state === 'missed' || run.state === 'skipped'))
    .map(run => ({ verb: run.state, text: formatRun(run) }))
}

const formatRun = ({ times = 1, reason = '' }: Run): string =>
  `${times === 1 ? 'a run' : `${times} runs in a row`}: ${reason}`
