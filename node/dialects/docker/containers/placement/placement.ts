/**
 * Where classic Swarm would run a container: by expressions among its variables and labels, and by the containers that it depends on. Build
 * arguments have the same expressions. Pure.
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

/** As the body of `POST /containers/create` has them. */
type PlacementRequest = {
  /** `NAME=VALUE`. */
  readonly env: readonly string[]
  readonly labels: Labels
  readonly volumesFrom?: readonly string[]
}

export type SwarmPlacement = {
  /** Without the expressions. */
  readonly env: readonly string[]
  /** With all expressions, as Swarm shows them. */
  readonly labels: Labels
  readonly place: Pick<PlacePolicy, 'constraints' | 'podAffinity'>
  /** Absent: nothing was asked. */
  readonly unreachable?: UnreachablePolicy
}

const LABELS = {
  constraint: 'com.docker.swarm.constraints',
  affinity: 'com.docker.swarm.affinities',
  reschedule: 'com.docker.swarm.reschedule-policies',
  whitelist: 'com.docker.swarm.whitelists',
} as const
type Kind = keyof typeof LABELS

/** Above the strategy, because Swarm gives up such a wish only when no node has it. */
const SOFT_WEIGHT = 100

/** `workloadName`: of a container that is named by its name or id. Throws E_INVALID with the words of Swarm. */
export const placementOf = (
  asked: PlacementRequest,
  workloadName: (container: string) => string,
): SwarmPlacement => {
  const { env, texts } = expressionsIn(asked)
  const written = Object.entries(texts).filter(([, list]) => list.length > 0)
  const podAffinity = [
    ...texts.affinity.flatMap(text => affinityOf(parseExpression(text), workloadName) ?? []),
    ...dependenciesOf(asked).map(name => near([isWorkload(workloadName(name))])),
  ]
  return {
    env,
    labels: {
      ...asked.labels,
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

/** Those of labels come first. */
const expressionsIn = ({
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
    ...textsIn(labels[LABELS[kind]]),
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

/** Swarm ignores a label that is no list. */
const textsIn = (label = '[]'): readonly string[] => {
  try {
    const list: unknown = JSON.parse(label)
    return Array.isArray(list) ? list.filter(item => typeof item === 'string') : []
  } catch {
    return []
  }
}

/** What engines tell of themselves, and the names of these attributes here. */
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
  const match = matchOf(expression)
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

/** Names of nodes, whatever the key says. */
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

/** In the namespace of the new container. */
const isWorkload = (name: string): Constraint => ({
  attribute: 'pod.workload',
  operator: '==',
  values: [bareName(name)],
  hard: true,
  weight: 1,
})

/** Null: there is no such container. Swarm gives up a wish to be near it, and every node is away from it. */
const affinityOf = (expression: Expression, workloadName: (name: string) => string): PodAffinity | null => {
  const { key, isNegated, isSoft } = expression
  const match = matchOf(expression)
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
  const { atLeast: _, ...wish } = { ...near([selector]), ...strengthOf(expression) }
  return isNegated ? { ...wish, atMost: 0 } : { ...wish, atLeast: 1 }
}

/** Swarm runs a container beside those whose volumes it uses. */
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
  /** It gives way when no node satisfies everything. */
  readonly isSoft: boolean
  readonly value: string
}

const KEY = /^[a-z_][a-z0-9\-_.]+$/i
const VALUE = /^[=!/]?~?[a-z0-9:\-_\s.*/()?+[\]\\^$|]+$/i

const parseExpression = (text: string): Expression => {
  // Swarm looks for the first operator in the whole text before it looks for the second.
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

/** `exact`: the value as it is. `pattern`: a regular expression. */
type Match = { readonly exact: string } | { readonly pattern: string }

/** In a value that is no pattern, `.` stands for itself, though Swarm takes any character there. */
const matchOf = ({ value }: Expression): Match => {
  const [, isCaseless, pattern] = /^\/(\(\?i\))?(.*)\/$/s.exec(value) ?? []
  if (pattern !== undefined) return { pattern: isCaseless ? caseless(pattern) : pattern }
  return /[*()?+[\]\\^$|]/.test(value) ? { pattern: `^${value.replaceAll('*', '.*')}$` } : { exact: value }
}

/** Patterns have no flags, so each letter becomes a class of both cases. */
const caseless = (pattern: string): string => {
  let isInClass = false
  return pattern.replace(/\\.|[[\]]|[a-z]-[a-z]|[a-z]/gis, part => {
    if (part === '[' || part === ']') isInClass = part === '['
    if (!/^[a-z]/i.test(part)) return part
    const both = `${part.toLowerCase()}${part.toUpperCase()}`
    return isInClass ? both : part.length === 1 ? `[${both}]` : [...part].map(caseless).join('')
  })
}
