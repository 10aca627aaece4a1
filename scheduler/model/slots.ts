/** The wanted slots of a workload with a count: the lowest numbers, without the excluded ones. */
import type { Workload, WorkloadSpec } from './workload.ts'

type Sized = Pick<Workload, 'spec' | 'excludedSlots'>

/** It only describes runs, which are workloads of their own. */
export const isTemplate = ({ schedule, parameters }: WorkloadSpec): boolean =>
  schedule !== undefined || parameters !== undefined

/** It wants no pod for now, and its slots stay as they are: it is stopped, a template, or asleep until somebody uses it. */
export const isResting = ({
  spec,
  stopped,
  isAsleep,
}: Pick<Workload, 'spec' | 'stopped' | 'isAsleep'>): boolean =>
  stopped || isAsleep === true || isTemplate(spec)

/** All excluded slots are below the highest wanted one (apply/workloads/resize.ts). */
const highestSlot = ({ spec, excludedSlots = [] }: Sized): number => spec.count + excludedSlots.length

export const isWantedSlot = (workload: Sized, slot: number): boolean =>
  slot >= 1 && slot <= highestSlot(workload) && workload.excludedSlots?.includes(slot) !== true

/** Lowest first. */
export const wantedSlots = (workload: Sized): readonly number[] => {
  const excluded = new Set(workload.excludedSlots)
  const slots: number[] = []
  for (let slot = 1; slot <= highestSlot(workload); slot++) if (!excluded.has(slot)) slots.push(slot)
  return slots
}
