/** What the original server fills in, for the pods of a controller too. */
import { type Json, type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { eachContainer, templateWithDefaults } from '../pod-spec/defaults.ts'
import type { Controller } from './controller.ts'

type Change = (template: JsonMap) => JsonMap

/** Wherever the kind has it. */
const withTemplate = (document: KubernetesObject, change: Change): KubernetesObject => {
  const within = (spec: JsonMap): JsonMap =>
    spec.template === undefined ? spec : { ...spec, template: change(mapOf(spec, 'template')) }
  const spec = within(mapOf(document, 'spec'))
  const jobTemplate = spec.jobTemplate as JsonMap | undefined
  const job = jobTemplate && {
    ...jobTemplate,
    metadata: { creationTimestamp: null, ...mapOf(jobTemplate, 'metadata') },
    spec: within(mapOf(jobTemplate, 'spec')),
  }
  return { ...document, spec: job === undefined ? spec : { ...spec, jobTemplate: job } }
}

const jobIn = (document: KubernetesObject): JsonMap | null => {
  const { jobTemplate } = mapOf(document, 'spec')
  return jobTemplate === undefined ? null : mapOf(jobTemplate as JsonMap, 'spec')
}

/** Of its pods. */
export const podSpecOf = (document: KubernetesObject): JsonMap =>
  mapOf(jobIn(document) ?? mapOf(document, 'spec'), 'template', 'spec')

export const podSpecPathOf = (document: KubernetesObject): string =>
  `spec${jobIn(document) === null ? '' : '.jobTemplate.spec'}.template.spec`

export const withPodSpec = (document: KubernetesObject, change: Change): KubernetesObject =>
  withTemplate(document, template => ({ ...template, spec: change(mapOf(template, 'spec')) }))

export const completeDocument = (
  { withDefaults }: Pick<Controller, 'withDefaults'>,
  document: KubernetesObject,
): KubernetesObject => {
  const complete = withTemplate(document, templateWithDefaults)
  return withDefaults?.(complete) ?? complete
}

/** How updates replace pods: a few at a time, unless the document says otherwise. `usual`: how many. */
export const rollingByDefault = (strategy: Json | undefined, usual: JsonMap): JsonMap => {
  const { type, ...others } = mapOf(strategy)
  if (type && type !== 'RollingUpdate') return { ...others, type }
  return {
    ...others,
    type: 'RollingUpdate',
    rollingUpdate: { ...usual, ...mapOf(others, 'rollingUpdate') },
  }
}

const withPullPolicy: Change = template => ({
  ...template,
  spec: eachContainer(mapOf(template, 'spec'), one => ({ imagePullPolicy: 'IfNotPresent', ...one })),
})

/**
 * Where another client has written a container, its image is fetched when it is missing. The default of Kubernetes would be another one for
 * the newest image, and replace the pods when a client sends back what it has read.
 */
export const withPullPolicies = (document: KubernetesObject): KubernetesObject =>
  withTemplate(document, withPullPolicy)
