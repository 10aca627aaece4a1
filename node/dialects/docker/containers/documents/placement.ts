/**
 * Translates classic Swarm's scheduling expressions (in a container's environment variables and labels) and container
 * dependencies into placement rules. Build arguments use the same expressions. Pure.
 */
import {
  bareName,
  type Constraint,
  type Labels,
  type PlacePolicy,
  type PodAffinity,
  type UnreachablePolicy,
} from '../../../../../scheduler/index.ts'
import { Failure, invalid } from '../../../../diagnostics/errors.ts'

/** The relevant fields of `POST /containers/create`. */
type PlacementRequest = {
  /** Entries of the form `NAME=VALUE`. */
  readonly env: readonly string[]
  readonly labels: Labels
  readonly volumesFrom?: readonly string[]
}

export type SwarmPlacement = {
  /** The environment variables, without the expressions. */
  readonly env: readonly string[]
  /** The labels, with all expressions added as Swarm shows them. */
  readonly labels: Labels
  readonly place: Pick<PlacePolicy, 'constraints' | 'podAffinity'>
  /** Absent if no reschedule policy was requested. */
  readonly unreachable?: UnreachablePolicy
}

const LABELS = {
  constraint: 'com.docker.swarm.constraints',
  affinity: 'com.docker.swarm.affinities',
  reschedule: 'com.docker.swarm.reschedule-policies',
  whitelist: 'com.docker.swarm.whitelists',
} as const
type Kind = keyof typeof LABELS

/** Outweighs the placement strategy, because Swarm drops a soft constraint only when no node satisfies it. */
const SOFT_WEIGHT = 100

/** `workloadName` resolves a container's name or ID to its workload. Throws E_INVALID with Swarm's wording. */
export const readSwarmRules = (
  request: PlacementRequest,
  workloadName: (container: string) => string,
): SwarmPlacement => {
  const { env, texts } = splitExpressions(request)
  const written = Object.entries(texts).filter(([, list]) => list.length > 0)
  const podAffinity = [
    ...texts.affinity.flatMap(text => affinityOf(parseExpression(text), workloadName) ?? []),
    ...dependenciesOf(request).map(name => near([isWorkload(workloadName(name))])),
  ]
  return {
    env,
    labels: {
      ...request.labels,
      ...Object.fromEntries(written.map(([kind, list]) => [LABELS[kind as Kind], JSON.stringify(list)])),
    },
    place: {
      constraints: [
        ...texts.constraint.map(text => constraintOf(parseExpression(text))),
        ...texts.whitelist.map(text => whitelistOf(parseExpression(text))),
      ],
      ...(podAffinity.length > 0 ? { podAffinity } : {}),
    },
    ...rescheduleOf(texts.reschedule),
  }
}

/** Separates the expressions from the environment variables. Expressions from labels come first. */
const splitExpressions = ({
  env,
  labels,
}: PlacementRequest): {
  readonly env: readonly string[]
  readonly texts: Readonly<Record<Kind, readonly string[]>>
} => {
  const kindOf = (text: string): Kind | undefined => {
    const kind = text.slice(0, Math.max(0, text.indexOf(':')))
    return Object.hasOwn(LABELS, kind) ? (kind as Kind) : undefined
  }
  const listOf = (kind: Kind): readonly string[] => [
    ...parseList(labels[LABELS[kind]]),
    ...env.filter(text => kindOf(text) === kind).map(text => text.slice(kind.length + 1)),
  ]
  return {
    env: env.filter(text => kindOf(text) === undefined),
    texts: {
      constraint: listOf('constraint'),
      affinity: listOf('affinity'),
      reschedule: listOf('reschedule'),
      whitelist: listOf('whitelist'),
    },
  }
}

/** Swarm ignores a label that is not a JSON array. */
const parseList = (label = '[]'): readonly string[] => {
  try {
    const list: unknown = JSON.parse(label)
    return Array.isArray(list) ? list.filter(item => typeof item === 'string') : []
  } catch {
    return []
  }
}

/** Maps Swarm's built-in engine attributes to Tutti's node attributes. */
const ATTRIBUTES: Readonly<Record<string, string>> = {
  storagedriver: 'node.storage',
  kernelversion: 'node.kernel',
  operatingsystem: 'node.system',
  ostype: 'node.os',
}
const NODE_ID = /^12D3KooW\w+$/

const constraintOf = (expression: Expression): Constraint => {
  const { key, value } = expression
  if (key === 'node') return conditionOf(expression, NODE_ID.test(value) ? 'node.id' : 'node.name')
  return conditionOf(expression, Object.hasOwn(ATTRIBUTES, key) ? ATTRIBUTES[key]! : key)
}

const strengthOf = ({ isSoft }: Expression): Pick<Constraint, 'hard' | 'weight'> => ({
  hard: !isSoft,
  weight: isSoft ? SOFT_WEIGHT : 1,
})

const conditionOf = (expression: Expression, attribute: string): Constraint => {
  const { isNegated } = expression
  const match = parseMatch(expression)
  const strength = strengthOf(expression)
  return 'exact' in match
    ? { attribute, operator: isNegated ? '!=' : '==', values: [match.exact], ...strength }
    : {
        attribute,
        operator: 'regex',
        values: [match.pattern],
        ...strength,
        ...(isNegated ? { negated: true } : {}),
      }
}

/** A whitelist always lists node names, regardless of its key. */
const whitelistOf = (expression: Expression): Constraint => ({
  attribute: 'node.name',
  operator: expression.isNegated ? 'notin' : 'in',
  values: expression.value.split('|'),
  ...strengthOf(expression),
})

const near = (selector: readonly Constraint[]): PodAffinity => ({
  selector,
  topologyKey: 'node.name',
  atLeast: 1,
  hard: true,
  weight: 1,
})

/** Selects a workload in the new container's namespace. */
const isWorkload = (name: string): Constraint => ({
  attribute: 'pod.workload',
  operator: '==',
  values: [bareName(name)],
  hard: true,
  weight: 1,
})

/**
 * Returns null for a soft or negated affinity to a container that does not exist: Swarm drops the soft affinity, and
 * every node satisfies the anti-affinity.
 */
const affinityOf = (expression: Expression, workloadName: (name: string) => string): PodAffinity | null => {
  const { key, isNegated, isSoft } = expression
  const match = parseMatch(expression)
  const nameOf = (container: string): string | null => {
    try {
      return workloadName(container)
    } catch (thrown) {
      if (thrown instanceof Failure && (isSoft || isNegated)) return null
      throw thrown
    }
  }
  const neighbour = key === 'container' && 'exact' in match ? nameOf(match.exact) : ''
  if (neighbour === null) return null
  const attribute = key === 'container' ? 'pod.workload' : key === 'image' ? 'pod.image' : key
  const selector =
    key === 'container' && 'exact' in match
      ? isWorkload(neighbour)
      : { ...conditionOf({ ...expression, isNegated: false }, attribute), hard: true, weight: 1 }
  const { atLeast: _, ...rule } = { ...near([selector]), ...strengthOf(expression) }
  return isNegated ? { ...rule, atMost: 0 } : { ...rule, atLeast: 1 }
}

/** Swarm co-locates a container with the containers whose volumes it uses. */
const dependenciesOf = ({ volumesFrom = [] }: PlacementRequest): readonly string[] => [
  ...new Set(volumesFrom.map(text => text.replace(/:.*$/s, '').replace(/^\//, ''))),
]

const rescheduleOf = (policies: readonly string[]): Pick<SwarmPlacement, 'unreachable'> => {
  if (policies.length > 1) throw invalid('too many reschedule policies')
  const [policy] = policies
  if (policy === undefined) return {}
  if (policy === 'off') return { unreachable: { replaceAfterMs: null } }
  if (policy === 'on-node-failure') return { unreachable: { replaceAfterMs: 0 } }
  throw invalid(`invalid reschedule policy: ${policy}`)
}

type Expression = {
  readonly key: string
  readonly isNegated: boolean
  /** A soft expression is dropped when no node satisfies all expressions. */
  readonly isSoft: boolean
  readonly value: string
}

const KEY = /^[a-z_][a-z0-9\-_.]+$/i
const VALUE = /^[=!/]?~?[a-z0-9:\-_\s.*/()?+[\]\\^$|]+$/i

const parseExpression = (text: string): Expression => {
  // Swarm searches the whole string for `==` before it searches for `!=`.
  const operator = ['==', '!='].find(sign => text.includes(sign))
  if (operator === undefined) throw invalid('One of operator ==, != is expected')
  const at = text.indexOf(operator)
  const [key, value] = [text.slice(0, at), text.slice(at + operator.length)]
  if (!KEY.test(key)) throw invalid(`Key '${key}' is invalid`)
  if (!VALUE.test(value)) throw invalid(`Value '${value}' is invalid`)
  return {
    key,
    isNegated: operator === '!=',
    isSoft: value.startsWith('~'),
    value: value.replace(/^~+/, ''),
  }
}

/** A literal value, or a regular expression. */
type Match = { readonly exact: string } | { readonly pattern: string }

/** In a value without pattern characters, `.` is literal, although Swarm matches any character there. */
const parseMatch = ({ value }: Expression): Match => {
  const [, isCaseless, pattern] = /^\/(\(\?i\))?(.*)\/$/s.exec(value) ?? []
  if (pattern !== undefined) return { pattern: isCaseless ? caseless(pattern) : pattern }
  return /[*()?+[\]\\^$|]/.test(value) ? { pattern: `^${value.replaceAll('*', '.*')}$` } : { exact: value }
}

/** Makes a pattern case-insensitive. Tutti's patterns have no flags, so each letter becomes a class of both cases. */
const caseless = (pattern: string): string => {
  let isInClass = false
  return pattern.replace(/\\.|[[\]]|[a-z]-[a-z]|[a-z]/gis, part => {
    if (part === '[' || part === ']') isInClass = part === '['
    if (!/^[a-z]/i.test(part)) return part
    const both = `${part.toLowerCase()}${part.toUpperCase()}`
    return isInClass ? both : part.length === 1 ? `[${both}]` : [...part].map(caseless).join('')
  })
}
