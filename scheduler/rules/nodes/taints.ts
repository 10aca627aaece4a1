/** Taints keep pods off a node unless their workload tolerates them. */
import type { Node, Taint } from '../../model/node.ts'
import type { PlacePolicy } from '../../model/placement.ts'

/** The first taint with one of these effects that the workload does not tolerate; undefined: there is none. */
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

/** `gpu=yes:no-schedule`, as `kubectl taint` takes it. */
export const taintText = ({ key, value, effect }: Taint): string =>
  `${key}${value === '' ? '' : `=${value}`}:${effect}`
