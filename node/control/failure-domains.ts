/**
 * Failure domains (regions and zones) and the spread of voters over them: first over regions, then over the zones of
 * each region. For a node without a region, its zone takes the region's role. A node without a zone is its own domain.
 */
import { majorityOf } from '../../raft/index.ts'

export type DomainMember = {
  readonly id: string
  /** Null if the node has no region label. */
  readonly region: string | null
  /** Null if the node has no zone label. Zones in different regions may have the same name. */
  readonly zone: string | null
}

export type DomainOf = (one: DomainMember) => string

/** Formats a zone for messages: `zone 1`, or `zone 1 of region eu`. */
export const zoneName = ({ region, zone }: Omit<DomainMember, 'id'>): string | null =>
  zone === null ? null : region === null ? `zone ${zone}` : `zone ${zone} of region ${region}`

export const regionName = ({ region }: Pick<DomainMember, 'region'>): string | null =>
  region === null ? null : `region ${region}`

export const zoneDomain: DomainOf = one => zoneName(one) ?? `node ${one.id}`

export const regionDomain: DomainOf = one => regionName(one) ?? zoneDomain(one)

/** The domain levels, from largest to smallest. */
const DOMAINS: readonly DomainOf[] = [regionDomain, zoneDomain]

const countByDomain = (nodes: readonly DomainMember[], domainOf: DomainOf): ReadonlyMap<string, number> => {
  const sizes = new Map<string, number>()
  for (const one of nodes) sizes.set(domainOf(one), (sizes.get(domainOf(one)) ?? 0) + 1)
  return sizes
}

/**
 * Returns the desired number of voters: the largest odd number that can be placed without a majority in any one region.
 * If there is none, as with two regions, the same rule is applied to zones. Failing that, it is the largest odd number
 * that `votersMax` and the node count allow.
 */
export const desiredVoterCount = (roster: readonly DomainMember[], votersMax: number): number => {
  const most = Math.max(1, largestOdd(Math.min(votersMax, roster.length)))
  for (const domainOf of DOMAINS) {
    const sizes = [...countByDomain(roster, domainOf).values()]
    for (let count = most; count >= 3; count -= 2) {
      const minority = majorityOf(count) - 1
      if (sizes.reduce((sum, size) => sum + Math.min(size, minority), 0) >= count) return count
    }
  }
  return most
}

export const largestOdd = (count: number): number => (count % 2 === 0 ? count - 1 : count)

/**
 * Returns a comparator that puts first the node whose region has fewer voters. Ties go to the zone with fewer voters.
 */
export const comparingSpread = (
  voters: readonly DomainMember[],
): ((left: DomainMember, right: DomainMember) => number) => {
  const sizes = DOMAINS.map(domainOf => ({ domainOf, counts: countByDomain(voters, domainOf) }))
  return (left, right) => {
    for (const { domainOf, counts } of sizes) {
      const difference = (counts.get(domainOf(left)) ?? 0) - (counts.get(domainOf(right)) ?? 0)
      if (difference !== 0) return difference
    }
    return 0
  }
}

/** Exceeds any possible zone score, so that regions always dominate. */
const REGION_WEIGHT = 1_000

/**
 * Scores how unevenly the voters are spread, as the sum of squared voter counts per region and zone. Lower is better.
 */
export const imbalanceOf = (voters: readonly DomainMember[]): number => {
  const [regions, zones] = DOMAINS.map(domainOf =>
    [...countByDomain(voters, domainOf).values()].reduce((sum, size) => sum + size * size, 0),
  ) as [number, number]
  return regions * REGION_WEIGHT + zones
}
