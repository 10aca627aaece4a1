/** Applies the workload-level changes of a plan (plan/steps.ts). `PlanCheck` has already validated them. */
import type { PlanChange } from '../../state/plan-changes.ts'
import type { Tables } from '../../state/tables.ts'
import type { ApplyContext } from '../step.ts'
import { stepBatch } from '../workloads/batch.ts'
import { takeRolloutStep } from '../workloads/rollouts.ts'
import { takeRun } from '../workloads/runs.ts'
import { movePod } from './moves.ts'

/** Ignores the other changes, which `applyPlan` handles itself. */
export const takeStep = (tables: Tables, change: PlanChange, step: ApplyContext): void => {
  switch (change.type) {
    case 'rollout':
      return takeRolloutStep(tables, change.workload, change.step, step)
    case 'batch':
      return stepBatch(tables, change.workload, change.step, step)
    case 'run':
      return takeRun(tables, change.workload, change.run, step)
    case 'move':
      return movePod(tables, change, step)
    default:
      return
  }
}
