/** A workload's `regions` list: the regions in which its pods may run, in order of preference. */
import type { Node } from '../../model/node.ts'
import type { PlacePolicy } from '../../model/placement.ts'
import { regionOf } from './region.ts'

export const isInRegions = ({ regions }: PlacePolicy, node: Node): boolean =>
  regions === undefined || regions.includes(regionOf(node) ?? '')

/**
 * The position of the node's region in the workload's list. Returns 0 for the preferred region, and if the workload
 * lists no regions.
 */
export const regionRankOf = ({ regions }: PlacePolicy, node: Node): number =>
  regions === undefined ? 0 : Math.max(0, regions.indexOf(regionOf(node) ?? ''))

export const hasRegions = ({ regions = [] }: PlacePolicy): boolean => regions.length > 1
