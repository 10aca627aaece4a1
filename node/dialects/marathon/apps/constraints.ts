/** Where an app runs: `["hostname", "UNIQUE"]`. Pure. */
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

/** The whole value must match, as in Java. */
const whole = (pattern: string): string => `^(?:${pattern})$`
const WHOLE = /^\^\(\?:([\s\S]*)\)\$$/

type Place = Pick<PlacePolicy, 'constraints'> & { readonly podAffinity?: readonly PodAffinity[] }

export const readConstraints = (value: Json | undefined): Place => {
  const constraints: Constraint[] = []
  const podAffinity: PodAffinity[] = []
  for (const item of Array.isArray(value) ? value : []) {
    const found = readOne(item as Json)
    if ('operator' in found) constraints.push(found)
    else podAffinity.push(found)
  }
  return { constraints, ...(podAffinity.length === 0 ? {} : { podAffinity }) }
}

const readOne = (item: Json): Constraint | PodAffinity => {
  if (!Array.isArray(item) || !item.every(part => typeof part === 'string'))
    throw invalid('constraints must be lists of texts, such as ["hostname", "UNIQUE"]')
  const [field = '', word = '', value] = item as readonly string[]
  // Marathon shows the host of a task by its address.
  const isAddress = field === 'hostname' && ADDRESS.test(value ?? '')
  const attribute = isAddress ? 'node.address' : (ATTRIBUTES[field] ?? field)
  const together = { selector: 'self', topologyKey: attribute, ...HARD } as const
  const is = (operator: Constraint['operator'], text: string): Constraint => ({
    attribute,
    operator,
    values: [text],
    ...HARD,
  })
  const needed = (): string => {
    if (value !== undefined) return value
    throw invalid(`the constraint ${field} ${word} needs a value`)
  }
  switch (word.toUpperCase()) {
    case 'UNIQUE':
      return { ...together, atMost: 0 }
    case 'CLUSTER':
      return value === undefined || value === '' ? { ...together, atLeast: 1 } : is('==', value)
    case 'GROUP_BY':
      return { ...together, maxSkew: 1 }
    case 'MAX_PER': {
      const most = Number(needed())
      if (!Number.isInteger(most) || most < 1)
        throw invalid(`the constraint ${field} MAX_PER needs a whole number above 0, got "${value}"`)
      return { ...together, atMost: most - 1 }
    }
    case 'LIKE':
      return is('regex', whole(needed()))
    case 'UNLIKE':
      return { ...is('regex', whole(needed())), negated: true }
    case 'IS':
      return is('==', needed())
    default:
      throw invalid(
        `the constraint ${field} has the operator "${word}": there are UNIQUE, CLUSTER, GROUP_BY, LIKE, UNLIKE, MAX_PER and IS`,
      )
  }
}

/** Conditions that Marathon has no words for are left out. */
export const writeConstraints = ({ constraints, podAffinity = [] }: PlacePolicy): readonly Json[] => {
  const fieldOf = (attribute: string): string => FIELDS[attribute] ?? attribute
  return [
    ...constraints.flatMap(({ attribute, operator, values, hard, negated }): readonly Json[] => {
      const [value = ''] = values
      if (!hard) return []
      if (operator === '==' && !negated) return [[fieldOf(attribute), 'IS', value]]
      if (operator !== 'regex') return []
      return [[fieldOf(attribute), negated ? 'UNLIKE' : 'LIKE', WHOLE.exec(value)?.[1] ?? `.*${value}.*`]]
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
