/** Applies Kubernetes' defaults to controller objects and their pod templates. */
import { type Json, type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { eachContainer, templateWithDefaults } from '../pod-spec/defaults.ts'
import type { Controller } from './controller.ts'

type Change = (template: JsonMap) => JsonMap

/** Transforms the pod template, which is at `spec.template` or, in a CronJob, below `spec.jobTemplate`. */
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

/** The `spec` of the controller's pod template. */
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

/** Defaults the strategy type to RollingUpdate, and fills its `rollingUpdate` fields from `defaults`. */
export const rollingByDefault = (strategy: Json | undefined, defaults: JsonMap): JsonMap => {
  const { type, ...others } = mapOf(strategy)
  if (type && type !== 'RollingUpdate') return { ...others, type }
  return {
    ...others,
    type: 'RollingUpdate',
    rollingUpdate: { ...defaults, ...mapOf(others, 'rollingUpdate') },
  }
}

const withPullPolicy: Change = template => ({
  ...template,
  spec: eachContainer(mapOf(template, 'spec'), one => ({ imagePullPolicy: 'IfNotPresent', ...one })),
})

/**
 * Renders `imagePullPolicy: IfNotPresent` for containers that another API created, because that is Tutti's default.
 * Kubernetes defaults to Always for the tag `latest`, so a client that wrote the object back would otherwise trigger a
 * rollout.
 */
export const withPullPolicies = (document: KubernetesObject): KubernetesObject =>
  withTemplate(document, withPullPolicy)
