/**
 * Offer constraints, by which a framework filters the nodes that it gets offers from, per role. A node must satisfy all
 * constraints of at least one group. Regular expressions match whole values, in linear time. Pure.
 */
import { compilePattern, type Node } from '../../../../scheduler/index.ts'
import { type JsonMap, mapOf, mapsOf } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { exceedsLimit } from '../messages/limits.ts'
import { attributesOf } from '../views/agents.ts'

export type NodeFilter = (role: string, node: Node) => boolean

/** Tests an attribute value, which is undefined if the node lacks the attribute. */
type Predicate = (value: string | undefined) => boolean

/** The limit per framework. The leader evaluates the constraints for every node. */
const CONSTRAINTS_MAX = 1_000
/** The limit on the total size of a framework's distinct patterns, with counted repetitions (`{n}`) expanded. */
const PATTERNS_SIZE_MAX = 2_000
/** The size of each pattern's result cache. */
const RESULTS_MAX = 10_000

const PSEUDO_ATTRIBUTES: Readonly<Record<string, (node: Node) => string | undefined>> = {
  HOSTNAME: ({ address }) => address,
  REGION: ({ labels }) => labels.region,
  ZONE: ({ labels }) => labels.zone,
}

/**
 * Returns an upper bound on the expanded size: a repeated character adds its count, and a repeated group multiplies the
 * total.
 */
const estimateSize = (pattern: string): number => {
  let [sum, factor] = [pattern.length, 1]
  for (const [, group, min, max] of pattern.matchAll(/(\)?)\{(\d{1,3}),?(\d{0,3})\}/g)) {
    const count = Math.max(1, Number(min), Number(max))
    if (group === '') sum += count
    else factor *= count
  }
  return sum * factor
}

const createMatchers = (): ((pattern: string) => Predicate) => {
  const matchers = new Map<string, Predicate>()
  let size = 0
  const compile = (pattern: string): Predicate => {
    // Compile the pattern alone first, so that `a)|(b` cannot escape the anchors.
    const alone = compilePattern(pattern)
    const compiled = alone.ok ? compilePattern(`^(${pattern})$`) : alone
    if (!compiled.ok)
      throw invalid(
        `the offer constraint ${JSON.stringify(pattern.slice(0, 100))} is invalid: ${compiled.problem}`,
      )
    size += estimateSize(pattern)
    if (size > PATTERNS_SIZE_MAX)
      throw exceedsLimit(
        `the patterns of offer constraints expand to more than ${PATTERNS_SIZE_MAX} characters`,
      )
    const results = new Map<string, boolean>()
    return value => {
      if (value === undefined) return false
      if (results.size >= RESULTS_MAX) results.clear()
      const result = results.get(value) ?? compiled.matches(value)
      results.set(value, result)
      return result
    }
  }
  return pattern => {
    const matcher = matchers.get(pattern) ?? compile(pattern)
    matchers.set(pattern, matcher)
    return matcher
  }
}

const parsePredicate = (predicate: JsonMap, matcherFor: (pattern: string) => Predicate): Predicate => {
  const [name, ...others] = Object.keys(predicate)
  if (name === undefined || others.length > 0)
    throw invalid('an offer constraint needs exactly one predicate')
  const { value: text, regex } = mapOf(predicate[name])
  const test: Predicate =
    typeof regex === 'string'
      ? matcherFor(regex)
      : value => value !== undefined && (text === undefined || value === text)
  return name.includes('not_') ? value => !test(value) : test
}

const parseSelector = ({ attribute_name: name, pseudoattribute_type: type }: JsonMap) => {
  const pseudoAttribute = PSEUDO_ATTRIBUTES[String(type)]
  if (pseudoAttribute !== undefined && name === undefined) return pseudoAttribute
  if (typeof name !== 'string' || type !== undefined)
    throw invalid(
      'an offer constraint needs either attribute_name, or pseudoattribute_type HOSTNAME, REGION or ZONE',
    )
  return (node: Node): string | undefined => {
    const attributes = attributesOf(node)
    return Object.hasOwn(attributes, name) ? attributes[name] : undefined
  }
}

/**
 * Compiles an `OfferConstraints` message into a node filter. Returns undefined if there are no constraints. Throws
 * E_INVALID.
 */
export const parseOfferConstraints = (message: JsonMap, roles: readonly string[]): NodeFilter | undefined => {
  const matcherFor = createMatchers()
  let count = 0
  const parseConstraint = ({ selector, predicate }: JsonMap) => {
    if (++count > CONSTRAINTS_MAX)
      throw exceedsLimit(`a framework has at most ${CONSTRAINTS_MAX} offer constraints`)
    const [select, test] = [parseSelector(mapOf(selector)), parsePredicate(mapOf(predicate), matcherFor)]
    return (node: Node): boolean => test(select(node))
  }
  const byRole = new Map(
    Object.entries(mapOf(message.role_constraints)).map(([role, own]) => {
      if (!roles.includes(role))
        throw invalid(`offer_constraints names the role ${role}, which the framework lacks`)
      const groups = mapsOf(mapOf(own).groups).map(group =>
        mapsOf(group.attribute_constraints).map(parseConstraint),
      )
      if (groups.length === 0 || groups.some(group => group.length === 0))
        throw invalid(`the offer constraints of the role ${role} need at least one group, and no empty one`)
      return [role, { groups, results: new WeakMap<Node, boolean>() }] as const
    }),
  )
  if (byRole.size === 0) return undefined
  return (role, node) => {
    const own = byRole.get(role)
    if (own === undefined) return true
    const result = own.results.get(node) ?? own.groups.some(group => group.every(test => test(node)))
    own.results.set(node, result)
    return result
  }
}
