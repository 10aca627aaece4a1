/** Hard constraints as filters. Each is evaluated once for each distinct value of its attribute. */
import type { Node } from '../model/node.ts'
import type { Constraint } from '../model/placement.ts'
import { type Phrase, shortened } from '../primitives/phrases.ts'
import { anyListOf, attributeOf, isForbidding, testOf } from '../rules/nodes/match.ts'
import { isInRegions } from '../rules/nodes/region-ranks.ts'
import { attributeGuess } from './attributes.ts'
import type { Filter } from './check.ts'

/** Of the values that a constraint names. */
const VALUES_LENGTH_MAX = 100

export const constraintChecks: Filter = ({ workload }, columns) =>
  workload.spec.place.constraints
    .filter(({ hard }) => hard)
    .map(constraint => {
      const passes = byValue(constraint)
      return {
        isLasting: true,
        fits: row => passes(attributeOf(columns.nodes[row]!, constraint.attribute)),
        phrase: () => phraseOf(constraint),
        // Looks at all nodes.
        get remedy() {
          return remedyOf(constraint, columns.nodes)
        },
      }
    })

/** Each list is one way to fit. */
export const alternativeChecks: Filter = ({ workload }, columns) => {
  const { anyOf } = workload.spec.place
  if (anyOf === undefined) return []
  const fits = anyListOf(anyOf)
  const words = shortened(anyOf.map(list => list.map(wording).join(' and ')).join(', or '), VALUES_LENGTH_MAX)
  return [
    {
      isLasting: true,
      fits: row => fits(columns.nodes[row]!),
      phrase: () => [`meets none of: ${words}`, `meet none of: ${words}`],
      remedy: `start a node that meets one of: ${words}`,
    },
  ]
}

export const regionChecks: Filter = ({ workload }, columns) => {
  const { place } = workload.spec
  if (place.regions === undefined) return []
  const words = place.regions.join(' or ')
  return [
    {
      isLasting: true,
      fits: row => isInRegions(place, columns.nodes[row]!),
      phrase: () => [`is not in region ${words}`, `are not in region ${words}`],
      remedy: `start a node with the label region=${place.regions[0]}, or name another region in place.regions`,
    },
  ]
}

/** `testOf` with a cache by value. */
export const byValue = (constraint: Constraint): ((value: string | undefined) => boolean) => {
  const test = testOf(constraint)
  const answers = new Map<string | undefined, boolean>()
  return value => {
    const known = answers.get(value)
    if (known !== undefined) return known
    const answer = test(value)
    answers.set(value, answer)
    return answer
  }
}

const isBuiltIn = (attribute: string): boolean => attribute.startsWith('node.')
const subject = (attribute: string): string => (isBuiltIn(attribute) ? attribute : `label ${attribute}`)

/** Also of pods. */
const wordsOf = ({ attribute, operator, values }: Constraint): string => {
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

/** `zone=eu`, `zone in (eu, us)`, `zone matches /^eu/`. */
export const wording = (constraint: Constraint): string =>
  `${isForbidding(constraint) ? 'not ' : ''}${wordsOf(constraint).replace(/^label /, '')}`

const phraseOf = (constraint: Constraint): Phrase => {
  const words = wordsOf(constraint)
  return isForbidding(constraint) ? [`has ${words}`, `have ${words}`] : [`lacks ${words}`, `lack ${words}`]
}

const remedyOf = (constraint: Constraint, nodes: readonly Node[]): string => {
  const guess = attributeGuess(constraint.attribute, nodes)
  if (guess !== null) return `name ${guess} in the constraint: no node has a label ${constraint.attribute}`
  const words = wordsOf(constraint)
  if (isBuiltIn(constraint.attribute)) return `drop the constraint on ${constraint.attribute}`
  return isForbidding(constraint)
    ? `start a node without ${words}, or drop the constraint`
    : `start a node with ${words}, or drop the constraint`
}
