/**
 * Computes each tenant's entitlement by weighted max-min fairness: its share of the cluster when every tenant wants
 * more than is available.
 */
import type { Resources } from '../model/container.ts'
import { dominantShare, type Group, groupsOf } from './groups.ts'
import type { Tenant } from './tenant.ts'

export type Part = {
  /** The entitlement as a dominant share: the fraction, from 0 to 1, of the resource that the tenant uses most. */
  readonly share: number
  /** The setting that determines the share. */
  readonly by: 'weight' | 'guarantee' | 'limit'
  /** The total weight of the tenant and its siblings. */
  readonly weights: number
  /** The tenant's usage, including that of its descendants. */
  readonly used: Resources
}

type Member = {
  readonly name: string | null
  readonly weight: number
  readonly least: number
  readonly most: number
}

/** The number of bisection steps, enough for an error below a billionth. */
const STEPS = 40

/** Returns the entitlements by tenant name, including implicit ancestors such as `eng` for `eng/dev`. */
export const partsOf = (tenants: readonly Tenant[], total: Resources): ReadonlyMap<string, Part> => {
  const groups = groupsOf({ tenants, consumers: [] })
  const configured = new Set(tenants.map(({ name }) => groups.get(name)))
  const parts = new Map<string, Part>()
  const divide = (whole: number, parent: Group | null): void => {
    const members: Member[] = [...groups]
      .filter(([, group]) => group.parent === parent)
      .map(([name, { weight, guarantee, limit }]) => {
        const most = limit ? mostOf(limit, total) : 1
        return { name, weight, least: Math.min(most, guarantee ? dominantShare(guarantee, total) : 0), most }
      })
    if (members.length === 0) return
    // A parent's own usage competes with its children, as an extra child with weight 1.
    if (parent && configured.has(parent)) members.push({ name: null, weight: 1, least: 0, most: 1 })
    const weights = members.reduce((sum, { weight }) => sum + weight, 0)
    const level = levelOf(members, whole)
    for (const { name, weight, least, most } of members) {
      const group = name === null ? undefined : groups.get(name)
      if (name === null || !group) continue
      const byWeight = level * weight
      const by = byWeight > most ? 'limit' : byWeight < least ? 'guarantee' : 'weight'
      const share = Math.min(whole, most, Math.max(least, byWeight))
      parts.set(name, { share, by, weights, used: group.used })
      divide(share, group)
    }
  }
  divide(1, null)
  return parts
}

/** Converts a limit into a share. The resource with the tighter limit caps the share. */
const mostOf = ({ cpuMillis, memoryBytes }: Resources, total: Resources): number =>
  Math.min(1, cpuMillis / (total.cpuMillis || 1), memoryBytes / (total.memoryBytes || 1))

/**
 * Water-filling by bisection: finds the share per unit of weight at which the members use up `whole`. Each member gets
 * at least its guarantee and at most its limit.
 */
const levelOf = (members: readonly Member[], whole: number): number => {
  const sumAt = (level: number): number =>
    members.reduce((sum, { weight, least, most }) => sum + Math.min(most, Math.max(least, level * weight)), 0)
  let low = 0
  let high = whole / Math.min(...members.map(({ weight }) => weight))
  if (sumAt(high) <= whole) return high
  for (let step = 0; step < STEPS; step++) {
    const middle = (low + high) / 2
    if (sumAt(middle) <= whole) low = middle
    else high = middle
  }
  return low
}
