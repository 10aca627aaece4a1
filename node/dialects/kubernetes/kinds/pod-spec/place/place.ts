/** Translates scheduling constraints: `nodeName`, `nodeSelector`, affinity and tolerations. Pure. */
import {
  type Constraint,
  isSame,
  type PlacePolicy,
  type WorkloadSpec,
} from '../../../../../../scheduler/index.ts'
import { withUnameArch } from '../../../../../api/manifests/architectures.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, omitEmpty, omitUndefined, omitUnset } from '../../../../../api/manifests/json.ts'
import { attributeOf, EFFECTS, effectOf, labelOf, labelValue } from '../../../selectors/node-labels.ts'
import { HARD, readExpressions, writeExpression } from '../../../selectors/selectors.ts'
import { PREFERRED, REQUIRED, readPodAffinity, writePodAffinity } from './pod-affinity.ts'

const UNREACHABLE = 'node.kubernetes.io/unreachable'

type Tolerated = Pick<PlacePolicy, 'tolerations'> & Pick<WorkloadSpec, 'unreachable'>

const readTolerations = (pod: DocumentReader): Tolerated => {
  const all = pod.maps('tolerations').map(fields => {
    const [key, effect] = [fields.text('key', ''), effectOf(fields.text('effect', ''))]
    const isAnyValue = fields.text('operator', '') === 'Exists'
    return {
      seconds: fields.value('tolerationSeconds'),
      taint: {
        ...omitUnset({ key, effect }),
        ...(isAnyValue ? {} : { value: fields.text('value', '') }),
      },
    }
  })
  const isUnreachable = ({ taint }: (typeof all)[number]): boolean =>
    taint.key === UNREACHABLE && taint.value === undefined && taint.effect === 'no-execute'
  const grace = all.find(isUnreachable)
  const tolerations = all.filter(each => !isUnreachable(each)).map(({ taint }) => taint)
  const replaceAfterMs = grace?.seconds === undefined ? null : Number(grace.seconds) * 1_000
  return omitUnset({ tolerations, unreachable: grace && { replaceAfterMs } })
}

const writeTolerations = (
  tolerations: PlacePolicy['tolerations'] = [],
  unreachable: WorkloadSpec['unreachable'],
): readonly JsonMap[] => {
  const own = tolerations.map(({ key, value, effect }) =>
    omitEmpty({
      key,
      operator: value === undefined ? 'Exists' : null,
      value: value || null,
      effect: effect && EFFECTS[effect],
    }),
  )
  const afterMs = unreachable?.replaceAfterMs
  if (afterMs === undefined) return own
  return [
    ...own,
    omitEmpty({
      key: UNREACHABLE,
      operator: 'Exists',
      effect: 'NoExecute',
      tolerationSeconds: afterMs === null ? null : Math.round(afterMs / 1_000),
    }),
  ]
}

/** `metadata.name` is the only node field that `matchFields` supports. */
const nodeAttributeOf = (key: string): string => (key === 'metadata.name' ? 'node.name' : attributeOf(key))

const isEqual = ({ operator, hard, negated }: Constraint): boolean => operator === '==' && hard && !negated

/** Whether the constraint pins the pod to one node by name, through `nodeName`, `nodeSelector` or affinity. */
const isBinding = (constraint: Constraint): boolean =>
  isEqual(constraint) && constraint.attribute === 'node.name'

/** Reads the required `nodeSelectorTerms`. Each term is a list of constraints, and the terms are ORed. */
const readTerms = (fields: DocumentReader): readonly (readonly Constraint[])[] =>
  fields
    .map(REQUIRED)
    .maps('nodeSelectorTerms')
    .map(term => readExpressions(term, HARD, nodeAttributeOf))
    // In Kubernetes, an empty term matches no node.
    .filter(term => term.length > 0)

const readNodeAffinity = (fields: DocumentReader): readonly Constraint[] => {
  const [only = [], ...others] = readTerms(fields)
  return [
    ...(others.length === 0 ? only : []),
    ...fields.maps(PREFERRED).flatMap(item => {
      const weight = item.number('weight')
      return readExpressions(item.map('preference'), { hard: false, weight }, nodeAttributeOf)
    }),
  ]
}

/** `pod` is the pod spec. */
export const readPlace = (pod: DocumentReader): Pick<WorkloadSpec, 'place' | 'unreachable'> => {
  const node = pod.text('nodeName', '')
  const { tolerations, unreachable } = readTolerations(pod)
  const podAffinity = readPodAffinity(pod)
  const nodeAffinity = pod.map('affinity').map('nodeAffinity')
  const anyOf = readTerms(nodeAffinity)
  const equal = (attribute: string, value: string): Constraint =>
    withUnameArch({ attribute, operator: '==', values: [value], ...HARD })
  const isFirst = (one: Constraint, at: number, all: readonly Constraint[]): boolean =>
    all.findIndex(other => isSame(one, other)) === at
  return {
    place: {
      strategy: 'spread',
      constraints: [
        ...(node === '' ? [] : [equal('node.name', node)]),
        ...Object.entries(pod.textMap('nodeSelector')).map(([label, value]) =>
          equal(attributeOf(label), value),
        ),
        ...readNodeAffinity(nodeAffinity),
      ]
        .filter(isFirst)
        .toSorted((a, b) => Number(isBinding(b)) - Number(isBinding(a))),
      spread: [],
      maxPerNode: null,
      ...omitUnset({ tolerations, podAffinity, anyOf: anyOf.length > 1 && anyOf }),
    },
    ...omitUndefined({ unreachable }),
  }
}

export const writePlace = ({ place, pod, unreachable }: WorkloadSpec): JsonMap => {
  const { podAffinity = [], anyOf = [[]] } = place
  const bound = place.constraints.find(isBinding)
  const constraints = place.constraints.filter(each => each !== bound)
  const [required, preferred] = [true, false].map(isHard =>
    constraints
      .filter(constraint => constraint.hard === isHard && !isEqual(constraint))
      .flatMap(constraint => {
        const expression = writeExpression(constraint, labelOf)
        return expression === null ? [] : [{ expression, weight: constraint.weight }]
      }),
  )
  const terms = anyOf.map(term => [
    ...term.flatMap(one => writeExpression(one, labelOf) ?? []),
    ...(required ?? []).map(({ expression }) => expression),
  ])
  const { affinity, topologySpreadConstraints } = writePodAffinity(podAffinity, pod.labels)
  const nodeAffinity = omitEmpty({
    [REQUIRED]: omitEmpty({
      nodeSelectorTerms: terms
        .filter(term => term.length > 0)
        .map(matchExpressions => ({ matchExpressions })),
    }),
    [PREFERRED]: preferred?.map(({ expression, weight }) => ({
      weight,
      preference: { matchExpressions: [expression] },
    })),
  })
  return omitEmpty({
    nodeName: bound?.values[0],
    nodeSelector: Object.fromEntries(
      constraints
        .filter(isEqual)
        .map(({ attribute, values }) => [labelOf(attribute), labelValue(attribute, values[0] ?? '')]),
    ),
    affinity: omitEmpty({ nodeAffinity, ...affinity }),
    tolerations: writeTolerations(place.tolerations, unreachable),
    topologySpreadConstraints,
  })
}
