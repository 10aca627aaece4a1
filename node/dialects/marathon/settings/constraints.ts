/** Translates Marathon's placement constraints, such as `["hostname", "UNIQUE"]`. Pure. */
import type { Constraint, PlacePolicy, PodAffinity } from '../../../../scheduler/index.ts'
import type { Json } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'

const HARD = { hard: true, weight: 1 } as const

const ATTRIBUTES: Readonly<Record<string, string>> = {
  hostname: 'node.name',
  '@hostname': 'node.name',
  '@zone': 'zone',
  '@region': 'region',
}
const FIELDS: Readonly<Record<string, string>> = {
  'node.name': 'hostname',
  'node.address': 'hostname',
  zone: '@zone',
  region: '@region',
}

const ADDRESS = /^\d{1,3}(?:\.\d{1,3}){3}$/

/** Anchors a pattern, because Marathon (Java) matches the whole value. */
const anchor = (pattern: string): string => `^(?:${pattern})$`
const ANCHORED = /^\^\(\?:([\s\S]*)\)\$$/

type Placement = Pick<PlacePolicy, 'constraints'> & { readonly podAffinity?: readonly PodAffinity[] }

export const readConstraints = (value: Json | undefined): Placement => {
  const constraints: Constraint[] = []
  const podAffinity: PodAffinity[] = []
  for (const item of Array.isArray(value) ? value : []) {
    const found = readConstraint(item as Json)
    if ('operator' in found) constraints.push(found)
    else podAffinity.push(found)
  }
  return { constraints, ...(podAffinity.length === 0 ? {} : { podAffinity }) }
}

const readConstraint = (item: Json): Constraint | PodAffinity => {
  if (!Array.isArray(item) || !item.every(part => typeof part === 'string'))
    throw invalid('constraints must be lists of strings, such as ["hostname", "UNIQUE"]')
  const [field = '', word = '', value] = item as readonly string[]
  // Tasks report their host as an IP address, so clients may use an address as the hostname.
  const isAddress = field === 'hostname' && ADDRESS.test(value ?? '')
  const attribute = isAddress ? 'node.address' : (ATTRIBUTES[field] ?? field)
  const affinity = { selector: 'self', topologyKey: attribute, ...HARD } as const
  const is = (operator: Constraint['operator'], text: string): Constraint => ({
    attribute,
    operator,
    values: [text],
    ...HARD,
  })
  const requireValue = (): string => {
    if (value !== undefined) return value
    throw invalid(`the constraint ${field} ${word} needs a value`)
  }
  switch (word.toUpperCase()) {
    case 'UNIQUE':
      return { ...affinity, atMost: 0 }
    case 'CLUSTER':
      return value === undefined || value === '' ? { ...affinity, atLeast: 1 } : is('==', value)
    case 'GROUP_BY':
      return { ...affinity, maxSkew: 1 }
    case 'MAX_PER': {
      const max = Number(requireValue())
      if (!Number.isInteger(max) || max < 1)
        throw invalid(`the constraint ${field} MAX_PER needs an integer above 0, got "${value}"`)
      return { ...affinity, atMost: max - 1 }
    }
    case 'LIKE':
      return is('regex', anchor(requireValue()))
    case 'UNLIKE':
      return { ...is('regex', anchor(requireValue())), negated: true }
    case 'IS':
      return is('==', requireValue())
    default:
      throw invalid(
        `the constraint ${field} has the operator "${word}": use UNIQUE, CLUSTER, GROUP_BY, LIKE, UNLIKE, MAX_PER or IS`,
      )
  }
}

/** Omits the constraints that Marathon cannot express. */
export const writeConstraints = ({ constraints, podAffinity = [] }: PlacePolicy): readonly Json[] => {
  const fieldOf = (attribute: string): string => FIELDS[attribute] ?? attribute
  return [
    ...constraints.flatMap(({ attribute, operator, values, hard, negated }): readonly Json[] => {
      const [value = ''] = values
      if (!hard) return []
      if (operator === '==' && !negated) return [[fieldOf(attribute), 'IS', value]]
      if (operator !== 'regex') return []
      return [[fieldOf(attribute), negated ? 'UNLIKE' : 'LIKE', ANCHORED.exec(value)?.[1] ?? `.*${value}.*`]]
    }),
    ...podAffinity.flatMap(({ selector, topologyKey, hard, ...numbers }): readonly Json[] => {
      if (selector !== 'self' || !hard) return []
      const { atMost, atLeast, maxSkew } = numbers
      const field = fieldOf(topologyKey)
      if (maxSkew !== undefined) return [[field, 'GROUP_BY']]
      if (atLeast !== undefined) return [[field, 'CLUSTER']]
      if (atMost === undefined) return []
      return [atMost === 0 ? [field, 'UNIQUE'] : [field, 'MAX_PER', String(atMost + 1)]]
    }),
  ]
}
