/** What `tutti explain` says of the room that a workload has elsewhere. */

import type { Workload } from '../model/workload.ts'
import { NodeColumns } from '../place/columns.ts'
import { standbyRoomOf } from '../place/standby.ts'
import type { State } from '../state/state.ts'
import { counted } from './words.ts'

export const standbySentences = (state: State, { spec }: Workload, nowMs: number): readonly string[] => {
  const { standbyPercent, regions = [] } = spec.place
  if (standbyPercent === undefined) return []
  const columns = new NodeColumns(state, nowMs)
  const found = standbyRoomOf(columns)?.all.find(({ workload }) => workload.spec.name === spec.name)
  if (found === undefined) return []
  const { wanted, kept, rows } = found
  const where = regions.slice(1).join(' and ')
  if (wanted === 0) return [`So many of its pods run in ${where} that no more room is kept for it there.`]
  const names = [...rows.keys()].map(row => columns.nodes[row]!.name)
  const on = names.length > 3 ? `${counted(names.length, 'node')} of ${where}` : names.join(', ')
  const room = kept === 0 ? 'No room' : `Room for ${counted(kept, 'pod')} on ${on}`
  return [
    kept < wanted
      ? `${room} is kept for it in ${where}, though ${counted(wanted, 'pod')} should have some: add nodes there, or lower place.standby.`
      : `${room} is kept for it in case region ${regions[0]} is lost.`,
  ]
}
