/** Which regions take the pods of a workload, and which of them comes first. */
import type { Node } from '../../model/node.ts'
import type { PlacePolicy } from '../../model/placement.ts'
import { regionOf } from './region.ts'

export const isInRegions = ({ regions }: PlacePolicy, node: Node): boolean =>
  regions === undefined || regions.includes(regionOf(node) ?? '')

/** 0: the node is where the pods live, or no region is better than another. */
export const regionRankOf = ({ regions }: PlacePolicy, node: Node): number =>
  regions === undefined ? 0 : Math.max(0, regions.indexOf(regionOf(node) ?? ''))

export const hasRegions = ({ regions = [] }: PlacePolicy): boolean => regions.length > 1
