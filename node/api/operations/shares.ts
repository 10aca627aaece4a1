/**
 * Fair sharing: each tenant's usage, entitlement and settings (weight, guarantee, limit). A tenant is a namespace or a
 * Mesos role.
 */
import {
  DEFAULT_TENANT,
  type Part,
  partsOf,
  type Resources,
  reservationsOf,
  SHARE_KIND,
  type ShareSettings,
  type State,
  shareObjectOf,
  type Tenant,
  tenantOfObject,
  tenantOfRole,
  tenantsOf,
} from '../../../scheduler/index.ts'
import { invalid, notFound } from '../../diagnostics/errors.ts'
import { nearest } from '../manifests/nearest.ts'
import {
  type Call,
  CLUSTER_OPERATOR,
  CLUSTER_VIEWER,
  type OperationDeps,
  operation,
  readForWrite,
  type Written,
} from './operation.ts'
import { putStored, removeStored } from './store/objects.ts'

export type TenantShare = {
  readonly tenant: Tenant
  readonly part: Part
  /** Null if the tenant has no settings of its own. */
  readonly settings: ShareSettings | null
  /** The total capacity of all live nodes. */
  readonly total: Resources
  /** The names of the nodes on which the tenant's Mesos frameworks have reserved resources. */
  readonly reservedOn: readonly string[]
}

type ShareChange = {
  readonly tenant: string
  /** If absent, the weight is unchanged. */
  readonly weight?: number
  /** An empty object removes the guarantee or limit. If absent, it is unchanged. */
  readonly guarantee?: Partial<Resources>
  readonly limit?: Partial<Resources>
  /** Allows guarantees that exceed the cluster's current capacity. */
  readonly isForced?: boolean
}

const TENANT_LENGTH_MAX = 60
const RESOURCES = ['cpuMillis', 'memoryBytes'] as const

const totalOf = ({ nodes }: State): Resources => {
  const total = { cpuMillis: 0, memoryBytes: 0 }
  for (const { state, capacity } of nodes.values())
    if (state === 'alive') for (const key of RESOURCES) total[key] += capacity[key]
  return total
}

const settingsOf = (state: State, tenant: string): ShareSettings | null =>
  SHARE_KIND.get(state, shareObjectOf(tenant))?.spec.share ?? null

/** Returns the shares of all tenants, sorted by name. */
export const sharesOf = (state: State): readonly TenantShare[] => {
  const tenants = tenantsOf(state)
  const total = totalOf(state)
  const parts = partsOf(tenants, total)
  return tenants.map(tenant => ({
    tenant,
    part: parts.get(tenant.name)!,
    settings: settingsOf(state, tenant.name),
    total,
    reservedOn: reservedOn(state, tenant.name),
  }))
}

const reservedOn = (state: State, tenant: string): readonly string[] =>
  [...reservationsOf(state)]
    .filter(([, { parts }]) => parts.some(({ role }) => tenantOfRole(role) === tenant))
    .map(([node]) => state.nodes.get(node)?.name ?? node)
    .sort()

const isEmpty = (resources: Partial<Resources>): boolean => Object.keys(resources).length === 0

const changed = (before: ShareSettings, change: ShareChange): ShareSettings => {
  const { weight, guarantee = {}, limit = {} } = { ...before, ...change }
  return {
    ...(weight === undefined ? {} : { weight }),
    ...(isEmpty(guarantee) ? {} : { guarantee }),
    ...(isEmpty(limit) ? {} : { limit }),
  }
}

/** Validates the name by the rules for Mesos role names. */
const checkTenant = (name: string): void => {
  const parts = name.split('/')
  if (name.length <= TENANT_LENGTH_MAX && parts.every(part => /^(?!-|\.{1,2}$)[^\s\p{C}]+$/u.test(part)))
    return
  throw invalid({
    message: `"${name.slice(0, TENANT_LENGTH_MAX)}" is neither a namespace nor a role`,
    why: 'a role has no spaces, and none of its parts begins with -',
    try: 'tutti shares set prod --weight 2',
  })
}

/**
 * Checks that all guarantees fit the cluster. For nested tenants, such as `a` and `a/b`, only the outer guarantee is
 * counted.
 */
const checkGuarantees = (state: State, tenant: string, settings: ShareSettings): void => {
  const total = totalOf(state)
  const others = SHARE_KIND.list(state).flatMap(({ spec }) =>
    spec.share && tenantOfObject(spec.name) !== tenant
      ? [{ name: tenantOfObject(spec.name), guarantee: spec.share.guarantee }]
      : [],
  )
  const all = [...others, { name: tenant, guarantee: settings.guarantee }].filter(each => each.guarantee)
  const outer = all.filter(({ name }) => !all.some(other => name.startsWith(`${other.name}/`)))
  for (const key of RESOURCES) {
    const sum = outer.reduce((partial, { guarantee }) => partial + (guarantee?.[key] ?? 0), 0)
    if (sum <= total[key]) continue
    const [name, unit, size] = key === 'cpuMillis' ? ['CPU', 'cores', 1_000] : ['memory', 'GiB', 2 ** 30]
    throw invalid({
      message: `the cluster cannot guarantee ${tenant} that much ${name}`,
      why: `all guarantees together would be ${round(sum / size)} ${unit}, and the nodes have ${round(total[key] / size)}`,
      try: 'a smaller guarantee, more nodes, or --force',
      facts: { tenant },
    })
  }
}

const round = (value: number): number => Math.round(value * 10) / 10

export const shareOperations = (deps: OperationDeps) => {
  const put = async (call: Call, change: ShareChange): Promise<Written> => {
    const { isForced = false } = change
    const tenant = tenantOfRole(change.tenant)
    checkTenant(tenant)
    const state = await readForWrite(deps, call)
    const share = changed(settingsOf(state, tenant) ?? {}, change)
    if (change.guarantee && !isForced) checkGuarantees(state, tenant, share)
    const name = shareObjectOf(tenant)
    const lock = SHARE_KIND.get(state, name)?.modifiedIndex ?? 0
    return putStored(deps, call, { kind: SHARE_KIND.name, name, labels: {}, lock, share })
  }

  const remove = async (call: Call, input: { readonly tenant: string }): Promise<Written> => {
    const tenant = tenantOfRole(input.tenant)
    const state = await readForWrite(deps, call)
    if (settingsOf(state, tenant) === null) {
      const known = sharesOf(state).flatMap(({ settings, tenant: { name } }) => (settings ? [name] : []))
      const guess = nearest(tenant, known)
      throw notFound({
        message: `${tenant} has no settings of its own`,
        why: `it has the share of ${DEFAULT_TENANT}`,
        try: guess === null ? 'tutti shares' : `did you mean "${guess}"?`,
        facts: { tenant },
      })
    }
    return removeStored(deps, call, { kind: SHARE_KIND.name, name: shareObjectOf(tenant) })
  }

  return {
    list: operation('list shares', CLUSTER_VIEWER, () => sharesOf(deps.gateway.state())),
    /** Changes only the given settings. */
    put: operation('change shares', CLUSTER_OPERATOR, put),
    remove: operation('remove shares', CLUSTER_OPERATOR, remove),
  }
}
