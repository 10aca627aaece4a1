/**
 * The selector of a workload that no client has given one: clients find its pods by it. It is shown, and never kept, because such a
 * workload needs none.
 */
import {
  bareName,
  isSame,
  type Labels,
  type Workload,
  type WorkloadSpec,
} from '../../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import type { KubernetesObject } from '../../core/object.ts'

export type ShownSelector = {
  readonly matchLabels: Labels
  /** What the template of the pods shows, so that it fits. */
  readonly templateLabels: Labels
}

/** Services select pods by it, too. */
const WORKLOAD_LABEL = 'pod.workload'

export const usualSelector = ({ name }: Pick<WorkloadSpec, 'name'>): Labels => ({
  [WORKLOAD_LABEL]: bareName(name),
})

export const byWorkload = ({ spec }: Pick<Workload, 'spec'>): ShownSelector => {
  const matchLabels = usualSelector(spec)
  return { matchLabels, templateLabels: matchLabels }
}

const withTemplateLabels = (spec: JsonMap, change: (labels: JsonMap) => JsonMap): JsonMap => {
  const template = mapOf(spec, 'template')
  const { labels: before = {}, ...metadata } = mapOf(template, 'metadata')
  const labels = change(before as JsonMap)
  const kept = Object.keys(labels).length > 0 ? { ...metadata, labels } : metadata
  return { ...spec, template: { ...template, metadata: kept } }
}

/** An object with a selector of its own stays as it is. */
export const withSelector = (
  object: KubernetesObject,
  { matchLabels, templateLabels }: ShownSelector,
): KubernetesObject => {
  const spec = mapOf(object, 'spec')
  if (spec.selector !== undefined) return object
  const labelled = withTemplateLabels(spec, labels => ({ ...labels, ...templateLabels }))
  return { ...object, spec: { ...labelled, selector: { matchLabels } } }
}

/** The opposite: for a client that sends back what it has read. */
export const withoutSelector = (
  document: KubernetesObject,
  { matchLabels, templateLabels }: ShownSelector,
): KubernetesObject => {
  const { selector, ...spec } = mapOf(document, 'spec')
  if (!isSame(selector, { matchLabels })) return document
  const bare = withTemplateLabels(spec, labels =>
    Object.fromEntries(Object.entries(labels).filter(([key, value]) => templateLabels[key] !== value)),
  )
  return { ...document, spec: bare }
}
