/** Translates pod affinity, pod anti-affinity and topology spread constraints. Pure. */
import type { PodAffinity } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, omitEmpty } from '../../../../../api/manifests/json.ts'
import { Failure } from '../../../../../diagnostics/errors.ts'
import { attributeOf, labelOf } from '../../../selectors/node-labels.ts'
import { HARD, readExpressions, type Strength, writeSelector } from '../../../selectors/selectors.ts'

export const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution'
export const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution'
/** The weight of a `ScheduleAnyway` spread constraint, which has no weight in Kubernetes. */
const SPREAD_WEIGHT = 50

type Count = Pick<PodAffinity, 'atLeast' | 'atMost'>

const readTerm = (fields: DocumentReader, count: Count, strength: Strength): PodAffinity => {
  const namespaces = fields.texts('namespaces')
  const selector = readExpressions(fields.map('labelSelector'), HARD)
  if (fields.has('namespaceSelector') && fields.map('namespaceSelector').names().length > 0)
    throw new Failure('E_INVALID', {
      message: 'namespaceSelector is not supported in the affinity of pods',
      try: 'list the namespaces by name in namespaces',
    })
  const isLimited = namespaces.length > 0
  const operator = isLimited ? 'in' : 'exists'
  const inNamespaces = { attribute: 'pod.namespace', operator, values: namespaces, ...HARD } as const
  return {
    selector: isLimited || fields.has('namespaceSelector') ? [...selector, inNamespaces] : selector,
    topologyKey: attributeOf(fields.text('topologyKey')),
    ...count,
    ...strength,
  }
}

const readTerms = (fields: DocumentReader, count: Count): readonly PodAffinity[] => [
  ...fields.maps(REQUIRED).map(term => readTerm(term, count, HARD)),
  ...fields
    .maps(PREFERRED)
    .map(item =>
      readTerm(item.map('podAffinityTerm'), count, { hard: false, weight: item.number('weight') }),
    ),
]

const readSpread = (fields: DocumentReader): PodAffinity => {
  const hard = fields.text('whenUnsatisfiable', 'DoNotSchedule') === 'DoNotSchedule'
  return {
    selector: readExpressions(fields.map('labelSelector'), HARD),
    topologyKey: attributeOf(fields.text('topologyKey')),
    maxSkew: fields.number('maxSkew', 1),
    hard,
    weight: hard ? HARD.weight : SPREAD_WEIGHT,
  }
}

/** `pod` is the pod spec. */
export const readPodAffinity = (pod: DocumentReader): readonly PodAffinity[] => {
  const affinity = pod.map('affinity')
  return [
    ...readTerms(affinity.map('podAffinity'), { atLeast: 1 }),
    ...readTerms(affinity.map('podAntiAffinity'), { atMost: 0 }),
    ...pod.maps('topologySpreadConstraints').map(readSpread),
  ]
}

const writeTerm = ({ selector, topologyKey }: PodAffinity, labels: JsonMap): JsonMap => {
  const own = selector === 'self' ? [] : selector.filter(({ attribute }) => attribute !== 'pod.namespace')
  const namespaces =
    selector === 'self' ? undefined : selector.find(each => each.attribute === 'pod.namespace')
  return {
    labelSelector: selector === 'self' ? { matchLabels: labels } : writeSelector(own),
    ...omitEmpty({ namespaces: namespaces?.values ?? [] }),
    ...(namespaces?.operator === 'exists' ? { namespaceSelector: {} } : {}),
    topologyKey: labelOf(topologyKey),
  }
}

const isAffinity = ({ atLeast }: Count): boolean => atLeast !== undefined
const isAntiAffinity = ({ atMost }: Count): boolean => atMost === 0

const writeTerms = (all: readonly PodAffinity[], labels: JsonMap): JsonMap =>
  omitEmpty({
    [REQUIRED]: all.filter(({ hard }) => hard).map(each => writeTerm(each, labels)),
    [PREFERRED]: all
      .filter(({ hard }) => !hard)
      .map(each => ({ weight: each.weight, podAffinityTerm: writeTerm(each, labels) })),
  })

/** `labels` are the pod's own labels. Omits limits that Kubernetes cannot express, such as two pods per zone. */
export const writePodAffinity = (
  all: readonly PodAffinity[],
  labels: JsonMap,
): { readonly affinity: JsonMap; readonly topologySpreadConstraints: readonly JsonMap[] } => ({
  affinity: omitEmpty({
    podAffinity: writeTerms(all.filter(isAffinity), labels),
    podAntiAffinity: writeTerms(all.filter(isAntiAffinity), labels),
  }),
  topologySpreadConstraints: all
    .filter(({ maxSkew }) => maxSkew !== undefined)
    .map(({ maxSkew = 1, topologyKey, hard, selector }) => ({
      maxSkew,
      topologyKey: labelOf(topologyKey),
      whenUnsatisfiable: hard ? 'DoNotSchedule' : 'ScheduleAnyway',
      labelSelector: selector === 'self' ? { matchLabels: labels } : writeSelector(selector),
    })),
})
