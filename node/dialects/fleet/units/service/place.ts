/** Translates between the `[X-Fleet]` section and placement constraints. Pure. */
import type { Constraint, PlacePolicy, PodAffinity } from '../../../../../scheduler/index.ts'
import { omitEmpty } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { assertAtMost, UNIT_LIMITS } from '../syntax/limits.ts'
import { machineOf, nodeOf, parseUnitName, type UnitName } from '../syntax/names.ts'
import type { Section } from '../syntax/section.ts'

const HARD = { hard: true, weight: 1 } as const
/** The deprecated name of each directive, as older units have it. */
const DEPRECATED = {
  MachineID: 'X-ConditionMachineID',
  MachineMetadata: 'X-ConditionMachineMetadata',
  MachineOf: 'X-ConditionMachineOf',
  Conflicts: 'X-Conflicts',
} as const

const valuesOf = (fleet: Section, name: keyof typeof DEPRECATED): readonly string[] => [
  ...fleet.list(name),
  ...fleet.list(DEPRECATED[name]),
]

/** As in fleet, one line may list several units. */
const unitsOf = (fleet: Section, name: keyof typeof DEPRECATED): readonly string[] => [
  ...fleet.words(name),
  ...fleet.words(DEPRECATED[name]),
]

/** Converts a glob such as `web@*.service` to a regular expression for workload names. */
const globToPattern = (glob: string): string => {
  const text = glob
    .replace(/\.(?:service|socket|timer)$/, '')
    .replace(/[.+^$(){}|\\]/g, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll('?', '.')
  return `^${text}$`
}

const patternToGlob = (pattern: string): string =>
  `${pattern
    .replace(/^\^|\$$/g, '')
    .replaceAll('.*', '*')
    .replace(/(?<!\\)\./g, '?')
    .replace(/\\(.)/g, '$1')}.service`

const affinityTo = (operator: '==' | 'regex', value: string, more: object): PodAffinity => ({
  selector: [{ attribute: 'pod.workload', operator, values: [value], ...HARD }],
  topologyKey: 'node.name',
  ...more,
  ...HARD,
})

export const isGlobal = (fleet: Section): boolean => fleet.flag('Global')

export const readPlace = (
  fleet: Section,
  unit: UnitName,
): Pick<PlacePolicy, 'constraints' | 'podAffinity'> => {
  const metadata = new Map<string, string[]>()
  const pairs = valuesOf(fleet, 'MachineMetadata').flatMap(line => line.match(/"[^"]*"|\S+/g) ?? [])
  assertAtMost(pairs.length, UNIT_LIMITS.lines, 'items in MachineMetadata')
  for (const pair of pairs) {
    const [, key = '', value] = /^([^=]+)=(.*)$/.exec(pair.replaceAll('"', '')) ?? []
    if (value === undefined) throw invalid(`MachineMetadata must be pairs such as "zone=east", got ${pair}`)
    metadata.set(key, [...(metadata.get(key) ?? []), value])
  }
  const ids = [...valuesOf(fleet, 'MachineID'), ...fleet.list('MachineBootID')]
  // Ignore the unit's own socket or timer, which is part of the same workload.
  const targets = unitsOf(fleet, 'MachineOf')
    .map(target => parseUnitName(target).workload)
    .filter(target => target !== unit.workload)
  if (isGlobal(fleet) && (ids.length > 0 || targets.length > 0))
    throw invalid('a global unit may have MachineMetadata and Conflicts only')
  const constraints: Constraint[] = [
    ...ids.map(id => ({ attribute: 'node.id', operator: '==', values: [nodeOf(id)], ...HARD }) as const),
    ...[...metadata].map(
      ([attribute, values]): Constraint => ({
        attribute,
        operator: values.length === 1 ? '==' : 'in',
        values,
        ...HARD,
      }),
    ),
  ]
  const podAffinity = [
    ...targets.map(target => affinityTo('==', target, { atLeast: 1 })),
    ...unitsOf(fleet, 'Conflicts').map(glob => affinityTo('regex', globToPattern(glob), { atMost: 0 })),
  ]
  return { constraints, ...(podAffinity.length === 0 ? {} : { podAffinity }) }
}

/** Omits the constraints that fleet cannot express. */
export const writePlace = ({
  constraints,
  podAffinity = [],
}: PlacePolicy): Readonly<Record<string, readonly string[]>> => {
  const named = (bound: 'atLeast' | 'atMost'): readonly string[] =>
    podAffinity.flatMap(({ selector, hard, topologyKey, ...numbers }) => {
      const [only, ...others] = selector === 'self' ? [] : selector
      const isOne = only?.attribute === 'pod.workload' && others.length === 0 && !only.negated
      if (!isOne || !hard || topologyKey !== 'node.name' || numbers[bound] === undefined) return []
      return [only.operator === 'regex' ? patternToGlob(only.values[0]!) : `${only.values[0]}.service`]
    })
  const hard = constraints.filter(each => each.hard && !each.negated && /^(?:==|in)$/.test(each.operator))
  const isId = ({ attribute }: Constraint): boolean => attribute === 'node.id'
  return omitEmpty({
    MachineID: hard.filter(isId).flatMap(({ values }) => values.map(machineOf)),
    MachineMetadata: hard
      .filter(each => !isId(each))
      .map(({ attribute, values }) => values.map(value => `"${attribute}=${value}"`).join(' ')),
    MachineOf: named('atLeast'),
    Conflicts: named('atMost'),
  })
}
