/**
 * One-off commands (`tutti run --like`, `tutti run --rm`): batches that get at most one pod, whatever becomes of that pod. A migration must not
 * start again because its node died, was drained, or needed the capacity. Pure.
 */
import type { PodTemplate } from '../../model/pod.ts'

/** A label of the pod template. Its value names the workload of the same namespace that the command is like; empty: none. */
export const ONE_OFF_LABEL = 'tutti.one-off'

export const isOneOff = ({ labels }: Pick<PodTemplate, 'labels'>): boolean =>
  Object.hasOwn(labels, ONE_OFF_LABEL)
