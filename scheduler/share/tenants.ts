/**
 * Maps workloads to tenants for fair sharing, and computes each tenant's usage. A tenant is a namespace or a Mesos
 * role.
 */

import type { Resources } from '../model/container.ts'
import type { ClusterObject, ShareSettings } from '../model/object.ts'
import { DEFAULT_NAMESPACE, isWorkloadName, namespaceOf } from '../names/namespace.ts'
import { defineFilter } from '../objects/kind.ts'
import { SHARE_KIND } from '../objects/kinds.ts'
import { memoized } from '../objects/memoized.ts'
import { compareText } from '../primitives/canonical.ts'
import type { State } from '../state/state.ts'
import { type Amount, add, NOTHING } from './amount.ts'
import { lastStarts, useByNamespace } from './namespace-use.ts'
import type { Tenant } from './tenant.ts'

/** The tenant of all namespaces without their own share settings, and of frameworks without a role. */
export const DEFAULT_TENANT = DEFAULT_NAMESPACE
/** Mesos' name for the default role. */
const NO_ROLE = '*'
/** The prefix of object names that encode a role such as `eng/dev/web`. */
const ENCODED = 'role:'

export const tenantOfRole = (role: string): string => (role === NO_ROLE ? DEFAULT_TENANT : role)

/**
 * Returns the name of the object that stores a tenant's settings. A role that is not a valid object name is escaped:
 * `eng/dev/web` becomes `role:eng:2f:dev:2f:web`.
 */
export const shareObjectOf = (tenant: string): string =>
  isWorkloadName(tenant) && !tenant.startsWith(ENCODED)
    ? tenant
    : `${ENCODED}${tenant.replace(/[^A-Za-z0-9_.-]/g, unit => `:${unit.charCodeAt(0).toString(16)}:`)}`

export const tenantOfObject = (name: string): string =>
  name.startsWith(ENCODED)
    ? name
        .slice(ENCODED.length)
        .replace(/:([0-9a-f]{1,4}):/g, (_, unit: string) => String.fromCharCode(Number.parseInt(unit, 16)))
    : name

type Owners = {
  readonly settings: ReadonlyMap<string, ShareSettings>
  /** The tenant of each framework, by framework id. That id is also the namespace of the framework's workloads. */
  readonly roles: ReadonlyMap<string, string>
  /** All roles of each framework, by framework id. A multi-role framework has several. */
  readonly allRoles: ReadonlyMap<string, readonly string[]>
  /** The tenants that have settings, a framework or a reservation. */
  readonly tenants: ReadonlySet<string>
}

const listTenantObjects = defineFilter(
  ({ spec }) => spec.type === 'stored' && (spec.share ?? spec.reserved ?? spec.role) !== undefined,
)

const ownersOf = (state: State): Owners => readOwners(listTenantObjects(state))

const readOwners = memoized((objects: readonly ClusterObject[]): Owners => {
  const settings = new Map<string, ShareSettings>()
  const roles = new Map<string, string>()
  const allRoles = new Map<string, readonly string[]>()
  const reserving = new Set<string>()
  for (const { spec } of objects) {
    if (spec.type !== 'stored') continue
    if (spec.kind === SHARE_KIND.name && spec.share) settings.set(tenantOfObject(spec.name), spec.share)
    for (const { role } of spec.reserved ?? []) reserving.add(tenantOfRole(role))
    if (spec.role === undefined) continue
    roles.set(namespaceOf(spec.name), tenantOfRole(spec.role))
    allRoles.set(namespaceOf(spec.name), spec.roles ?? [spec.role])
  }
  return {
    settings,
    roles,
    allRoles,
    tenants: new Set([...settings.keys(), ...roles.values(), ...reserving]),
  }
})

/** Whether any tenant has share settings. If none has, pods start in the order of their workloads. */
export const hasShares = (state: State): boolean => ownersOf(state).settings.size > 0

const tenantOfNamespace = ({ roles, tenants }: Owners, namespace: string): string =>
  roles.get(namespace) ?? (tenants.has(namespace) ? namespace : DEFAULT_TENANT)

/** Returns the roles of the framework that owns the workload. Empty if no framework owns it. */
export const frameworkRolesOf = (state: State, workload: string): readonly string[] =>
  ownersOf(state).allRoles.get(namespaceOf(workload)) ?? []

/** A namespace and a role with the same name are the same tenant. */
export const tenantOf = (state: State, workload: string): string =>
  tenantOfNamespace(ownersOf(state), namespaceOf(workload))

/** Returns the creation time of each tenant's newest pod. */
export const startsByTenant = (state: State): ReadonlyMap<string, number> => {
  const known = ownersOf(state)
  const starts = new Map<string, number>()
  for (const [namespace, { atMs }] of lastStarts(state)) {
    const tenant = tenantOfNamespace(known, namespace)
    starts.set(tenant, Math.max(atMs, starts.get(tenant) ?? 0))
  }
  return starts
}

/** Returns the tenants sorted by name, with their settings and the total requests of their unfinished pods. */
export const tenantsOf = (state: State): readonly Tenant[] => {
  const known = ownersOf(state)
  const used = new Map<string, Amount>()
  for (const name of [DEFAULT_TENANT, ...known.tenants]) used.set(name, { ...NOTHING })
  for (const [namespace, requests] of useByNamespace(state)) {
    const sum = used.get(tenantOfNamespace(known, namespace))
    if (sum) add(sum, requests)
  }
  return [...used]
    .sort(([a], [b]) => compareText(a, b))
    .map(([name, sum]) => ({ name, used: sum, ...settingsOf(known.settings.get(name) ?? {}) }))
}

const settingsOf = ({ weight = 1, guarantee, limit }: ShareSettings): Omit<Tenant, 'name' | 'used'> => ({
  weight,
  ...(guarantee ? { guarantee: amountOf(guarantee, 0) } : {}),
  ...(limit ? { limit: amountOf(limit, Number.POSITIVE_INFINITY) } : {}),
})

const amountOf = ({ cpuMillis, memoryBytes }: Partial<Resources>, absent: number): Resources => ({
  cpuMillis: cpuMillis ?? absent,
  memoryBytes: memoryBytes ?? absent,
})
