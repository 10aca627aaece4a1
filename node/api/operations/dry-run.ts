/**
 * Dry run: computes what an apply would do, by running the state machine and the scheduler on a copy of the state.
 * Writes nothing.
 */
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
  /** The log index of the state on which the dry run was based. */
  readonly index: number
  /** False if the workload already matches the spec. */
  readonly changed: boolean
  readonly spec: WorkloadSpec
  /** The current workload, or null if it does not exist. */
  readonly before: Workload | null
  /** The state right after the apply, before any pod has changed. */
  readonly after: State
  /** The first step of the rollout; later steps depend on its pods. Null if there is nothing to do. */
  readonly plan: Plan | null
}

/** Throws if the state machine rejects the command. */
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

/** Counts the running pods that would be replaced, because they are outdated or on a node that no longer qualifies. */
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
