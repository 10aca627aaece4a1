/**
 * Carries out a plan. Optimistic locking ensures that what is applied is what was shown: each workload is written with
 * the index that its diff was based on.
 */
import { Failure, hasCode } from '../../../node/diagnostics/errors.ts'
import type { WorkloadView } from '../../../node/dialects/native/schema/api.ts'
import type { ConfigRequest, ConfigView } from '../../../node/dialects/native/schema/configs.ts'
import { client, fetchLatest, post } from './client.ts'

export type PlannedWorkload = {
  readonly name: string
  /** The workload to send, in the format of a workload file. `yaml` has the same for display. */
  readonly spec: unknown
  readonly yaml: string
  /** The version that the diff is based on. Null for a new workload. */
  readonly before: WorkloadView | null
  readonly changed: boolean
  /** One line for each changed field. */
  readonly differences: readonly string[]
  /** The pods that would start, stop or wait, and the node's warnings. */
  readonly effects: readonly string[]
}

export type PlannedConfig = {
  readonly kind: ConfigView['kind']
  readonly request: ConfigRequest
  /** The version that the diff is based on. Null for a new config. */
  readonly version: number | null
  readonly usedBy: readonly string[]
  /** Always true for a secret, whose stored value is unknown. */
  readonly changed: boolean
  /** The changed keys. Empty for a secret. */
  readonly values: readonly {
    readonly key: string
    readonly from: string | null
    readonly to: string | null
  }[]
}

export type Plan = {
  /** The equivalent CLI command. */
  readonly command: string
  /** In start order. */
  readonly workloads: readonly PlannedWorkload[]
  readonly configs: readonly PlannedConfig[]
  readonly warnings: readonly string[]
}

const stale = (name: string): Failure =>
  new Failure('E_STALE_PLAN', `${name} was changed by another client after the diff was shown`)

/** Returns the current index of each workload. Throws E_STALE_PLAN if one differs from the version in the plan. */
const fetchLocks = async ({ workloads }: Plan): Promise<ReadonlyMap<string, number>> => {
  const current = new Map((await fetchLatest<WorkloadView>('workloads')).map(view => [view.name, view]))
  const fingerprint = (view: WorkloadView | null | undefined): string =>
    JSON.stringify([view?.spec, view?.stopped])
  const changed = workloads.find(({ name, before }) => fingerprint(current.get(name)) !== fingerprint(before))
  if (changed !== undefined) throw stale(changed.name)
  return new Map(workloads.map(({ name }) => [name, current.get(name)?.modifiedIndex ?? 0]))
}

/** The API has no lock for configs, so their versions are compared immediately before the writes. */
const checkConfigs = async ({ configs }: Plan): Promise<void> => {
  for (const [kind, planned] of Map.groupBy(configs, config => config.kind)) {
    const versions = new Map(
      (await fetchLatest<ConfigView>(`${kind}s`)).map(each => [each.name, each.version]),
    )
    const changed = planned.find(({ request, version }) => (versions.get(request.name) ?? null) !== version)
    if (changed !== undefined) throw stale(changed.request.name)
  }
}

export type Applied = { readonly workload: string | null; readonly message: string }

/**
 * Reports each write as it succeeds, because an error does not undo earlier ones. Throws E_STALE_PLAN if another client
 * has changed an object of the plan.
 */
export const writePlan = async (plan: Plan, onApplied: (applied: Applied) => void): Promise<void> => {
  let locks = await fetchLocks(plan)
  await checkConfigs(plan)
  const configs = plan.configs.filter(({ changed }) => changed)
  for (const { kind, request } of configs)
    onApplied({ workload: null, message: (await post(`${kind}s`, request)).message })
  // A changed config raises the index of the workloads that use it.
  if (configs.length > 0) locks = await fetchLocks(plan)
  for (const { name, spec } of plan.workloads.filter(({ changed }) => changed)) {
    const checkIndex = locks.get(name) ?? 0
    const { message } = await client.apply({ spec, checkIndex }).catch(async thrown => {
      const isModified = async (): Promise<boolean> =>
        ((await fetchLatest<WorkloadView>('workloads')).find(each => each.name === name)?.modifiedIndex ??
          0) !== checkIndex
      // E_CONFLICT has other causes too, such as a port that is in use.
      throw hasCode(thrown, 'E_CONFLICT') && (await isModified()) ? stale(name) : thrown
    })
    onApplied({ workload: name, message })
  }
}
