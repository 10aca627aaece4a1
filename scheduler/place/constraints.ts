/** Filters for hard constraints. Each constraint is evaluated once per distinct value of its attribute. */
import type { Node } from '../model/node.ts'
import type { Constraint } from '../model/placement.ts'
import { type Phrase, shortened } from '../primitives/phrases.ts'
import { anyListOf, attributeOf, isForbidding, testOf } from '../rules/nodes/match.ts'
import { isInRegions } from '../rules/nodes/region-ranks.ts'
import { guessAttribute } from './attributes.ts'
import type { Filter } from './check.ts'

/** A constraint's values are truncated to this length in messages. */
const VALUES_LENGTH_MAX = 100

export const constraintChecks: Filter = ({ workload }, columns) =>
  workload.spec.place.constraints
    .filter(({ hard }) => hard)
    .map(constraint => {
      const passes = byValue(constraint)
      return {
        isStatic: true,
        fits: row => passes(attributeOf(columns.nodes[row]!, constraint.attribute)),
        phrase: () => phraseOf(constraint),
        // Computed lazily, because it scans all nodes.
        get remedy() {
          return remedyOf(constraint, columns.nodes)
        },
      }
    })

/** The filter for `place.anyOf`: a node must satisfy all constraints of at least one list. */
export const alternativeChecks: Filter = ({ workload }, columns) => {
  const { anyOf } = workload.spec.place
  if (anyOf === undefined) return []
  const fits = anyListOf(anyOf)
  const text = shortened(
    anyOf.map(list => list.map(formatConstraint).join(' and ')).join(', or '),
    VALUES_LENGTH_MAX,
  )
  return [
    {
      isStatic: true,
      fits: row => fits(columns.nodes[row]!),
      phrase: () => [`meets none of: ${text}`, `meet none of: ${text}`],
      remedy: `start a node that meets one of: ${text}`,
    },
  ]
}

export const regionChecks: Filter = ({ workload }, columns) => {
  const { place } = workload.spec
  if (place.regions === undefined) return []
  const text = place.regions.join(' or ')
  return [
    {
      isStatic: true,
      fits: row => isInRegions(place, columns.nodes[row]!),
      phrase: () => [`is not in region ${text}`, `are not in region ${text}`],
      remedy: `start a node with the label region=${place.regions[0]}, or name another region in place.regions`,
    },
  ]
}

/** Returns the constraint's predicate (`testOf`), memoized by attribute value. */
export const byValue = (constraint: Constraint): ((value: string | undefined) => boolean) => {
  const test = testOf(constraint)
  const results = new Map<string | undefined, boolean>()
  return value => {
    const known = results.get(value)
    if (known !== undefined) return known
    const result = test(value)
    results.set(value, result)
    return result
  }
}

const isBuiltIn = (attribute: string): boolean => attribute.startsWith('node.')
const subject = (attribute: string): string => (isBuiltIn(attribute) ? attribute : `label ${attribute}`)

/** Formats a constraint without its negation. Also used for pod selectors. */
const formatCondition = ({ attribute, operator, values }: Constraint): string => {
  switch (operator) {
    case '==':
    case '!=':
      return `${subject(attribute)}=${shortened(values[0] ?? '', VALUES_LENGTH_MAX)}`
    case 'in':
    case 'notin':
      return `${subject(attribute)} in (${shortened(values.join(', '), VALUES_LENGTH_MAX)})`
    case 'exists':
      return subject(attribute)
    case '>':
    case '<':
      return `${subject(attribute)}${operator}${values[0] ?? ''}`
    case 'regex':
      return `${subject(attribute)} matching /${shortened(values[0] ?? '', VALUES_LENGTH_MAX)}/`
  }
}

/** Formats a constraint for messages, such as `zone=eu`, `zone in (eu, us)` or `zone matching /^eu/`. */
export const formatConstraint = (constraint: Constraint): string =>
  `${isForbidding(constraint) ? 'not ' : ''}${formatCondition(constraint).replace(/^label /, '')}`

const phraseOf = (constraint: Constraint): Phrase => {
  const text = formatCondition(constraint)
  return isForbidding(constraint) ? [`has ${text}`, `have ${text}`] : [`lacks ${text}`, `lack ${text}`]
}

const remedyOf = (constraint: Constraint, nodes: readonly Node[]): string => {
  const guess = guessAttribute(constraint.attribute, nodes)
  if (guess !== null) return `name ${guess} in the constraint: no node has a label ${constraint.attribute}`
  const text = formatCondition(constraint)
  if (isBuiltIn(constraint.attribute)) return `drop the constraint on ${constraint.attribute}`
  return isForbidding(constraint)
    ? `start a node without ${text}, or drop the constraint`
    : `start a node with ${text}, or drop the constraint`
}
