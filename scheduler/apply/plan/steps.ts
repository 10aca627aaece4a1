/** Applies the steps of workloads that a plan contains (plan/steps.ts). The plan was checked before. */
import type { PlanChange } from '../../state/plan-changes.ts'
import type { Tables } from '../../state/tables.ts'
import type { ApplyContext } from '../step.ts'
import { stepBatch } from '../workloads/batch.ts'
import { takeRolloutStep } from '../workloads/rollouts.ts'
import { takeRun } from '../workloads/runs.ts'
import { movePod } from './moves.ts'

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
