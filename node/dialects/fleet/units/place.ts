/** `[X-Fleet]`: on which machines a unit runs. Pure. */
import type { Constraint, PlacePolicy, PodAffinity } from '../../../../scheduler/index.ts'
import { omitEmpty } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { assertAtMost, UNIT_LIMITS } from './limits.ts'
import { machineOf, nodeOf, parseUnitName, type UnitName } from './names.ts'
import type { Section } from './section.ts'

const HARD = { hard: true, weight: 1 } as const
/** The words of systemd's older units. */
const OLD = {
  MachineID: 'X-ConditionMachineID',
  MachineMetadata: 'X-ConditionMachineMetadata',
  MachineOf: 'X-ConditionMachineOf',
  Conflicts: 'X-Conflicts',
} as const

const valuesOf = (fleet: Section, name: keyof typeof OLD): readonly string[] => [
  ...fleet.list(name),
  ...fleet.list(OLD[name]),
]

/** As in fleet, a line may name several units. */
const unitsOf = (fleet: Section, name: keyof typeof OLD): readonly string[] => [
  ...fleet.words(name),
  ...fleet.words(OLD[name]),
]

/** `web@*.service`, as a pattern for the names of workloads. */
const patternOf = (glob: string): string => {
  const text = glob
    .replace(/\.(?:service|socket|timer)$/, '')
    .replace(/[.+^$(){}|\\]/g, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll('?', '.')
  return `^${text}$`
}

const globOf = (pattern: string): string =>
  `${pattern
    .replace(/^\^|\$$/g, '')
    .replaceAll('.*', '*')
    .replace(/(?<!\\)\./g, '?')
    .replace(/\\(.)/g, '$1')}.service`

const near = (operator: '==' | 'regex', value: string, more: object): PodAffinity => ({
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
  // A service is always where its own socket is.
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
    ...targets.map(target => near('==', target, { atLeast: 1 })),
    ...unitsOf(fleet, 'Conflicts').map(glob => near('regex', patternOf(glob), { atMost: 0 })),
  ]
  return { constraints, ...(podAffinity.length === 0 ? {} : { podAffinity }) }
}

/** Conditions that fleet has no words for are left out. */
export const writePlace = ({
  constraints,
  podAffinity = [],
}: PlacePolicy): Readonly<Record<string, readonly string[]>> => {
  const named = (wanted: 'atLeast' | 'atMost'): readonly string[] =>
    podAffinity.flatMap(({ selector, hard, topologyKey, ...numbers }) => {
      const [only, ...others] = selector === 'self' ? [] : selector
      const isOne = only?.attribute === 'pod.workload' && others.length === 0 && !only.negated
      if (!isOne || !hard || topologyKey !== 'node.name' || numbers[wanted] === undefined) return []
      return [only.operator === 'regex' ? globOf(only.values[0]!) : `${only.values[0]}.service`]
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
