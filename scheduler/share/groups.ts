/**
 * The hierarchy of tenants for fair sharing, with the usage and remaining quota of each. A tenant such as `eng/dev` is
 * a child of `eng`.
 */
import type { Resources } from '../model/container.ts'
import { type Amount, add, NOTHING } from './amount.ts'
import type { ShareInput, Tenant } from './tenant.ts'

export type Group = {
  readonly weight: number
  readonly guarantee: Resources | null
  readonly limit: Resources | null
  readonly parent: Group | null
  /** The tenant's usage, including that of its descendants. */
  readonly used: Amount
  /**
   * The usage that counts toward the share: `used` without the part of outstanding offers that Mesos frameworks cannot
   * use, such as CPU without memory.
   */
  readonly counted: Amount
}

const BOTH = ['cpuMillis', 'memoryBytes'] as const

/** Adds usage to a tenant and all of its ancestors. */
export const count = (tenant: Group, used: Resources, counted: Resources): void => {
  for (let group: Group | null = tenant; group; group = group.parent) {
    add(group.used, used)
    add(group.counted, counted)
  }
}

/** The dominant share, as in DRF: the larger of the fractions of the cluster's CPU and memory. */
export const dominantShare = ({ cpuMillis, memoryBytes }: Resources, total: Resources): number => {
  const cpu = total.cpuMillis > 0 ? cpuMillis / total.cpuMillis : 0
  const memory = total.memoryBytes > 0 ? memoryBytes / total.memoryBytes : 0
  return Math.max(cpu, memory)
}

/**
 * Builds the hierarchy, keyed by tenant name, including the tenants of all consumers (`consumers`). A tenant without
 * settings has weight 1.
 */
export const groupsOf = ({
  tenants,
  consumers,
}: Pick<ShareInput, 'tenants' | 'consumers'>): ReadonlyMap<string, Group> => {
  const configured = new Map<string, Tenant>()
  for (const tenant of tenants) configured.set(tenant.name, tenant)
  const groups = new Map<string, Group>()
  const groupOf = (name: string): Group => {
    const known = groups.get(name)
    if (known) return known
    const end = name.lastIndexOf('/')
    const { weight = 1, guarantee = null, limit = null } = configured.get(name) ?? {}
    const parent = end < 0 ? null : groupOf(name.slice(0, end))
    const group: Group = { weight, guarantee, limit, parent, used: { ...NOTHING }, counted: { ...NOTHING } }
    groups.set(name, group)
    return group
  }
  for (const { name, used, counted = used } of tenants) count(groupOf(name), used, counted)
  for (const { tenant } of consumers) groupOf(tenant)
  return groups
}

/** Returns how much more a tenant may use under its own limit and the limits of its ancestors. */
export const headroomOf = (group: Group): Amount => {
  const headroom = { cpuMillis: Number.POSITIVE_INFINITY, memoryBytes: Number.POSITIVE_INFINITY }
  for (let at: Group | null = group; at; at = at.parent)
    if (at.limit)
      for (const key of BOTH) headroom[key] = Math.min(headroom[key], at.limit[key] - at.used[key])
  return headroom
}

/**
 * Returns the unused part of the tenant's guarantee, or else that of the nearest ancestor with one. Null if no
 * guarantee is left. A resource without a guarantee is bounded only by the limits.
 */
export const guaranteeLeft = (group: Group): Amount | null => {
  for (let at: Group | null = group; at; at = at.parent) {
    const { guarantee, used } = at
    if (!guarantee || BOTH.every(key => guarantee[key] === 0)) continue
    if (BOTH.some(key => guarantee[key] > 0 && used[key] >= guarantee[key])) continue
    const headroom = headroomOf(group)
    for (const key of BOTH)
      if (guarantee[key] > 0) headroom[key] = Math.min(headroom[key], guarantee[key] - used[key])
    return headroom
  }
  return null
}
