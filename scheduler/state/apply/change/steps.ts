/** Applies the steps of workloads that a plan contains (plan/steps.ts). The plan was checked before. */
import type { PlanChange } from '../../plan-changes.ts'
import type { Tables } from '../../tables.ts'
import type { ApplyContext } from '../step.ts'
import { stepBatch } from './batch.ts'
import { movePod } from './moves.ts'
import { takeRolloutStep } from './rollouts.ts'
import { takeRun } from './runs.ts'

type WorkloadStep = Extract<PlanChange, { type: 'rollout' | 'batch' | 'run' | 'move' }>

export const isWorkloadStep = (change: PlanChange): change is WorkloadStep =>
  change.type === 'rollout' || change.type === 'batch' || change.type === 'run' || change.type === 'move'

export const takeStep = (tables: Tables, change: WorkloadStep, step: ApplyContext): void => {
  switch (change.type) {
    case 'rollout':
      return takeRolloutStep(tables, change.workload, change.step, step)
    case 'batch':
      return stepBatch(tables, change.workload, change.step, step)
    case 'run':
      return takeRun(tables, change.workload, change.run, step)
    case 'move':
      return movePod(tables, change, step)
  }
}
