/**
 * One-off commands (`tutti run --like`, `tutti run --rm`): batches that get at most one pod, whatever happens to that
 * pod. A database migration must not start again because its node died or was drained, or because it was preempted.
 * Pure.
 */
import type { PodTemplate } from '../../model/pod.ts'

/**
 * The pod label that marks a one-off command. Its value names the workload in the same namespace that `--like` copied,
 * or is empty.
 */
export const ONE_OFF_LABEL = 'tutti.one-off'

export const isOneOff = ({ labels }: Pick<PodTemplate, 'labels'>): boolean =>
  Object.hasOwn(labels, ONE_OFF_LABEL)
