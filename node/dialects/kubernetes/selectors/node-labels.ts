/** What Kubernetes calls the labels that it gives every node, and the effects of taints. */
import type { Taint } from '../../../../scheduler/index.ts'
import { goArchOf } from '../../../api/manifests/architectures.ts'

const KNOWN: Readonly<Record<string, string>> = {
  'kubernetes.io/hostname': 'node.name',
  'kubernetes.io/os': 'node.os',
  'kubernetes.io/arch': 'node.arch',
  'topology.kubernetes.io/zone': 'zone',
  'topology.kubernetes.io/region': 'region',
}
/** Nodes have them too, beside those that took their place. */
const FORMER: Readonly<Record<string, string>> = {
  'beta.kubernetes.io/os': 'node.os',
  'beta.kubernetes.io/arch': 'node.arch',
}
const ATTRIBUTES = { ...KNOWN, ...FORMER }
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

/** As clients see the value of an attribute. */
export const shownValue = (attribute: string, value: string): string =>
  attribute === 'node.arch' ? goArchOf(value) : value

/** Those that a node has by its attributes, which may be missing. */
export const usualLabels = (attributes: Readonly<Record<string, string>>): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(ATTRIBUTES).flatMap(([label, attribute]) =>
      Object.hasOwn(attributes, attribute) ? [[label, shownValue(attribute, attributes[attribute]!)]] : [],
    ),
  )
