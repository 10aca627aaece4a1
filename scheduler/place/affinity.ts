/**
 * Pod affinity, anti-affinity and topology spread (`podAffinity`). Required rules become filters, and preferred rules
 * contribute to the score (preferences.ts).
 */
import type { PodAffinity } from '../model/placement.ts'
import type { Workload } from '../model/workload.ts'
import type { Phrase } from '../primitives/phrases.ts'
import { nodeMatcher } from '../rules/nodes/match.ts'
import { isSelected, workloadIn } from '../rules/pods/selector.ts'
import type { Check, Filter } from './check.ts'
import type { NodeColumns } from './columns.ts'
import { formatConstraint } from './constraints.ts'

/** An affinity rule prepared for one workload. `fits` takes into account the pods placed earlier in the same plan. */
type Rule = Pick<Check, 'fits' | 'domainOf' | 'nodeThreshold'>

export const prepareRule = (affinity: PodAffinity, workload: Workload, columns: NodeColumns): Rule => {
  const { atLeast, atMost, maxSkew } = affinity
  const census = columns.places.censusOf(affinity, workload.spec.name)
  const isOwn = isSelected(affinity.selector, workload.spec.name, workload.spec)
  const named = workloadIn(affinity.selector, workload.spec.name)
  // The first pod of a group has no peer to join, so it is exempt. Affinity to a workload that has no pods and should
  // have none is also satisfied everywhere.
  const isFirstExempt = isOwn || (named !== null && !columns.places.isWanted(named))
  let findLowest: (() => number) | null = null
  const lowest = (): number => {
    findLowest ??= census.trackLowest(findOpenDomains(workload, columns, census.domains))
    return findLowest()
  }
  const nearMin = (): number => (isFirstExempt ? Math.min(atLeast ?? 0, census.total()) : (atLeast ?? 0))
  const fits = (row: number): boolean => {
    const domain = census.domains[row]
    if (domain === undefined) return atLeast === undefined && maxSkew === undefined
    if (atMost !== undefined && census.live(domain) > atMost) return false
    const near = census.near(domain)
    if (near < nearMin()) return false
    return maxSkew === undefined || near + Number(isOwn) - lowest() <= maxSkew
  }
  const nodeThreshold = (): number =>
    nearMin() + (maxSkew !== undefined && Number.isFinite(lowest()) ? lowest() : 0)
  // A required anti-affinity only ever rejects more rows.
  if (affinity.hard && !isOpening(affinity)) return { fits }
  const isPerNode = columns.places.isPerNode(affinity.topologyKey)
  return { fits, domainOf: row => census.domains[row], ...(isPerNode ? { nodeThreshold } : {}) }
}

/** Returns the topology domains that have an eligible node for the workload. */
const findOpenDomains = (
  { spec }: Workload,
  { nodes }: NodeColumns,
  domains: readonly (string | undefined)[],
): readonly string[] => {
  const matches = nodeMatcher(spec)
  const open = new Set<string>()
  for (let row = 0; row < nodes.length; row++) {
    const node = nodes[row]!
    const domain = domains[row]
    if (domain === undefined || open.has(domain)) continue
    if (node.state === 'alive' && node.schedulable && matches(node)) open.add(domain)
  }
  return [...open]
}

export const affinityChecks: Filter = ({ workload }, columns) => {
  const hard = (workload.spec.place.podAffinity ?? []).filter(affinity => affinity.hard)
  return [
    ...hard.map(
      (affinity): Check => ({
        isStatic: false,
        ...prepareRule(affinity, workload, columns),
        phrase: () => phraseOf(affinity, workload),
        remedy: remedyOf(affinity),
      }),
    ),
    ...symmetryChecks(workload, columns),
  ]
}

/** Enforces other workloads' anti-affinity against this workload. Anti-affinity is symmetric, as in Kubernetes. */
const symmetryChecks = (workload: Workload, columns: NodeColumns): readonly Check[] =>
  columns.places.antiAffinities
    .filter(
      ({ workload: other, affinity }) =>
        other.spec.name !== workload.spec.name &&
        isSelected(affinity.selector, other.spec.name, workload.spec),
    )
    .map(({ workload: other, affinity }): Check => {
      const selected = columns.places.censusOf(affinity, other.spec.name)
      const own = columns.places.censusOf({ ...affinity, selector: 'self' }, other.spec.name)
      const isOwn = isSelected(affinity.selector, other.spec.name, other.spec)
      const phrase = `a pod of ${other.spec.name}, which has anti-affinity to it${formatDomain(affinity)}`
      return {
        isStatic: false,
        fits: row => {
          const domain = own.domains[row]
          if (domain === undefined || own.live(domain) === 0) return true
          return selected.live(domain) - Number(isOwn) < affinity.atMost!
        },
        phrase: () => [`has ${phrase}`, `have ${phrase}`],
        remedy: `add nodes, or loosen place.podAffinity of ${other.spec.name}`,
      }
    })

/** Whether placing other pods can make a rejected node feasible for this workload. */
export const mayOpen = ({ spec }: Workload): boolean =>
  (spec.place.podAffinity ?? []).some(affinity => affinity.hard && isOpening(affinity))

const isOpening = ({ atLeast, maxSkew }: PodAffinity): boolean =>
  atLeast !== undefined || maxSkew !== undefined

const formatDomain = ({ topologyKey }: PodAffinity): string =>
  topologyKey === 'node.name' || topologyKey === 'node.id' ? '' : ` in its ${topologyKey}`

/** Formats the rule's pod selector, such as `of db` or `with app=db`. */
const formatSelector = ({ selector }: PodAffinity, { spec }: Workload): string => {
  if (selector === 'self') return `of ${spec.name}`
  const [first] = selector
  if (workloadIn(selector, spec.name) !== null) return `of ${first!.values[0]}`
  return `with ${selector.map(formatConstraint).join(' and ')}`
}

const phraseOf = (affinity: PodAffinity, workload: Workload): Phrase => {
  const { atLeast, atMost } = affinity
  const what = `${formatSelector(affinity, workload)}${formatDomain(affinity)}`
  const count =
    atLeast !== undefined
      ? `${atLeast === 1 ? 'no pod' : `fewer than ${atLeast} pods`} ${what}`
      : atMost !== undefined
        ? `${atMost === 0 ? 'a pod' : `more than ${atMost} pods`} ${what}`
        : `too many pods ${what}, compared with others (maxSkew ${affinity.maxSkew})`
  return [`has ${count}`, `have ${count}`]
}

const remedyOf = ({ atLeast }: PodAffinity): string =>
  atLeast === undefined
    ? 'add nodes, or loosen place.podAffinity'
    : 'first start the pods that it has affinity to, or loosen place.podAffinity'
