/**
 * Chooses each member's neighbours. Small clusters are a full mesh. In larger ones the members form log2 n rings, each in another
 * order. A member's neighbours are the previous and the next member on each ring, so about 2 log2 n members (Law and Siu,
 * "Distributed Construction of Random Expander Networks", 2003).
 *
 * - The relation is symmetric.
 * - Each ring alone connects all members, so a rumour reaches them all.
 * - The rings together are an expander: a rumour needs few steps, and a few failures do not split the cluster.
 * - A member that joins or leaves changes two links on each ring, so the others need few new connections. With the finger tables of
 *   Chord, half of the members would get new neighbours each time.
 */
import { hashString, mixBits } from './hash.ts'
import type { NodeId } from './member.ts'

/** Clusters of up to this many members, including this node, are a full mesh. 15 connections per node are cheap. */
export const FULL_MESH_MAX = 16

/** An odd constant with well-mixed bits, so that the orders of two rings are uncorrelated. */
const RING_STRIDE = 0x9e3779b1
const RING_SIZE = 2 ** 32

/** Computes the neighbours of `self`. `others` lists all other running members, in any order. */
export function computeNeighbours(self: NodeId, others: readonly NodeId[]): ReadonlySet<NodeId> {
  const size = others.length + 1
  if (size <= FULL_MESH_MAX) return new Set(others)
  const own = hashString(self)
  const hashes = others.map(hashString)
  const found = new Set<NodeId>()
  for (let ring = 0; ring < Math.ceil(Math.log2(size)); ring++) {
    const here = positionOf(own, ring)
    let [next, last] = [0, 0]
    let [nextAhead, lastAhead] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY]
    for (let index = 0; index < others.length; index++) {
      const id = others[index]!
      const steps = (positionOf(hashes[index]!, ring) - here) >>> 0
      // Ids break ties between equal ring positions, so that all nodes compute the same order.
      const ahead = steps === 0 && id < self ? RING_SIZE : steps
      if (ahead < nextAhead || (ahead === nextAhead && id < others[next]!)) [next, nextAhead] = [index, ahead]
      if (ahead > lastAhead || (ahead === lastAhead && id > others[last]!)) [last, lastAhead] = [index, ahead]
    }
    found.add(others[next]!).add(others[last]!)
  }
  return found
}

const positionOf = (hash: number, ring: number): number => mixBits(hash + Math.imul(ring, RING_STRIDE))
