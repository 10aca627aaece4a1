/** How much of a node one framework is offered, so that several get something of few nodes. */
import type { Resources } from '../model/container.ts'
import { dominantShare } from './groups.ts'

/** Where its tasks are known, a framework gets its part in as many pieces. */
const PIECES = 8
/** Few tasks can use less. */
const PIECE_MIN: Resources = { cpuMillis: 1_000, memoryBytes: 2 ** 30 }

/**
 * Into how many equal pieces to cut the free resources of a node. A piece is not smaller than the part of the cluster that the framework
 * would have if all began now, nor than its next task.
 */
export const piecesOf = (
  free: Resources,
  total: Resources,
  part: number,
  needs: Resources | undefined,
): number => {
  const { cpuMillis, memoryBytes } = needs ?? PIECE_MIN
  const least = Math.max(
    (needs ? part / PIECES : part) / dominantShare(free, total),
    cpuMillis > 0 ? cpuMillis / free.cpuMillis : 0,
    memoryBytes > 0 ? memoryBytes / free.memoryBytes : 0,
  )
  // Fractions are not exact: three thirds may be a little more than one.
  return Math.max(1, Math.floor(1 / least + 1e-6))
}

export const pieceOf = (free: Resources, pieces: number, room: Resources): Resources => ({
  cpuMillis: Math.min(Math.ceil(free.cpuMillis / pieces), room.cpuMillis),
  memoryBytes: Math.min(Math.ceil(free.memoryBytes / pieces), room.memoryBytes),
})

/**
 * What tasks of this shape can take of an offer: much memory is worth little with little CPU. Tasks of unknown shape are assumed to have that of
 * the cluster's `total`.
 */
export const usableOf = (offer: Resources, shape: Resources, total: Resources): Resources => {
  const { cpuMillis, memoryBytes } = shape.cpuMillis > 0 || shape.memoryBytes > 0 ? shape : total
  const tasks = Math.min(
    cpuMillis > 0 ? offer.cpuMillis / cpuMillis : Number.MAX_VALUE,
    memoryBytes > 0 ? offer.memoryBytes / memoryBytes : Number.MAX_VALUE,
  )
  return { cpuMillis: tasks * cpuMillis, memoryBytes: tasks * memoryBytes }
}
