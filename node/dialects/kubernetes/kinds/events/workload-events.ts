/** Events of Deployments, Jobs and other controllers, and of pods that wait for a node. Pure. */
import type { RowChange, State, Workload } from '../../../../../scheduler/index.ts'
import { waitingPodsOf } from '../pods/view/seen-pods.ts'
import { revisionNameOf } from '../workloads/revisions.ts'
import { kindOfWorkload, objectNameOf, ownerRowOf } from '../workloads/workloads.ts'
import {
  controllerOf,
  type Line,
  linesIn,
  podReference,
  type Told,
  warning,
  workloadReference,
} from './event.ts'

type WorkloadChange = Extract<RowChange, { readonly table: 'workload' }>

const sizeOf = (row: Workload | null): number => (row === null || row.stopped ? 0 : row.spec.count)

const scaled = (name: string, from: number, to: number): readonly Line[] => {
  if (from === to) return []
  const message = `Scaled ${to > from ? 'up' : 'down'} replica set ${name} from ${from} to ${to}`
  return [{ reason: 'ScalingReplicaSet', message }]
}

/** An update scales the new set up, and at its end the old one down. The original server changes both in turns, and tells each step. */
const scaledSets = (before: Workload | null, after: Workload): readonly Line[] => {
  const { rollout, versions = [] } = after
  const [old, present] = [before && revisionNameOf(before), revisionNameOf(after)]
  if (old === null || old === present) {
    const hasEnded = rollout?.state === 'done' && before?.rollout?.state === 'running'
    const former = hasEnded && versions.find(({ generation }) => generation === rollout.from)
    return [
      ...scaled(present, sizeOf(before), sizeOf(after)),
      ...(former ? scaled(revisionNameOf(after, former.spec.pod), sizeOf(after), 0) : []),
    ]
  }
  // The pods of the former version still run when an update goes back to it.
  return rollout?.undoes === undefined ? scaled(present, 0, sizeOf(after)) : []
}

const endOfJob = (before: Workload | null, { batch }: Workload): readonly Line[] => {
  if (!batch?.end || before?.batch?.end) return []
  const { as, reason = 'its pods have failed' } = batch.end
  return as === 'succeeded'
    ? [{ reason: 'Completed', message: 'Job completed' }]
    : [warning('Failed', `Job has failed: ${reason}`)]
}

/** What only Tutti does with a workload. */
const ownWords = (before: Workload | null, after: Workload): readonly Line[] => {
  if (before === null) return []
  const { rollout } = after
  const hasFailed = rollout?.state === 'failed' && before.rollout?.state !== 'failed'
  const hasTurned = rollout?.undoes !== undefined && rollout.generation !== before.rollout?.generation
  const [wasAsleep, isAsleep] = [before.isAsleep === true, after.isAsleep === true]
  return linesIn(
    hasFailed && warning('UpdateFailed', rollout.reason ?? 'the update has failed'),
    hasTurned && warning('DeploymentRollback', `Rolled back: ${rollout.undoes.reason}`),
    isAsleep && !wasAsleep && { reason: 'Asleep', message: 'No pod runs until somebody uses it' },
    wasAsleep && !isAsleep && { reason: 'Woken', message: 'It is used' },
  )
}

/** The CronJob tells of its Jobs. */
const startedJob = (state: State, after: Workload): readonly Told[] => {
  const template = ownerRowOf(state, after)
  const about = template === undefined ? null : workloadReference(state, template)
  if (about === null) return []
  const message = `Created job ${objectNameOf(after)}`
  return [{ about, reason: 'SuccessfulCreate', message, from: controllerOf(about.kind) }]
}

const waitingPods = (state: State, before: Workload | null, after: Workload): readonly Told[] => {
  const known = new Set(before?.pending.map(({ slot }) => slot))
  return waitingPodsOf(after)
    .filter(({ slot }) => !known.has(slot))
    .map(seen => ({
      ...warning('FailedScheduling', seen.pending!.reason),
      about: podReference(state, seen),
      from: 'default-scheduler',
    }))
}

export const toldOfWorkload = (state: State, { before, after }: WorkloadChange): readonly Told[] => {
  if (after === null) return []
  const kind = kindOfWorkload(after)
  const lines = [
    ...(kind === 'Deployment' ? scaledSets(before, after) : []),
    ...(kind === 'Job' ? endOfJob(before, after) : []),
    ...ownWords(before, after),
  ]
  const about = lines.length === 0 ? null : workloadReference(state, after)
  return [
    ...(about === null ? [] : lines.map(line => ({ ...line, about, from: controllerOf(kind) }))),
    ...(before === null ? startedJob(state, after) : []),
    ...waitingPods(state, before, after),
  ]
}
