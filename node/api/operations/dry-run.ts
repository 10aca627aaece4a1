/** What an apply would do, found out on a copy of the state with the scheduler's own plan. Writes nothing. */
import {
  apply,
  type Command,
  copyState,
  eventsOf,
  isEnded,
  isMisplaced,
  isOutdated,
  type Plan,
  type PodId,
  planPods,
  podsOfWorkload,
  type State,
  takeChanges,
  type Workload,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'
import { Failure } from '../../diagnostics/errors.ts'

type ApplyCommand = Extract<Command, { type: 'workload/Apply' }>

const REQUEST_ID = 'dry-run'

export type PlannedApply = {
  /** Of the state that it was found out on. */
  readonly index: number
  /** False: everything is as wanted. */
  readonly changed: boolean
  readonly spec: WorkloadSpec
  /** As it is; null: there is none. */
  readonly before: Workload | null
  /** The state right after it, before any pod has followed. */
  readonly after: State
  /** The first step of the rollout; later steps depend on its pods. Null: nothing is to be done. */
  readonly plan: Plan | null
}

/** Throws the state machine's refusal. */
export const planApply = (state: State, command: ApplyCommand): PlannedApply => {
  const after = copyState(state)
  const { spec, atMs } = command
  const index = state.index + 1
  const outcome = apply(after, { requestId: REQUEST_ID, command }, { index, term: state.term })
  if (!outcome.ok) {
    const { code, message, facts } = outcome.refusal
    throw new Failure(code, message, { facts })
  }
  const changed = eventsOf({ index, command, changes: takeChanges(after) }, after).length > 0
  let podCount = 0
  const podId = () => `dry-run-${++podCount}` as PodId
  return {
    index: state.index,
    changed,
    spec,
    before: state.workloads.get(spec.name) ?? null,
    after,
    plan: changed ? planPods(after, { nowMs: atMs, seed: after.index, podId }) : null,
  }
}

/** How many running pods are to be replaced: they have another version, or are on a node that may not run them. */
export const countReplaced = (state: State, name: string): number => {
  const workload = state.workloads.get(name)
  if (workload === undefined) return 0
  return podsOfWorkload(state, name).filter(
    pod =>
      !isEnded(pod.state) &&
      pod.desired === 'running' &&
      (isOutdated(pod, workload) || isMisplaced(workload, state.nodes.get(pod.node)!)),
  ).length
}
