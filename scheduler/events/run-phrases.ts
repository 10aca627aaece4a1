/** Phrases about runs for events. */

import type { Workload } from '../model/workload.ts'
import type { Run } from '../model/workload-parts/schedule.ts'

/** Times without a run. One that begins has events of its own. */
export const missedPhrases = (
  before: Workload,
  after: Workload,
): readonly { readonly verb: string; readonly text: string }[] => {
  if (after.runs === before.runs) return []
  const known = new Set(before.runs?.recent)
  return (after.runs?.recent ?? [])
    .filter(run => !known.has(run) && (run.state === 'missed' || run.state === 'skipped'))
    .map(run => ({ verb: run.state, text: textOf(run) }))
}

const textOf = ({ times = 1, reason = '' }: Run): string =>
  `${times === 1 ? 'a run' : `${times} runs in a row`}: ${reason}`
