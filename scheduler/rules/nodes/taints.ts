/** Taints keep pods off a node unless their workload tolerates them. */
import type { Node, Taint } from '../../model/node.ts'
import type { PlacePolicy } from '../../model/placement.ts'

/** Returns the node's first taint that has one of `effects` and that the workload does not tolerate, or undefined. */
export const repellingTaint = (
  { taints = [] }: Node,
  { tolerations = [] }: PlacePolicy,
  effects: readonly Taint['effect'][],
): Taint | undefined =>
  taints.find(
    taint =>
      effects.includes(taint.effect) &&
      !tolerations.some(
        ({ key = taint.key, value = taint.value, effect = taint.effect }) =>
          key === taint.key && value === taint.value && effect === taint.effect,
      ),
  )

/** Formats a taint in the syntax of `kubectl taint`, such as `gpu=yes:no-schedule`. */
export const formatTaint = ({ key, value, effect }: Taint): string =>
  `${key}${value === '' ? '' : `=${value}`}:${effect}`
