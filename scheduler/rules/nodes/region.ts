/** The region of a node. Regions contain zones, and zones in different regions may have the same name. */
import type { Node } from '../../model/node.ts'

/** Returns the node's `region` label, or null if it has none. */
export const regionOf = ({ labels }: Pick<Node, 'labels'>): string | null => labels.region ?? null
