/**
 * Slots are a workload's replica numbers, starting at 1. The desired slots are the lowest `count` numbers that are not
 * in `excludedSlots`.
 */
import type { Workload, WorkloadSpec } from './workload.ts'

type Sized = Pick<Workload, 'spec' | 'excludedSlots'>

/** Whether the spec is a job template, which has no pods itself. Each of its runs is a separate workload. */
export const isTemplate = ({ schedule, parameters }: WorkloadSpec): boolean =>
  schedule !== undefined || parameters !== undefined

/**
 * Whether the workload currently desires no pods, although it keeps its count: it is stopped, a job template, or scaled
 * to zero while idle.
 */
export const isDormant = ({
  spec,
  stopped,
  isAsleep,
}: Pick<Workload, 'spec' | 'stopped' | 'isAsleep'>): boolean =>
  stopped || isAsleep === true || isTemplate(spec)

/** Returns the highest desired slot. All excluded slots are below it (apply/workloads/resize.ts). */
export const highestSlot = ({ spec, excludedSlots = [] }: Sized): number => spec.count + excludedSlots.length

export const isDesiredSlot = (workload: Sized, slot: number): boolean =>
  slot >= 1 && slot <= highestSlot(workload) && workload.excludedSlots?.includes(slot) !== true

/** Returns the desired slots in ascending order. */
export const desiredSlots = (workload: Sized): readonly number[] => {
  const excluded = new Set(workload.excludedSlots)
  const slots: number[] = []
  for (let slot = 1; slot <= highestSlot(workload); slot++) if (!excluded.has(slot)) slots.push(slot)
  return slots
}
