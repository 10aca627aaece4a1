/** Commands that change workloads. Plans then start and stop their pods. */

import { isOwner } from '../../model/lifecycle.ts'
import type { Pod } from '../../model/pod.ts'
import type { Origin, Version, Workload } from '../../model/workload.ts'
import { isSame } from '../../primitives/canonical.ts'
import { sameLease } from '../../rules/pods/lease.ts'
import { dependencyCycle, startsAfter } from '../../rules/workloads/dependencies.ts'
import { versionBefore, wasAvailable } from '../../rules/workloads/rollout.ts'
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
import { type ApplyContext, refuse } from '../step.ts'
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

/** Creates or changes a workload, and starts it unless the command says otherwise. Equal values change nothing. */
export const applyWorkload = (tables: Tables, command: Apply, step: ApplyContext): Refusal | null => {
  const { checkIndex } = command
  const before = tables.workloads.get(command.spec.name)
  const spec = { ...command.spec, count: countOf(command, before) }
  const conflict = checkIndex === null ? null : checkWorkloadLock(tables, spec.name, before, checkIndex)
  if (conflict) return conflict
  const problem = validateSpec(spec)[0]
  if (problem) return refuse('E_INVALID', `${problem.path}: ${problem.message}`, { path: problem.path })
  const unfit = checkManifest(command.manifest) ?? checkOwner(tables, `workload/${spec.name}`, command.owner)
  if (unfit) return unfit
  const [volume] = spec.update.blueGreen ? ownVolumes(tables, spec, 1) : []
  if (volume !== undefined)
    return refuse('E_INVALID', `update.blueGreen: two pods would write to volume ${volume}`, {
      path: 'update.blueGreen',
    })
  const circle = dependencyCycle(tables, { spec })
  if (circle) return refuse('E_INVALID', `dependsOn: ${circle.join(' needs ')}`, { path: 'dependsOn' })
  const schedule = dependencyCycle(tables, { spec }, startsAfter)
  if (schedule)
    return refuse('E_INVALID', `schedule.after: ${schedule.join(' waits for ')}`, { path: 'schedule.after' })
  const wanted = { spec, stopped: command.stopped ?? false, ...documentsAfter(before ?? {}, command) }
  if (!before) return createWorkload(tables, wanted, step)
  if (before.spec.kind !== spec.kind)
    return refuse(
      'E_INVALID',
      `${spec.name} is a ${before.spec.kind} workload and cannot become ${spec.kind}: remove it first`,
      {
        workload: spec.name,
        path: 'kind',
      },
    )
  return changeWorkload(tables, before, wanted, step)
}

/** What a client writes of a workload. */
type Wanted = Pick<Workload, 'spec' | 'stopped' | 'manifests' | 'owner'>

const changeWorkload = (
  tables: Tables,
  before: Workload,
  wanted: Wanted,
  step: ApplyContext,
  cause: Cause = {},
): Refusal | null => {
  const { spec } = wanted
  if (isSame({ ...before, ...wanted }, before)) return null
  const service = assignWorkload(tables, spec, before)
  if ('refusal' in service) return service.refusal
  const isOther = !sameTemplate(before.spec.pod, spec.pod)
  const isReplaced = (isOther && !isAdjustable(before.spec, spec)) || !sameLease(before.spec, spec)
  const adjusted = isOther && !isReplaced ? { ...spec, generation: before.generation } : null
  const crowded = adjusted && checkAdjusted(tables, adjusted)
  if (crowded) return crowded
  const next = isReplaced ? nextGeneration(tables, rememberVersion(tables, before, spec, step.atMs)) : before
  const {
    hasStarted: _started,
    assigned: _assigned,
    keepsFrom,
    ...resized
  } = resize(tables, next, spec.count)
  const kept = isReplaced || keepsFrom === undefined ? {} : { keepsFrom }
  const started = staysStarted(tables, before, wanted) ? { hasStarted: true as const } : {}
  const origin = isReplaced ? originOf(tables, step) : {}
  const proven = isReplaced && isProven(before, spec) ? { isProven: true as const } : {}
  const row = { ...resized, ...wanted, ...started, ...service, ...origin, ...kept }
  put(tables, row, step, { ...proven, ...cause })
  if (adjusted) adjustPods(tables, adjusted, step)
  return null
}

const originOf = (tables: Tables, { atMs, by }: ApplyContext): { readonly origin?: Origin } =>
  isOldEntry(tables) ? {} : { origin: { atMs, ...(by === undefined ? {} : { by }) } }

/** A workload that runs already does not wait for what it depends on, not even when that is new. */
const staysStarted = (tables: Tables, before: Workload, { spec, stopped }: Wanted): boolean =>
  spec.dependsOn !== undefined &&
  !stopped &&
  !before.stopped &&
  (before.hasStarted === true || podsOfWorkload(tables, spec.name).some(isOwnPod(before)))

/** Pods of an earlier workload with this name may still be stopping. */
const isOwnPod =
  ({ createdIndex }: Workload) =>
  (pod: Pod): boolean =>
    pod.createdIndex > createdIndex

/** Everything but the count and its limits is as it was then. Documents of dialects that wrote it only later stay. */
export const returnTo = (
  tables: Tables,
  workload: Workload,
  version: Version,
  step: ApplyContext,
  cause: Cause,
): Refusal | null => {
  const { name, count, autoscale } = workload.spec
  const { autoscale: _former, ...earlier } = version.spec
  const manifests = { ...workload.manifests, ...version.manifests }
  const documents = Object.keys(manifests).length > 0 ? { manifests } : {}
  // How many pods run is no part of a version.
  const spec = { ...earlier, name, count, ...(autoscale === undefined ? {} : { autoscale }) }
  const wanted = { spec, stopped: false, ...documents }
  return changeWorkload(tables, workload, wanted, step, cause)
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
  // Its pods are known already, so no client must promote them.
  if (target) return returnTo(tables, workload, target, step, isGated(target) ? { isPromoted: true } : {})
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

/** Pods of an earlier workload with this name may still be stopping. The new generation is higher than theirs. */
export const createWorkload = (tables: Tables, wanted: Wanted, step: ApplyContext): Refusal | null => {
  const { spec } = wanted
  const service = assignWorkload(tables, spec, undefined)
  if ('refusal' in service) return service.refusal
  const earlier = podsOfWorkload(tables, spec.name).map(pod => pod.generation)
  const generation = earlier.reduce((highest, next) => Math.max(highest, next), 0) + 1
  tables.workloads.set(spec.name, {
    ...wanted,
    ...service,
    generation,
    past: [],
    pending: [],
    ...scheduleStart(tables, undefined, wanted, step),
    ...originOf(tables, step),
    ...usedNow(spec, step),
    ...createdMeta(tables, step),
  })
  return null
}

/** Keeps the present template while a pod uses it. */
const nextGeneration = (tables: Tables, workload: Workload): Workload => {
  const { spec, generation, past } = workload
  const isInUse = hasLivePod(tables, spec.name, generation)
  const ended = { generation, pod: spec.pod, restart: spec.restart }
  return { ...workload, generation: generation + 1, past: isInUse ? [...past, ended] : past }
}

/** Each change by a client wakes a sleeping workload. */
const put = (tables: Tables, workload: Workload, step: ApplyContext, cause: Cause = {}): void => {
  const before = tables.workloads.get(workload.spec.name)!
  const {
    isAsleep: _asleep,
    usedAtMs: _usedAtMs,
    batch,
    ...row
  } = withRollout(tables, before, workload, step, cause)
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
    return refuse('E_INVALID', `a count is a whole number from 0 to ${COUNT_MAX}`, { workload: name, count })
  if (workload.spec.count === count) return null
  put(tables, resize(tables, workload, count), step)
  return null
}

/**
 * A workload that scales itself stays within its limits, and keeps the count that the cluster has found. One without pods has none until a
 * client asks for some.
 */
const countOf = ({ spec, keepsCount }: Apply, before: Workload | undefined): number => {
  const { autoscale } = spec
  const isFound = autoscale && before?.spec.autoscale && before.spec.count > 0
  const count = before && (keepsCount || isFound) ? before.spec.count : spec.count
  return autoscale && count > 0 ? Math.min(autoscale.max, Math.max(autoscale.min, count)) : count
}

/** By the leader. A client may have changed the workload meanwhile. */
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
  // It may still fall asleep at the same time, because nobody has used it.
  const { usedAtMs } = workload
  if (usedAtMs !== undefined) tables.workloads.set(name, { ...tables.workloads.get(name)!, usedAtMs })
  return null
}

/** The next plan stops its pods. With a grace of its own, this command stops them, because the grace is for this stop only. */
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
 * Always begins a new generation. So running pods are replaced one by one, and a stopped workload starts. Slots run again that were in
 * back-off or done.
 */
export const restartWorkload = (tables: Tables, { name }: Restart, step: ApplyContext): Refusal | null => {
  const workload = tables.workloads.get(name)
  if (!workload) return notFound(name)
  replacePods(tables, { ...workload, stopped: false }, step)
  return null
}

/** A new generation with the same template. */
export const replacePods = (tables: Tables, workload: Workload, step: ApplyContext): void => {
  const { resumed: _, ...next } = nextGeneration(tables, workload)
  const { generation, keepsFrom = generation } = workload
  const kept = workload.spec.pod.keepContainers ? { keepsFrom } : {}
  // A version that has never stayed up may go back to the one before.
  put(tables, { ...next, ...kept }, step, wasAvailable(workload) ? { isRestart: true } : {})
}
