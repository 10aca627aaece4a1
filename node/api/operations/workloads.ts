/**
 * Workload operations: apply, scale, stop, restart, roll back and remove. Names are resolved in the caller's namespace,
 * if it is bound to one.
 */
import {
  type Autoscale,
  namespaceOf,
  policiesAfterRollback,
  type RolloutAction,
  reviewSiteLabels,
  type State,
  versionBefore,
  type Workload,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'
import { Failure, hasCode, invalidField, notFound } from '../../diagnostics/errors.ts'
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
import { checkDeclaredPolicies } from './volumes/policies.ts'

export type WorkloadChange = Written & {
  /** The name, including its namespace. */
  readonly name: string
  /** The workload before the change, or null if it did not exist. */
  readonly before: Workload | null
}

export type ApplyInput = {
  readonly spec: WorkloadSpec
  /** If true, an existing workload keeps its replica count. */
  readonly keepsCount: boolean
  /**
   * An optimistic lock: the write is rejected if the workload was modified after this index. 0 requires a new workload,
   * and null disables the check.
   */
  readonly checkIndex: number | null
  /** The key of the owner object, with which the workload is removed. If absent, the owner is unchanged. */
  readonly owner?: string
  /**
   * Adds to `desired` the fields of the current spec that the client cannot express. Returns the same `desired` object
   * if there are none.
   */
  withOtherFields?(current: WorkloadSpec, desired: WorkloadSpec): WorkloadSpec
}

/** A complete document of a dialect (a supported API). Fields that it omits are removed. */
export type DocumentInput = Named & {
  readonly translation: Translation
  /** The document, with the original server's defaults filled in. */
  readonly document: Json
  /** An optimistic lock, like `ApplyInput.checkIndex`. */
  readonly lock: number | null
  /** Set if the dialect supports host commands: containers without an image. */
  readonly hasCommands?: true
  /** The key of the owner object, with which the workload is removed. If absent, the owner is unchanged. */
  readonly owner?: string
  /** If set, the workload is stored as stopped and runs no pods. */
  readonly stopped?: true
  /**
   * Digests by image name, for clients that choose among the images in the cluster. If absent, registries are queried.
   */
  readonly imageDigests?: ReadonlyMap<string, string>
}

export type Applied = WorkloadChange & {
  readonly spec: WorkloadSpec
  /** Warnings for the client: unpinned images, and reverse proxy labels that have no effect. */
  readonly notes: readonly string[]
}

type WorkloadIntent = Extract<UntimedCommand, { readonly name: string }>
type Named = { readonly name: string }

type SubmitOptions = {
  readonly imageDigests?: DocumentInput['imageDigests'] | undefined
  readonly hasCommands?: boolean | undefined
}
type Scaling = Named & { readonly count: number }
type Autoscaling = Named & { readonly autoscale: Autoscale | null }
type Rollback = Named & { readonly version: number | null }
type RolloutInput = Named & { readonly action: RolloutAction }

export const workloadOperations = (deps: OperationDeps) => {
  const { gateway, clock } = deps
  const rowOf = (name: string): Workload | null => gateway.state().workloads.get(name) ?? null
  const qualify = (name: string, { caller }: Call): string => ownName(name, caller)

  const change = async (call: Call, intent: WorkloadIntent): Promise<WorkloadChange> => {
    const before = rowOf(intent.name)
    const index = await submit(deps, call, intent)
    const changed = intent.type === 'workload/Remove' || (rowOf(intent.name)?.modifiedIndex ?? index) >= index
    return { index, changed, name: intent.name, before }
  }

  const applyOn = (
    row: Workload | null,
    name: string,
    { spec: given, keepsCount, owner, withOtherFields }: ApplyInput,
  ) => {
    const described = { ...given, name, count: (keepsCount ? row?.spec.count : null) ?? given.count }
    // Digests are left out of the merge, because `withDigests` derives them from the image names.
    const spec =
      row === null ? described : (withOtherFields?.(withoutDigests(row.spec), described) ?? described)
    const apply = { spec, ...(keepsCount ? { keepsCount } : {}), ...omitUndefined({ owner }) }
    return { apply, dependsOnRow: spec !== described }
  }

  const submitComputed = async (
    call: Call,
    input: ComputedApply,
    { imageDigests, hasCommands = false }: SubmitOptions = {},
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
    await checkDeclaredPolicies(call.caller, gateway.state(), before, spec)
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

  /** Applies the workload again with freshly resolved image digests. Returns null if no digest has changed. */
  const renewImages = async (call: Call, name: string): Promise<WorkloadChange | null> => {
    const row = rowOf(name)
    if (row === null) return null
    const digests = await resolveDigests(deps, withoutDigests(row.spec), null, gateway.state())
    if (withNewDigests(row.spec, digests) === row.spec) return null
    await checkImagesExist(deps, row.spec, withNewDigests(row.spec, digests))
    const compute = (current: Workload | null) => {
      if (current === null) throw unknownWorkload(name, gateway.state())
      return { apply: { spec: withNewDigests(current.spec, digests) }, dependsOnRow: true }
    }
    const { index } = await applyComputed(gateway, { name, lock: null, compute }, writeOf(call))
    return { index, changed: true, name, before: row }
  }

  return {
    /** Lists the workloads that the caller may see. */
    list: operation('list workloads', VIEWER, ({ caller }): readonly Workload[] =>
      [...gateway.state().workloads.values()].filter(({ spec }) => isOwn(spec.name, caller)),
    ),
    get: operation('read workloads', VIEWER, (call, { name }: Named): Workload => {
      const fullName = qualify(name, call)
      const workload = rowOf(fullName)
      if (workload === null) throw unknownWorkload(fullName, gateway.state())
      return workload
    }),
    apply: operation('change workloads', OPERATOR, (call, input: ApplyInput): Promise<Applied> => {
      const name = qualify(input.spec.name, call)
      const compute = (row: Workload | null) => applyOn(row, name, input)
      return submitComputed(call, { name, lock: input.checkIndex, compute }, { hasCommands: true })
    }),
    /** Merges a dialect's document into the workload, as `manifests/shared-workload.ts` describes. */
    applyDocument: operation('change workloads', OPERATOR, async (call, input: DocumentInput) => {
      const { translation, document, lock, stopped, owner, imageDigests, hasCommands } = input
      const name = qualify(input.name, call)
      let accepted: Accepted | undefined
      const compute = (row: Workload | null) => {
        accepted = acceptDocument(translation, row, document, row && withoutDigests(row.spec))
        const { spec, manifest } = accepted.change
        const rest = omitUndefined({ stopped, owner })
        return { apply: { spec: { ...spec, name }, manifest, ...rest }, dependsOnRow: true }
      }
      const applied = await submitComputed(call, { name, lock, compute }, { imageDigests, hasCommands })
      const row = rowOf(name)
      // An update may leave references that only a full rendering repairs.
      if (row !== null && (applied.before === null || translation.repair === undefined))
        cacheDocument(translation, row, accepted!, withoutDigests(row.spec))
      return { ...applied, warnings: [...accepted!.warnings, ...applied.notes] }
    }),
    /** A dry run of `apply`, which writes nothing. */
    planApply: operation('change workloads', OPERATOR, async (call, input: ApplyInput) => {
      const state = await readForWrite(deps, call)
      const name = qualify(input.spec.name, call)
      const row = state.workloads.get(name) ?? null
      const { apply } = applyOn(row, name, input)
      checkIsolation(call, row, apply.spec)
      await checkScheduleTimes(row?.spec, apply.spec)
      checkNeighbours(call.caller, state, row, apply.spec)
      checkWorkloadSites(state, row, apply.spec)
      await checkWorkloadRules(row, apply.spec)
      await checkDeclaredPolicies(call.caller, state, row, apply.spec)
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
        throw invalidField('count', 'count must be a non-negative integer')
      const fullName = qualify(name, call)
      checkChange(gateway.state(), rowOf(fullName), { count })
      return change(call, { type: 'workload/Scale', name: fullName, count })
    }),
    /** Sets the autoscaling policy. Null disables autoscaling and keeps the current count. */
    autoscale: operation('scale workloads', OPERATOR, (call, { name: given, autoscale }: Autoscaling) => {
      const name = qualify(given, call)
      const compute = (row: Workload | null) => {
        if (row === null) throw unknownWorkload(name, gateway.state())
        const { autoscale: _previous, ...spec } = row.spec
        const stopped = row.stopped ? { stopped: true as const } : {}
        const next = autoscale === null ? spec : { ...spec, autoscale }
        return { apply: { spec: next, ...stopped }, dependsOnRow: true }
      }
      return submitComputed(call, { name, lock: null, compute })
    }),
    stop: operation('stop workloads', OPERATOR, (call, { name }: Named) =>
      change(call, { type: 'workload/Stop', name: qualify(name, call) }),
    ),
    /** Starts a stopped workload, or replaces the pods of a running one. Image names are resolved again. */
    restart: operation('restart workloads', OPERATOR, async (call, { name }: Named) => {
      const fullName = qualify(name, call)
      checkChange(gateway.state(), rowOf(fullName), { stopped: false })
      return (await renewImages(call, fullName)) ?? change(call, { type: 'workload/Restart', name: fullName })
    }),
    /** Rolls back to a generation. Null selects the last one whose pods became available. */
    rollback: operation('roll workloads back', OPERATOR, async (call, { name: given, version }: Rollback) => {
      const name = qualify(given, call)
      const row = rowOf(name)
      const target =
        version === null
          ? row && versionBefore(row)
          : row?.versions?.find(({ generation }) => generation === version)
      if (target) {
        checkRollback(call, gateway.state(), row, target.spec)
        checkWorkloadSites(gateway.state(), row, { ...target.spec, name })
        withinLimits(gateway.state(), row, { spec: { ...target.spec, count: row?.spec.count ?? 0 } })
        const { volumePolicies = [] } = policiesAfterRollback(row!.spec, target.spec)
        await checkDeclaredPolicies(call.caller, gateway.state(), row, {
          ...target.spec,
          name,
          volumePolicies,
        })
        await checkImagesExist(deps, row?.spec, target.spec)
      }
      return change(call, { type: 'workload/Rollback', name, version })
    }),
    /** Pauses, resumes, aborts or promotes an update. */
    steer: operation('control rollouts', OPERATOR, async (call, { name: given, action }: RolloutInput) => {
      const name = qualify(given, call)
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
      change(call, { type: 'workload/Remove', name: qualify(name, call) }),
    ),
  }
}

/** Adds a hint to the error for an action that the rollout's current state does not allow. */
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
