/** Which tenant a workload belongs to, and what each tenant has now. */

import type { Resources } from '../model/container.ts'
import type { ClusterObject, ShareSettings } from '../model/object.ts'
import { DEFAULT_NAMESPACE, isWorkloadName, namespaceOf } from '../names/namespace.ts'
import { defineFilter } from '../objects/kind.ts'
import { SHARE_KIND } from '../objects/kinds.ts'
import { memoized } from '../objects/memoized.ts'
import { compareText } from '../primitives/canonical.ts'
import type { State } from '../state/state.ts'
import { lastStarts, useByNamespace } from './namespace-use.ts'
import type { Tenant } from './tenant.ts'

/** Of all namespaces without settings of their own, and of the frameworks without a role. */
export const DEFAULT_TENANT = DEFAULT_NAMESPACE
/** Mesos' name for no role. */
const NO_ROLE = '*'
/** How the names of objects begin that stand for roles such as `eng/dev/web`. */
const ENCODED = 'role:'

export const tenantOfRole = (role: string): string => (role === NO_ROLE ? DEFAULT_TENANT : role)

/** The name of the object with the settings of a tenant. Roles may have names that no object can have: `eng/dev/web` becomes `role:eng:2f:dev:2f:web`. */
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
  /** By the id of the framework, which is the namespace of its workloads. */
  readonly roles: ReadonlyMap<string, string>
  /** Of frameworks with several, too. */
  readonly allRoles: ReadonlyMap<string, readonly string[]>
  /** With settings, a framework or reserved room. */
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

/** Whether any tenant has settings. Without them, pods start in the order of their workloads. */
export const hasShares = (state: State): boolean => ownersOf(state).settings.size > 0

const tenantOfNamespace = ({ roles, tenants }: Owners, namespace: string): string =>
  roles.get(namespace) ?? (tenants.has(namespace) ? namespace : DEFAULT_TENANT)

/** Of the framework that the workload belongs to. Empty: it belongs to none. */
export const frameworkRolesOf = (state: State, workload: string): readonly string[] =>
  ownersOf(state).allRoles.get(namespaceOf(workload)) ?? []

/** A namespace and a role with the same name are the same tenant. */
export const tenantOf = (state: State, workload: string): string =>
  tenantOfNamespace(ownersOf(state), namespaceOf(workload))

/** When the newest pod of each tenant was made. */
export const startsByTenant = (state: State): ReadonlyMap<string, number> => {
  const known = ownersOf(state)
  const starts = new Map<string, number>()
  for (const [namespace, { atMs }] of lastStarts(state)) {
    const tenant = tenantOfNamespace(known, namespace)
    starts.set(tenant, Math.max(atMs, starts.get(tenant) ?? 0))
  }
  return starts
}

/** What each has now, by the pods that have not ended; in the order of their names. */
export const tenantsOf = (state: State): readonly Tenant[] => {
  const known = ownersOf(state)
  const used = new Map<string, { cpuMillis: number; memoryBytes: number }>()
  for (const name of [DEFAULT_TENANT, ...known.tenants]) used.set(name, { cpuMillis: 0, memoryBytes: 0 })
  for (const [namespace, { cpuMillis, memoryBytes }] of useByNamespace(state)) {
    const sum = used.get(tenantOfNamespace(known, namespace))
    if (!sum) continue
    sum.cpuMillis += cpuMillis
    sum.memoryBytes += memoryBytes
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
