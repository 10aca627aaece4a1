/** Tenants within tenants: what each has, and what it may still get. */
import type { Resources } from '../model/container.ts'
import { type Amount, add, NOTHING } from './amount.ts'
import type { ShareInput, Tenant } from './tenant.ts'

export type Group = {
  readonly weight: number
  readonly guarantee: Resources | null
  readonly limit: Resources | null
  readonly parent: Group | null
  /** With that of its parts. */
  readonly used: Amount
  /** `used` without what frameworks are offered and cannot use: CPU without memory, or the other way round. */
  readonly counted: Amount
}

const BOTH = ['cpuMillis', 'memoryBytes'] as const

/** For a tenant and those above it. */
export const count = (tenant: Group, used: Resources, counted: Resources): void => {
  for (let group: Group | null = tenant; group; group = group.parent) {
    add(group.used, used)
    add(group.counted, counted)
  }
}

/** The larger one of its parts of all CPU and of all memory. */
export const dominantShare = ({ cpuMillis, memoryBytes }: Resources, total: Resources): number => {
  const cpu = total.cpuMillis > 0 ? cpuMillis / total.cpuMillis : 0
  const memory = total.memoryBytes > 0 ? memoryBytes / total.memoryBytes : 0
  return Math.max(cpu, memory)
}

/** By name, for all takers. A tenant that nobody has described has the weight 1. */
export const groupsOf = ({
  tenants,
  takers,
}: Pick<ShareInput, 'tenants' | 'takers'>): ReadonlyMap<string, Group> => {
  const described = new Map<string, Tenant>()
  for (const tenant of tenants) described.set(tenant.name, tenant)
  const groups = new Map<string, Group>()
  const groupOf = (name: string): Group => {
    const known = groups.get(name)
    if (known) return known
    const end = name.lastIndexOf('/')
    const { weight = 1, guarantee = null, limit = null } = described.get(name) ?? {}
    const parent = end < 0 ? null : groupOf(name.slice(0, end))
    const group: Group = { weight, guarantee, limit, parent, used: { ...NOTHING }, counted: { ...NOTHING } }
    groups.set(name, group)
    return group
  }
  for (const { name, used, counted = used } of tenants) count(groupOf(name), used, counted)
  for (const { tenant } of takers) groupOf(tenant)
  return groups
}

/** What the limits leave for a tenant. */
export const roomOf = (group: Group): Amount => {
  const room = { cpuMillis: Number.POSITIVE_INFINITY, memoryBytes: Number.POSITIVE_INFINITY }
  for (let at: Group | null = group; at; at = at.parent)
    if (at.limit) for (const key of BOTH) room[key] = Math.min(room[key], at.limit[key] - at.used[key])
  return room
}

/** What is left of its guarantee, or else of that of the tenant above it. Null: nothing. What is not guaranteed has no limit here. */
export const guaranteedRoomOf = (group: Group): Amount | null => {
  for (let at: Group | null = group; at; at = at.parent) {
    const { guarantee, used } = at
    if (!guarantee || BOTH.every(key => guarantee[key] === 0)) continue
    if (BOTH.some(key => guarantee[key] > 0 && used[key] >= guarantee[key])) continue
    const room = roomOf(group)
    for (const key of BOTH)
      if (guarantee[key] > 0) room[key] = Math.min(room[key], guarantee[key] - used[key])
    return room
  }
  return null
}
