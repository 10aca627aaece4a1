/** Applies a plan atomically: all of its changes, or none. */

import type { Pod, PodId } from '../../model/pod.ts'
import type { Revision, Workload } from '../../model/workload.ts'
import { compareText } from '../../primitives/canonical.ts'
import { resourceRequestsOf } from '../../rules/nodes/capacity.ts'
import { reusablePodOf } from '../../rules/pods/container-reuse.ts'
import { exclusiveLease, leaseOf, VOLUME_LEASE } from '../../rules/pods/lease.ts'
import { inGeneration, revisionOf } from '../../rules/pods/replacement.ts'
import { exclusiveVolumes } from '../../rules/workloads/shared-storage.ts'
import { hasReplicatedVolume } from '../../rules/workloads/volume-policies.ts'
import { ownVolumes } from '../../rules/workloads/volumes.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import type { PlanChange } from '../../state/plan-changes.ts'
import { insertPod, type Tables, updatePod } from '../../state/tables.ts'
import { bindVolumes } from '../objects/volumes.ts'
import type { ApplyContext } from '../step.ts'
import { retirePod } from '../workloads/pods.ts'
import { PlanCheck } from './plan-check.ts'
import { takeStep } from './steps.ts'

type ApplyPlan = Extract<Command, { type: 'plan/Apply' }>
type Start = Extract<PlanChange, { type: 'start' }>
type Stop = Extract<PlanChange, { type: 'stop' }>
type Sleep = Extract<PlanChange, { type: 'sleep' }>
type Pend = Extract<PlanChange, { type: 'pend' }>

export const applyPlan = (tables: Tables, { plan }: ApplyPlan, step: ApplyContext): Refusal | null => {
  const planCheck = new PlanCheck(tables, plan)
  for (const change of plan.changes) {
    const refusal = planCheck.check(change)
    if (refusal) return refusal
  }
  // Looks up the templates first. Marking the last pod of a generation as lost deletes its template, which its
  // replacement may need.
  const starts = startsInOrder(plan.changes).map(({ pod }) => ({
    pod,
    version: inGeneration(tables.workloads.get(pod.workload)!, pod.generation)!,
  }))
  for (const change of plan.changes) if (change.type === 'sleep') sleep(tables, change)
  for (const change of plan.changes) if (change.type === 'lose') lose(tables, change, step)
  for (const change of plan.changes) if (change.type === 'stop') stop(tables, change, step)
  const started = starts.map(({ pod, version }) => start(tables, pod, version, step))
  bindVolumes(tables, started, step)
  for (const change of plan.changes) if (change.type === 'pend') pend(tables, change)
  for (const change of plan.changes) takeStep(tables, change, step)
  return null
}

/**
 * Returns the pod starts in snapshot order. All new pods share this entry's index, so they are sorted by workload and
 * slot. `PlanCheck` allows one new pod per slot.
 */
const startsInOrder = (changes: readonly PlanChange[]): readonly Start[] =>
  changes
    .filter(change => change.type === 'start')
    .sort((a, b) => compareText(a.pod.workload, b.pod.workload) || a.pod.slot - b.pod.slot)

const stop = (
  tables: Tables,
  { pod: id, reason, gaveWayTo, stopGraceMs }: Stop,
  step: ApplyContext,
): void => {
  const pod = tables.pods.get(id)!
  retirePod(
    tables,
    gaveWayTo === undefined ? pod : { ...pod, gaveWayTo },
    { reason, graceMs: stopGraceMs },
    step,
  )
}

const lose = (
  tables: Tables,
  { pod: id, reason }: { pod: PodId; reason: string },
  step: ApplyContext,
): void => {
  const pod = tables.pods.get(id)!
  updatePod(tables, { ...pod, state: 'lost', reason, modifiedIndex: step.index, stateChangedAtMs: step.atMs })
}

/** Inserts a new pod. `version` is the workload with the template of the pod's generation. */
const start = (tables: Tables, pod: Start['pod'], version: Workload, step: ApplyContext): Pod => {
  const { spec } = version
  const reused = reusablePodOf(tables, version, pod.slot)
  const volumes = ownVolumes(tables, spec, pod.slot)
  const attached = exclusiveVolumes(tables, spec, pod.slot)
  const lease =
    leaseOf(spec) ??
    (hasReplicatedVolume(tables, spec, pod.slot, volumes) ? VOLUME_LEASE : null) ??
    (attached.length > 0 ? exclusiveLease(spec.pod) : null)
  const row = {
    ...pod,
    resources: resourceRequestsOf(spec.pod),
    ...(volumes.length > 0 ? { volumes } : {}),
    ...(attached.length > 0 ? { attached } : {}),
    ...(reused?.node === pod.node ? { resumes: reused.resumes ?? reused.id } : {}),
    ...(lease === null ? {} : { lease }),
    createdIndex: step.index,
    modifiedIndex: step.index,
  }
  insertPod(tables, row)
  const current = tables.workloads.get(pod.workload)!
  const { generation } = pod
  const workload = keepRevision(current, { generation, pod: spec.pod, restart: spec.restart })
  const isFirst = spec.dependsOn !== undefined && !workload.hasStarted
  if (workload !== current || isFirst || workload.pending.some(({ slot }) => slot === pod.slot))
    tables.workloads.set(pod.workload, {
      ...workload,
      pending: workload.pending.filter(({ slot }) => slot !== pod.slot),
      ...(isFirst ? { hasStarted: true } : {}),
    })
  return row
}

/** Adds an older generation's template back to `past`, which must hold it for as long as a pod uses it. */
const keepRevision = (workload: Workload, revision: Revision): Workload =>
  revisionOf(workload, revision.generation) === null
    ? { ...workload, past: [...workload.past, revision].sort((a, b) => a.generation - b.generation) }
    : workload

const sleep = (tables: Tables, { workload: name }: Sleep): void => {
  tables.workloads.set(name, { ...tables.workloads.get(name)!, isAsleep: true })
}

/** Records the pending slots. `modifiedIndex` is unchanged, because no client has changed the workload. */
const pend = (tables: Tables, { workload: name, slots }: Pend): void => {
  const workload = tables.workloads.get(name)!
  tables.workloads.set(name, { ...workload, pending: slots })
}
