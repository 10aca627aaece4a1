/** Where a node is: regions contain zones. Zones of different regions may have the same name. */
import type { Node } from '../../model/node.ts'

/** The region that the node's label names; null: it has none. */
export const regionOf = ({ labels }: Pick<Node, 'labels'>): string | null => labels.region ?? null
