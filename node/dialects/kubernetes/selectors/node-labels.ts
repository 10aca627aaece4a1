/** Maps Kubernetes' well-known node labels to Tutti's node attributes, and translates taint effects. */
import type { Taint } from '../../../../scheduler/index.ts'
import { goArchOf } from '../../../api/manifests/architectures.ts'

const KNOWN: Readonly<Record<string, string>> = {
  'kubernetes.io/hostname': 'node.name',
  'kubernetes.io/os': 'node.os',
  'kubernetes.io/arch': 'node.arch',
  'topology.kubernetes.io/zone': 'zone',
  'topology.kubernetes.io/region': 'region',
}
/** Deprecated labels that nodes still carry beside their replacements. */
const DEPRECATED: Readonly<Record<string, string>> = {
  'beta.kubernetes.io/os': 'node.os',
  'beta.kubernetes.io/arch': 'node.arch',
}
const ATTRIBUTES = { ...KNOWN, ...DEPRECATED }
const LABELS = new Map(Object.entries(KNOWN).map(([label, attribute]) => [attribute, label]))

export const EFFECTS = {
  'no-schedule': 'NoSchedule',
  'prefer-no-schedule': 'PreferNoSchedule',
  'no-execute': 'NoExecute',
} as const satisfies Record<Taint['effect'], string>

export const effectOf = (text: string): Taint['effect'] | null =>
  (Object.keys(EFFECTS) as Taint['effect'][]).find(effect => EFFECTS[effect] === text) ?? null

export const attributeOf = (label: string): string =>
  Object.hasOwn(ATTRIBUTES, label) ? ATTRIBUTES[label]! : label

export const labelOf = (attribute: string): string => LABELS.get(attribute) ?? attribute

/** Converts an attribute value to its label value. Kubernetes uses Go's architecture names, such as `amd64`. */
export const labelValue = (attribute: string, value: string): string =>
  attribute === 'node.arch' ? goArchOf(value) : value

/** The well-known labels of a node. Omits labels whose attribute is missing. */
export const knownLabels = (attributes: Readonly<Record<string, string>>): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(ATTRIBUTES).flatMap(([label, attribute]) =>
      Object.hasOwn(attributes, attribute) ? [[label, labelValue(attribute, attributes[attribute]!)]] : [],
    ),
  )
