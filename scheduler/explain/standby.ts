/** Describes, for `tutti explain`, the standby capacity that a workload has reserved in its failover regions. */

import type { Workload } from '../model/workload.ts'
import { NodeColumns } from '../place/columns.ts'
import { standbyOf } from '../place/standby.ts'
import type { State } from '../state/state.ts'
import { counted } from './sentences.ts'

export const standbySentences = (state: State, { spec }: Workload, nowMs: number): readonly string[] => {
  const { standbyPercent, regions = [] } = spec.place
  if (standbyPercent === undefined) return []
  const columns = new NodeColumns(state, nowMs)
  const found = standbyOf(columns)?.all.find(({ workload }) => workload.spec.name === spec.name)
  if (found === undefined) return []
  const { wanted, kept, rows } = found
  const where = regions.slice(1).join(' and ')
  if (wanted === 0) return [`Enough of its pods run in ${where}, so it needs no standby capacity there.`]
  const names = [...rows.keys()].map(row => columns.nodes[row]!.name)
  const on = names.length > 3 ? `${counted(names.length, 'node')} of ${where}` : names.join(', ')
  const capacity =
    kept === 0 ? 'No standby capacity' : `Standby capacity for ${counted(kept, 'pod')} on ${on}`
  return [
    kept < wanted
      ? `${capacity} is reserved in ${where}, but it needs enough for ${counted(wanted, 'pod')}: add nodes there, or lower place.standby.`
      : `${capacity} is reserved in case region ${regions[0]} is lost.`,
  ]
}
