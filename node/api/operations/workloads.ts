/** Workloads: what users ask for. Names are those that the caller uses; a bound caller's belong to its namespace. */
import {
  type Autoscale,
  namespaceOf,
  type RolloutAction,
  reviewSiteLabels,
  type State,
  versionBefore,
  type Workload,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'
import { Failure, hasCode, notFound } from '../../diagnostics/errors.ts'
import type { UntimedCommand } from '../gateway/gateway.ts'
import { type Json, omitUndefined } from '../manifests/json.ts'
import {
  type Accepted,
  acceptDocument,
  cacheDocument,
  type Translation,
} from '../manifests/shared-workload.ts'
import { isOwn, ownName } from '../requests/access.ts'
import { nearestWorkload } from '../requests/names.ts'
import { applyComputed, type ComputedApply } from './apply-workload.ts'
import { planApply } from './dry-run.ts'
import { checkImagesExist } from './images/availability.ts'
import {
  NO_DIGESTS,
  resolveDigests,
  unpinnedNotes,
  withDigests,
  withNewDigests,
  withoutDigests,
} from './images/digests.ts'
import { checkIsolation, checkRollback, withNodeAccess } from './isolation.ts'
import { checkChange, withinLimits } from './limits/limits.ts'
import { withInternalNetworks } from './networks/internal.ts'
import {
  type Call,
  OPERATOR,
  type OperationDeps,
  operation,
  readForWrite,
  submit,
  VIEWER,
  type Written,
  writeOf,
} from './operation.ts'
import { checkScheduleTimes } from './schedules/check-times.ts'
import {
  checkWorkloadRules,
  checkWorkloadSites,
  findAddedWorkloadHosts,
  formatSiteWarnings,
  withHostClaims,
} from './services/site-admission.ts'
import { checkNeighbours } from './tenancy/neighbours.ts'

export type WorkloadChange = Written & {
  /** With its namespace. */
  readonly name: string
  /** As it was; null: there was none. */
  readonly before: Workload | null
}

export type ApplyInput = {
  readonly spec: WorkloadSpec
  /** The count of a workload that exists stays as it is. */
  readonly keepsCount: boolean
  /** Refuse when the workload is newer than this; 0: it must not exist; null: no check. */
  readonly checkIndex: number | null
  /** The key of the object with which it is removed. Absent: as it is. */
  readonly owner?: string
  /** Adds to `asked` the fields of the present spec that the client cannot describe. Returns `asked` itself when there are none. */
  withOtherFields?(present: WorkloadSpec, asked: WorkloadSpec): WorkloadSpec
}

/** A document of a dialect, as a whole: fields that it omits are removed. */
export type DocumentInput = Named & {
  readonly translation: Translation
  /** With the defaults of the original server. */
  readonly document: Json
  /** As `checkIndex` above. */
  readonly lock: number | null
  /** Containers without an image are commands of the host. Absent: the dialect has none. */
  readonly hasCommands?: true
  /** The key of the object with which it is removed. Absent: as it is. */
  readonly owner?: string
  /** No pod runs after it. Absent: the workload runs. */
  readonly stopped?: true
  /** `imageDigest` by image, for clients that choose among the images that are here. Absent: registries are asked. */
  readonly imageDigests?: ReadonlyMap<string, string>
}

export type Applied = WorkloadChange & {
  readonly spec: WorkloadSpec
  /** For the client: images of which nodes may run different versions, and proxy labels without effect. */
  readonly notes: readonly string[]
}

type WorkloadIntent = Extract<UntimedCommand, { readonly name: string }>
type Named = { readonly name: string }

type Scaling = Named & { readonly count: number }
type Autoscaling = Named & { readonly autoscale: Autoscale | null }
type Rollback = Named & { readonly version: number | null }
type Steering = Named & { readonly action: RolloutAction }

export const workloadOperations = (deps: OperationDeps) => {
  const { gateway, clock } = deps
  const rowOf = (name: string): Workload | null => gateway.state().workloads.get(name) ?? null
  const wholeName = (name: string, { caller }: Call): string => ownName(name, caller)

  const change = async (call: Call, intent: WorkloadIntent): Promise<WorkloadChange> => {
    const before = rowOf(intent.name)
    const index = await submit(deps, call, intent)
    const changed = intent.type === 'workload/Remove' || (rowOf(intent.name)?.modifiedIndex ?? index) >= index
    return { index, changed, name: intent.name, before }
  }

  const applyOn = (
    row: Workload | null,
    name: string,
    { spec: asked, keepsCount, owner, withOtherFields }: ApplyInput,
  ) => {
    const described = { ...asked, name, count: (keepsCount ? row?.spec.count : null) ?? asked.count }
    // Digests follow their images, not the rule for fields.
    const spec =
      row === null ? described : (withOtherFields?.(withoutDigests(row.spec), described) ?? described)
    const apply = { spec, ...(keepsCount ? { keepsCount } : {}), ...omitUndefined({ owner }) }
    return { apply, dependsOnRow: spec !== described }
  }

  const submitComputed = async (
    call: Call,
    input: ComputedApply,
    {
      imageDigests,
      hasCommands = false,
    }: {
      readonly imageDigests?: DocumentInput['imageDigests'] | undefined
      readonly hasCommands?: boolean
    } = {},
  ): Promise<Applied> => {
    const before = rowOf(input.name)
    const first = input.compute(before)
    const checked: ComputedApply['compute'] = row => {
      const { apply, dependsOnRow } = row === before ? first : input.compute(row)
      checkIsolation(call, row, apply.spec)
      const state = gateway.state()
      checkNeighbours(call.caller, state, row, apply.spec)
      checkWorkloadSites(state, row, apply.spec)
      const limited = withInternalNetworks(state, withinLimits(state, row, apply))
      const spec = withNodeAccess(call, state, { row, spec: limited, hasCommands })
      return { apply: { ...apply, spec }, dependsOnRow }
    }
    const { spec } = checked(before).apply
    await checkScheduleTimes(before?.spec, spec)
    await checkWorkloadRules(before, spec)
    const digests =
      imageDigests === undefined
        ? await resolveDigests(deps, spec, before?.spec ?? null, gateway.state())
        : { ...NO_DIGESTS, found: imageDigests }
    const compute = (row: Workload | null) => {
      const { apply, dependsOnRow } = checked(row)
      return { apply: { ...apply, spec: withDigests(apply.spec, row?.spec ?? null, digests) }, dependsOnRow }
    }
    const hosts = findAddedWorkloadHosts(before, spec)
    const claim = { owner: `workload/${input.name}`, namespace: namespaceOf(input.name), hosts }
    const { index, apply } = await withHostClaims(deps, call, claim, () =>
      applyComputed(gateway, { ...input, compute }, writeOf(call)),
    )
    const changed = (rowOf(input.name)?.modifiedIndex ?? index) >= index
    const notes = [
      ...unpinnedNotes(digests, gateway.state()),
      ...formatSiteWarnings(reviewSiteLabels(apply.spec)),
    ]
    return { index, changed, name: input.name, before, spec: apply.spec, notes }
  }

  /** As if it were applied again, with the images that its names mean now. */
  const renewImages = async (call: Call, name: string): Promise<WorkloadChange | null> => {
    const row = rowOf(name)
    if (row === null) return null
    const digests = await resolveDigests(deps, withoutDigests(row.spec), null, gateway.state())
    if (withNewDigests(row.spec, digests) === row.spec) return null
    await checkImagesExist(deps, row.spec, withNewDigests(row.spec, digests))
    const compute = (present: Workload | null) => {
      if (present === null) throw unknownWorkload(name, gateway.state())
      return { apply: { spec: withNewDigests(present.spec, digests) }, dependsOnRow: true }
    }
    const { index } = await applyComputed(gateway, { name, lock: null, compute }, writeOf(call))
    return { index, changed: true, name, before: row }
  }

  return {
    /** Those that the caller may see. */
    list: operation('list workloads', VIEWER, ({ caller }): readonly Workload[] =>
      [...gateway.state().workloads.values()].filter(({ spec }) => isOwn(spec.name, caller)),
    ),
    get: operation('read workloads', VIEWER, (call, { name }: Named): Workload => {
      const whole = wholeName(name, call)
      const workload = rowOf(whole)
      if (workload === null) throw unknownWorkload(whole, gateway.state())
      return workload
    }),
    apply: operation('change workloads', OPERATOR, (call, input: ApplyInput): Promise<Applied> => {
      const name = wholeName(input.spec.name, call)
      const compute = (row: Workload | null) => applyOn(row, name, input)
      return submitComputed(call, { name, lock: input.checkIndex, compute }, { hasCommands: true })
    }),
    /** By the rule of `manifests/rule.ts`. */
    applyDocument: operation('change workloads', OPERATOR, async (call, input: DocumentInput) => {
      const { translation, document, lock, stopped, owner, imageDigests, hasCommands } = input
      const name = wholeName(input.name, call)
      let accepted: Accepted | undefined
      const compute = (row: Workload | null) => {
        accepted = acceptDocument(translation, row, document, row && withoutDigests(row.spec))
        const { spec, manifest } = accepted.change
        const rest = omitUndefined({ stopped, owner })
        return { apply: { spec: { ...spec, name }, manifest, ...rest }, dependsOnRow: true }
      }
      const how = { imageDigests, ...(hasCommands ? { hasCommands } : {}) }
      const applied = await submitComputed(call, { name, lock, compute }, how)
      const { change, warnings } = accepted!
      const row = rowOf(name)
      if (applied.before === null && row !== null)
        cacheDocument(translation, row, change, withoutDigests(row.spec))
      return { ...applied, warnings: [...warnings, ...applied.notes] }
    }),
    /** Writes nothing. */
    planApply: operation('change workloads', OPERATOR, async (call, input: ApplyInput) => {
      const state = await readForWrite(deps, call)
      const name = wholeName(input.spec.name, call)
      const row = state.workloads.get(name) ?? null
      const { apply } = applyOn(row, name, input)
      checkIsolation(call, row, apply.spec)
      await checkScheduleTimes(row?.spec, apply.spec)
      checkNeighbours(call.caller, state, row, apply.spec)
      checkWorkloadSites(state, row, apply.spec)
      await checkWorkloadRules(row, apply.spec)
      const change = {
        row,
        spec: withInternalNetworks(state, withinLimits(state, row, apply)),
        hasCommands: true,
      }
      const allowed = withNodeAccess(call, state, change)
      const spec = withDigests(allowed, row?.spec ?? null, NO_DIGESTS)
      const { checkIndex } = input
      return planApply(state, { type: 'workload/Apply', ...apply, spec, checkIndex, atMs: clock.wallMs() })
    }),
    scale: operation('scale workloads', OPERATOR, (call, { name, count }: Scaling) => {
      if (!Number.isSafeInteger(count) || count < 0)
        throw new Failure('E_INVALID', 'count must be a whole number that is not negative', {
          facts: { field: 'count' },
        })
      const whole = wholeName(name, call)
      checkChange(gateway.state(), rowOf(whole), { count })
      return change(call, { type: 'workload/Scale', name: whole, count })
    }),
    /** Null: the count stays from now on. */
    autoscale: operation('scale workloads', OPERATOR, (call, { name: asked, autoscale }: Autoscaling) => {
      const name = wholeName(asked, call)
      const compute = (row: Workload | null) => {
        if (row === null) throw unknownWorkload(name, gateway.state())
        const { autoscale: _former, ...spec } = row.spec
        const stopped = row.stopped ? { stopped: true as const } : {}
        const next = autoscale === null ? spec : { ...spec, autoscale }
        return { apply: { spec: next, ...stopped }, dependsOnRow: true }
      }
      return submitComputed(call, { name, lock: null, compute })
    }),
    stop: operation('stop workloads', OPERATOR, (call, { name }: Named) =>
      change(call, { type: 'workload/Stop', name: wholeName(name, call) }),
    ),
    /** Starts a stopped one, and replaces the pods of a running one. Their images are those that the registries have now. */
    restart: operation('restart workloads', OPERATOR, async (call, { name }: Named) => {
      const whole = wholeName(name, call)
      checkChange(gateway.state(), rowOf(whole), { stopped: false })
      return (await renewImages(call, whole)) ?? change(call, { type: 'workload/Restart', name: whole })
    }),
    /** To a generation; null: to the last whose pods stayed up. */
    rollback: operation('roll workloads back', OPERATOR, async (call, { name: asked, version }: Rollback) => {
      const name = wholeName(asked, call)
      const row = rowOf(name)
      const target =
        version === null
          ? row && versionBefore(row)
          : row?.versions?.find(({ generation }) => generation === version)
      if (target) {
        checkRollback(call, gateway.state(), row, target.spec)
        checkWorkloadSites(gateway.state(), row, { ...target.spec, name })
        withinLimits(gateway.state(), row, { spec: { ...target.spec, count: row?.spec.count ?? 0 } })
        await checkImagesExist(deps, row?.spec, target.spec)
      }
      return change(call, { type: 'workload/Rollback', name, version })
    }),
    /** Pauses, resumes, aborts or promotes an update. */
    steer: operation('steer updates', OPERATOR, async (call, { name: asked, action }: Steering) => {
      const name = wholeName(asked, call)
      const row = rowOf(name)
      if (row === null) throw unknownWorkload(name, gateway.state())
      const target = action === 'abort' ? versionBefore(row) : null
      if (target !== null) await checkImagesExist(deps, row.spec, target.spec)
      try {
        return await change(call, { type: 'workload/Rollout', name, action })
      } catch (thrown) {
        throw withAdvice(thrown, row, action)
      }
    }),
    remove: operation('remove workloads', OPERATOR, (call, { name }: Named) =>
      change(call, { type: 'workload/Remove', name: wholeName(name, call) }),
    ),
  }
}

/** What helps when the update is not in a state for the action. */
const withAdvice = (thrown: unknown, { spec, isPaused }: Workload, action: RolloutAction): unknown => {
  if (!hasCode(thrown, 'E_CONFLICT') || thrown.hint !== undefined) return thrown
  const { name } = spec
  const advice = {
    pause: `tutti explain ${name}`,
    resume: `tutti explain ${name} · tutti restart ${name}`,
    abort: `tutti history ${name} · tutti rollback ${name}`,
    promote: isPaused ? `tutti resume ${name}` : `tutti explain ${name}`,
  }[action]
  return new Failure(thrown.code, { message: thrown.message, try: advice, facts: thrown.facts })
}

const unknownWorkload = (name: string, state: State): Failure => {
  const guess = nearestWorkload(name, state)
  return notFound({
    message: `there is no workload ${name}`,
    try: guess === null ? 'tutti workloads' : `did you mean "${guess}"?`,
    facts: { workload: name, ...(guess === null ? {} : { guess }) },
  })
}
