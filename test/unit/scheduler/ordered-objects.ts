/** Lists all objects in the order in which `apply` and other readers select them. */
import type { ClusterObject, State } from '../../../scheduler/index.ts'

const ALL = (): string => ''

export const orderedObjects = ({ objects }: Pick<State, 'objects'>): readonly ClusterObject[] =>
  objects.select(ALL, '')
