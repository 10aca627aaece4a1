/**
 * Sizes the resource offers to Mesos frameworks. Nodes are split into pieces, so that several frameworks can get offers
 * in a cluster with few nodes.
 */
import type { Resources } from '../model/container.ts'
import { dominantShare } from './groups.ts'

/** If a framework's task size is known, its fair share is offered in up to this many pieces. */
const PIECES = 8
/** The smallest piece if the task size is unknown. Few tasks could use less. */
const PIECE_MIN: Resources = { cpuMillis: 1_000, memoryBytes: 2 ** 30 }

/**
 * Returns into how many equal pieces to split a node's free resources. A piece is at least as large as the framework's
 * next task (`needs`). It is also at least `part`, the framework's fair share of an empty cluster, divided by `PIECES`
 * if the task size is known.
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
  // The epsilon absorbs floating-point error: three thirds may be slightly more than one.
  return Math.max(1, Math.floor(1 / least + 1e-6))
}

export const pieceOf = (free: Resources, pieces: number, headroom: Resources): Resources => ({
  cpuMillis: Math.min(Math.ceil(free.cpuMillis / pieces), headroom.cpuMillis),
  memoryBytes: Math.min(Math.ceil(free.memoryBytes / pieces), headroom.memoryBytes),
})

/**
 * Returns the part of an offer that tasks with this CPU-to-memory ratio (`shape`) can use. Much memory is useless with
 * little CPU. If the ratio is unknown, that of the cluster's `total` is assumed.
 */
export const usableOf = (offer: Resources, shape: Resources, total: Resources): Resources => {
  const { cpuMillis, memoryBytes } = shape.cpuMillis > 0 || shape.memoryBytes > 0 ? shape : total
  const tasks = Math.min(
    cpuMillis > 0 ? offer.cpuMillis / cpuMillis : Number.MAX_VALUE,
    memoryBytes > 0 ? offer.memoryBytes / memoryBytes : Number.MAX_VALUE,
  )
  return { cpuMillis: tasks * cpuMillis, memoryBytes: tasks * memoryBytes }
}
