/** Events about Deployments, Jobs and other controllers, and about unschedulable pods. Pure. */
import type { RowChange, State, Workload } from '../../../../../scheduler/index.ts'
import { pendingPodsOf } from '../pods/view/pod-views.ts'
import { revisionNameOf } from '../workloads/revisions.ts'
import { kindOfWorkload, objectNameOf, ownerRowOf } from '../workloads/workloads.ts'
import {
  controllerOf,
  type EventRecord,
  type EventText,
  eventsIn,
  podReference,
  warning,
  workloadReference,
} from './event.ts'

type WorkloadChange = Extract<RowChange, { readonly table: 'workload' }>

const sizeOf = (row: Workload | null): number => (row === null || row.stopped ? 0 : row.spec.count)

const scaled = (name: string, from: number, to: number): readonly EventText[] => {
  if (from === to) return []
  const message = `Scaled ${to > from ? 'up' : 'down'} replica set ${name} from ${from} to ${to}`
  return [{ reason: 'ScalingReplicaSet', message }]
}

/**
 * ScalingReplicaSet events. A rollout reports the new ReplicaSet as scaled up at its start, and the old one as scaled
 * down at its end. Kubernetes instead alternates between both, and reports each step.
 */
const scaledSets = (before: Workload | null, after: Workload): readonly EventText[] => {
  const { rollout, versions = [] } = after
  const [old, current] = [before && revisionNameOf(before), revisionNameOf(after)]
  if (old === null || old === current) {
    const hasEnded = rollout?.state === 'done' && before?.rollout?.state === 'running'
    const previous = hasEnded && versions.find(({ generation }) => generation === rollout.from)
    return [
      ...scaled(current, sizeOf(before), sizeOf(after)),
      ...(previous ? scaled(revisionNameOf(after, previous.spec.pod), sizeOf(after), 0) : []),
    ]
  }
  // A rollback scales nothing up, because the pods of the previous revision are still running.
  return rollout?.undoes === undefined ? scaled(current, 0, sizeOf(after)) : []
}

const endOfJob = (before: Workload | null, { batch }: Workload): readonly EventText[] => {
  if (!batch?.end || before?.batch?.end) return []
  const { as, reason = 'its pods have failed' } = batch.end
  return as === 'succeeded'
    ? [{ reason: 'Completed', message: 'Job completed' }]
    : [warning('Failed', `Job has failed: ${reason}`)]
}

/** Events that only Tutti has: failed rollouts, automatic rollbacks, and scaling to and from zero. */
const tuttiEvents = (before: Workload | null, after: Workload): readonly EventText[] => {
  if (before === null) return []
  const { rollout } = after
  const hasFailed = rollout?.state === 'failed' && before.rollout?.state !== 'failed'
  const isRolledBack = rollout?.undoes !== undefined && rollout.generation !== before.rollout?.generation
  const [wasAsleep, isAsleep] = [before.isAsleep === true, after.isAsleep === true]
  return eventsIn(
    hasFailed && warning('UpdateFailed', rollout.reason ?? 'the update has failed'),
    isRolledBack && warning('DeploymentRollback', `Rolled back: ${rollout.undoes.reason}`),
    isAsleep && !wasAsleep && { reason: 'Asleep', message: 'Scaled to zero until the next request' },
    wasAsleep && !isAsleep && { reason: 'Woken', message: 'Scaled up from zero by a request' },
  )
}

/** The SuccessfulCreate event of a CronJob for a new Job. */
const startedJob = (state: State, after: Workload): readonly EventRecord[] => {
  const template = ownerRowOf(state, after)
  const about = template === undefined ? null : workloadReference(state, template)
  if (about === null) return []
  const message = `Created job ${objectNameOf(after)}`
  return [{ about, reason: 'SuccessfulCreate', message, from: controllerOf(about.kind) }]
}

const waitingPods = (state: State, before: Workload | null, after: Workload): readonly EventRecord[] => {
  const known = new Set(before?.pending.map(({ slot }) => slot))
  return pendingPodsOf(after)
    .filter(({ slot }) => !known.has(slot))
    .map(seen => ({
      ...warning('FailedScheduling', seen.pending!.reason),
      about: podReference(state, seen),
      from: 'default-scheduler',
    }))
}

export const workloadEvents = (state: State, { before, after }: WorkloadChange): readonly EventRecord[] => {
  if (after === null) return []
  const kind = kindOfWorkload(after)
  const lines = [
    ...(kind === 'Deployment' ? scaledSets(before, after) : []),
    ...(kind === 'Job' ? endOfJob(before, after) : []),
    ...tuttiEvents(before, after),
  ]
  const about = lines.length === 0 ? null : workloadReference(state, after)
  return [
    ...(about === null ? [] : lines.map(line => ({ ...line, about, from: controllerOf(kind) }))),
    ...(before === null ? startedJob(state, after) : []),
    ...waitingPods(state, before, after),
  ]
}
