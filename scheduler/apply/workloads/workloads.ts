/** Applies the commands that change workloads. Later plans start and stop the pods. */

import { isOwner } from '../../model/lifecycle.ts'
import type { Pod } from '../../model/pod.ts'
import type { Origin, Version, Workload } from '../../model/workload.ts'
import { isSame } from '../../primitives/canonical.ts'
import { without } from '../../primitives/without.ts'
import { sameLease } from '../../rules/pods/lease.ts'
import { dependencyCycle, startsAfter } from '../../rules/workloads/dependencies.ts'
import { versionBefore, wasAvailable } from '../../rules/workloads/rollout.ts'
import { policiesAfterRollback } from '../../rules/workloads/volume-policies.ts'
import { ownVolumes } from '../../rules/workloads/volumes.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import { hasLivePod, podsOfWorkload, type Tables } from '../../state/tables.ts'
import { COUNT_MAX } from '../../validate/place.ts'
import { sameTemplate, validateSpec } from '../../validate/spec.ts'
import {
  checkManifest,
  checkOwner,
  createdMeta,
  documentsAfter,
  knownVersion,
  modifiedMeta,
} from '../meta.ts'
import { assignWorkload } from '../network/assign.ts'
import { usedNow } from '../network/use.ts'
import { isOldEntry } from '../protocol.ts'
import { type ApplyContext, refuse, refuseInvalid } from '../step.ts'
import { keepsBatch } from './batch.ts'
import { isProven, rememberVersion } from './history.ts'
import { adjustPods, checkAdjusted, isAdjustable } from './limits.ts'
import { checkGrace, retirePod } from './pods.ts'
import { resize } from './resize.ts'
import { type Cause, withRollout } from './rollout-row.ts'
import { scheduleStart } from './schedule-start.ts'

type Apply = Extract<Command, { type: 'workload/Apply' }>
type Autoscale = Extract<Command, { type: 'workload/Autoscale' }>
type Scale = Extract<Command, { type: 'workload/Scale' }>
type Rollback = Extract<Command, { type: 'workload/Rollback' }>
type Stop = Extract<Command, { type: 'workload/Stop' }>
type Restart = Extract<Command, { type: 'workload/Restart' }>

const notFound = (name: string): Refusal =>
  refuse('E_NOT_FOUND', `there is no workload ${name}`, { workload: name })

/**
 * Creates or updates a workload, and starts it unless the command sets `stopped`. Applying identical values is a no-op.
 */
export const applyWorkload = (tables: Tables, command: Apply, step: ApplyContext): Refusal | null => {
  const { checkIndex } = command
  const before = tables.workloads.get(command.spec.name)
  const spec = { ...command.spec, count: countOf(command, before) }
  const conflict = checkIndex === null ? null : checkWorkloadLock(tables, spec.name, before, checkIndex)
  if (conflict) return conflict
  const problem = validateSpec(spec)[0]
  if (problem) return refuseInvalid(tables, problem)
  const invalid =
    checkManifest(command.manifest) ?? checkOwner(tables, `workload/${spec.name}`, command.owner)
  if (invalid) return invalid
  const [volume] = spec.update.blueGreen ? ownVolumes(tables, spec, 1) : []
  if (volume !== undefined)
    return refuse('E_INVALID', `update.blueGreen: two pods would write to volume ${volume}`, {
      path: 'update.blueGreen',
    })
  const cycle = dependencyCycle(tables, { spec })
  if (cycle) return refuse('E_INVALID', `dependsOn: ${cycle.join(' needs ')}`, { path: 'dependsOn' })
  const schedule = dependencyCycle(tables, { spec }, startsAfter)
  if (schedule)
    return refuse('E_INVALID', `schedule.after: ${schedule.join(' waits for ')}`, { path: 'schedule.after' })
  const desired = { spec, stopped: command.stopped ?? false, ...documentsAfter(before ?? {}, command) }
  if (!before) return createWorkload(tables, desired, step)
  if (before.spec.kind !== spec.kind)
    return refuse(
      'E_INVALID',
      `${spec.name} is a ${before.spec.kind} workload and cannot become ${spec.kind}: remove it first`,
      {
        workload: spec.name,
        path: 'kind',
      },
    )
  return changeWorkload(tables, before, desired, step)
}

/** The fields of a workload's row that a client writes. */
type Desired = Pick<Workload, 'spec' | 'stopped' | 'manifests' | 'owner'>

const changeWorkload = (
  tables: Tables,
  before: Workload,
  desired: Desired,
  step: ApplyContext,
  cause: Cause = {},
): Refusal | null => {
  const { spec } = desired
  if (isSame({ ...before, ...desired }, before)) return null
  const service = assignWorkload(tables, spec, before)
  if ('refusal' in service) return service.refusal
  const isOther = !sameTemplate(before.spec.pod, spec.pod)
  const isReplaced = (isOther && !isAdjustable(before.spec, spec)) || !sameLease(before.spec, spec)
  const adjusted = isOther && !isReplaced ? { ...spec, generation: before.generation } : null
  const noCapacity = adjusted && checkAdjusted(tables, adjusted)
  if (noCapacity) return noCapacity
  const next = isReplaced ? nextGeneration(tables, rememberVersion(tables, before, spec, step.atMs)) : before
  const { keepsFrom } = next
  const resized = without(resize(tables, next, spec.count), ['hasStarted', 'assigned', 'keepsFrom'])
  const reuse = isReplaced || keepsFrom === undefined ? {} : { keepsFrom }
  const started = staysStarted(tables, before, desired) ? { hasStarted: true as const } : {}
  const origin = isReplaced ? originOf(tables, step) : {}
  const proven = isReplaced && isProven(before, spec) ? { isProven: true as const } : {}
  const row = { ...resized, ...desired, ...started, ...service, ...origin, ...reuse }
  put(tables, row, step, { ...proven, ...cause })
  if (adjusted) adjustPods(tables, adjusted, step)
  return null
}

const originOf = (tables: Tables, { atMs, by }: ApplyContext): { readonly origin?: Origin } =>
  isOldEntry(tables) ? {} : { origin: { atMs, ...(by === undefined ? {} : { by }) } }

/**
 * Whether the workload counts as already started. A running workload does not wait for its dependencies, even for newly
 * added ones.
 */
const staysStarted = (tables: Tables, before: Workload, { spec, stopped }: Desired): boolean =>
  spec.dependsOn !== undefined &&
  !stopped &&
  !before.stopped &&
  (before.hasStarted === true || podsOfWorkload(tables, spec.name).some(isOwnPod(before)))

/** Excludes the pods of a deleted workload that had the same name, which may still be stopping. */
const isOwnPod =
  ({ createdIndex }: Workload) =>
  (pod: Pod): boolean =>
    pod.createdIndex > createdIndex

/**
 * Restores a version's spec, except for `count`, `autoscale` and volume policies. Manifests of dialects that first
 * wrote the workload after that version are retained.
 */
export const restore = (
  tables: Tables,
  workload: Workload,
  version: Version,
  step: ApplyContext,
  cause: Cause,
): Refusal | null => {
  const { name, count, autoscale } = workload.spec
  const { autoscale: _former, volumePolicies: _declared, ...earlier } = version.spec
  const manifests = { ...workload.manifests, ...version.manifests }
  const documents = Object.keys(manifests).length > 0 ? { manifests } : {}
  // The replica count is not part of a version.
  const policies = policiesAfterRollback(workload.spec, version.spec)
  const spec = { ...earlier, ...policies, name, count, ...(autoscale === undefined ? {} : { autoscale }) }
  const desired = { spec, stopped: false, ...documents }
  return changeWorkload(tables, workload, desired, step, cause)
}

const isGated = ({ spec: { update } }: Version): boolean =>
  update.canary !== undefined || update.blueGreen === true

export const rollBackWorkload = (
  tables: Tables,
  { name, version }: Rollback,
  step: ApplyContext,
): Refusal | null => {
  const workload = tables.workloads.get(name)
  if (!workload) return notFound(name)
  const { versions = [] } = workload
  const target =
    version === null ? versionBefore(workload) : versions.find(({ generation }) => generation === version)
  // The target version has run before, so the rollback needs no canary or blue-green promotion.
  if (target) return restore(tables, workload, target, step, isGated(target) ? { isPromoted: true } : {})
  if (version === workload.generation) return null
  const known = versions.map(({ generation }) => generation).join(', ')
  const what = version === null ? 'no earlier version that stayed up' : `no version ${version}`
  return refuse('E_NOT_FOUND', `${name} has ${what}${known ? `; it knows ${known}` : ''}`, {
    workload: name,
  })
}

const checkWorkloadLock = (
  tables: Tables,
  name: string,
  before: Workload | undefined,
  checkIndex: number,
): Refusal | null => {
  if (!before && checkIndex === 0) return null
  if (before && checkIndex > 0 && knownVersion(tables, before) <= checkIndex) return null
  const message = before
    ? checkIndex === 0
      ? `workload ${name} exists already`
      : `workload ${name} was changed by somebody else meanwhile`
    : `workload ${name} was removed meanwhile`
  return refuse('E_CONFLICT', message, {
    workload: name,
    checkIndex,
    modifiedIndex: before?.modifiedIndex ?? 0,
  })
}

/**
 * Pods of a deleted workload with the same name may still be stopping, so the first generation is chosen higher than
 * theirs.
 */
export const createWorkload = (tables: Tables, desired: Desired, step: ApplyContext): Refusal | null => {
  const { spec } = desired
  const service = assignWorkload(tables, spec, undefined)
  if ('refusal' in service) return service.refusal
  const earlier = podsOfWorkload(tables, spec.name).map(pod => pod.generation)
  const generation = earlier.reduce((highest, next) => Math.max(highest, next), 0) + 1
  tables.workloads.set(spec.name, {
    ...desired,
    ...service,
    generation,
    past: [],
    pending: [],
    ...scheduleStart(tables, undefined, desired, step),
    ...originOf(tables, step),
    ...usedNow(spec, step),
    ...createdMeta(tables, step),
  })
  return null
}

/** Increments the generation, and retains the current template in `past` if a pod still uses it. */
const nextGeneration = (tables: Tables, workload: Workload): Workload => {
  const { spec, generation, past } = workload
  const isInUse = hasLivePod(tables, spec.name, generation)
  const ended = { generation, pod: spec.pod, restart: spec.restart }
  return { ...workload, generation: generation + 1, past: isInUse ? [...past, ended] : past }
}

/** Stores a changed workload. Every change by a client wakes a workload that is scaled to zero. */
const put = (tables: Tables, workload: Workload, step: ApplyContext, cause: Cause = {}): void => {
  const before = tables.workloads.get(workload.spec.name)!
  const next = withRollout(tables, before, workload, step, cause)
  const { batch } = next
  const row = without(next, ['isAsleep', 'usedAtMs', 'batch'])
  tables.workloads.set(row.spec.name, {
    ...row,
    ...(batch && keepsBatch(before, row) ? { batch } : {}),
    ...scheduleStart(tables, before, row, step),
    ...usedNow(row.spec, step),
    ...modifiedMeta(tables, row, step),
  })
}

export const scaleWorkload = (tables: Tables, { name, count }: Scale, step: ApplyContext): Refusal | null => {
  const workload = tables.workloads.get(name)
  if (!workload) return notFound(name)
  if (workload.spec.kind === 'global')
    return refuse('E_INVALID', `${name} runs one pod per matching node and has no count`, { workload: name })
  if (!Number.isInteger(count) || count < 0 || count > COUNT_MAX)
    return refuse('E_INVALID', `count must be an integer from 0 to ${COUNT_MAX}`, { workload: name, count })
  if (workload.spec.count === count) return null
  put(tables, resize(tables, workload, count), step)
  return null
}

/**
 * Returns the count to store. An autoscaled workload keeps the count that the autoscaler chose, clamped to its limits.
 * A count of 0 stays 0 until a client raises it.
 */
const countOf = ({ spec, keepsCount }: Apply, before: Workload | undefined): number => {
  const { autoscale } = spec
  const isFound = autoscale && before?.spec.autoscale && before.spec.count > 0
  const count = before && (keepsCount || isFound) ? before.spec.count : spec.count
  return autoscale && count > 0 ? Math.min(autoscale.max, Math.max(autoscale.min, count)) : count
}

/**
 * Applies the leader's autoscaling decision. It is checked again, because a client may have changed the workload in the
 * meantime.
 */
export const autoscaleWorkload = (
  tables: Tables,
  { name, count: to, reason }: Autoscale,
  step: ApplyContext,
): Refusal | null => {
  const workload = tables.workloads.get(name)
  const { autoscale, count: from = to } = workload?.spec ?? {}
  const isWithin = autoscale !== undefined && to >= autoscale.min && to <= autoscale.max
  if (!workload || !isWithin || !Number.isInteger(to) || from === 0 || workload.stopped || workload.isAsleep)
    return refuse('E_CONFLICT', `${name} no longer takes ${to} pods by itself`, { workload: name })
  if (from === to) return null
  put(tables, { ...resize(tables, workload, to), autoscaled: { atMs: step.atMs, from, to, reason } }, step)
  // Restores the idle timer, which `put` has reset, because autoscaling does not count as use.
  const { usedAtMs } = workload
  if (usedAtMs !== undefined) tables.workloads.set(name, { ...tables.workloads.get(name)!, usedAtMs })
  return null
}

/**
 * Marks the workload as stopped, and the next plan stops its pods. With `stopGraceMs`, this command stops the pods
 * itself, because that grace period applies only to this stop.
 */
export const stopWorkload = (
  tables: Tables,
  { name, stopGraceMs }: Stop,
  step: ApplyContext,
): Refusal | null => {
  const workload = tables.workloads.get(name)
  if (!workload) return notFound(name)
  const badGrace = checkGrace(stopGraceMs)
  if (badGrace) return badGrace
  if (workload.stopped) return null
  const { hasStarted: _, ...ended } = workload
  put(tables, { ...ended, stopped: true }, step)
  if (stopGraceMs === undefined) return null
  const retired = { reason: `workload ${name} is stopped`, graceMs: stopGraceMs }
  for (const pod of podsOfWorkload(tables, name)) if (isOwner(pod)) retirePod(tables, pod, retired, step)
  return null
}

/**
 * Always starts a new generation. So running pods are replaced in a rolling update, a stopped workload starts, and
 * replicas that were in backoff or had completed run again.
 */
export const restartWorkload = (tables: Tables, { name }: Restart, step: ApplyContext): Refusal | null => {
  const workload = tables.workloads.get(name)
  if (!workload) return notFound(name)
  replacePods(tables, { ...workload, stopped: false }, step)
  return null
}

/** Starts a new generation with the same template. */
export const replacePods = (tables: Tables, workload: Workload, step: ApplyContext): void => {
  const { resumed: _, ...next } = nextGeneration(tables, workload)
  const { generation, keepsFrom = generation } = workload
  const reuse = workload.spec.pod.keepContainers ? { keepsFrom } : {}
  // A version that never became available is not marked as a restart, so it can still roll back to its predecessor.
  put(tables, { ...next, ...reuse }, step, wasAvailable(workload) ? { isRestart: true } : {})
}
