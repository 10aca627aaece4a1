/**
 * The topology of a simulated fleet: the connections between members, and the gossipsub mesh, which is a subset of
 * them.
 */
import { computeNeighbours } from '../../../gossip/neighbours.ts'

/** gossipsub keeps six mesh links on average, and each link is initiated by one side. */
const LINKS_INITIATED = 3

export type Links = {
  /** The indices of connected members. A publisher sends to all of them. */
  readonly neighbours: readonly number[]
  /** The indices of mesh peers, which forward published rumours to each other. */
  readonly mesh: readonly number[]
}

/** Returns the links of each node, by index. */
export const meshOf = (ids: readonly string[], random: () => number): readonly Links[] => {
  const indices = new Map(ids.map((id, index) => [id, index]))
  const neighbours = ids.map(self =>
    [
      ...computeNeighbours(
        self,
        ids.filter(id => id !== self),
      ),
    ].map(id => indices.get(id)!),
  )
  const meshes = ids.map(() => new Set<number>())
  for (const [index, near] of neighbours.entries())
    for (const other of sample(near, LINKS_INITIATED, random)) {
      meshes[index]!.add(other)
      meshes[other]!.add(index)
    }
  return meshes.map((mesh, index) => ({ neighbours: neighbours[index]!, mesh: [...mesh] }))
}

/** Draws up to `count` distinct items. */
export const sample = <Item>(items: readonly Item[], count: number, random: () => number): Item[] => {
  const drawn = items.map(item => ({ item, order: random() }))
  drawn.sort((left, right) => left.order - right.order)
  return drawn.slice(0, count).map(({ item }) => item)
}
