/**
 * Generated selectors for workloads whose manifest has none. Tutti needs no selector, but clients use one to find a
 * controller's pods. It is added on read and never stored.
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

export type AutoSelector = {
  readonly matchLabels: Labels
  /** Labels to add to the pod template, so that the selector matches it. */
  readonly templateLabels: Labels
}

/** Services also select pods by this label. */
const WORKLOAD_LABEL = 'pod.workload'

export const defaultSelector = ({ name }: Pick<WorkloadSpec, 'name'>): Labels => ({
  [WORKLOAD_LABEL]: bareName(name),
})

export const byWorkload = ({ spec }: Pick<Workload, 'spec'>): AutoSelector => {
  const matchLabels = defaultSelector(spec)
  return { matchLabels, templateLabels: matchLabels }
}

const withTemplateLabels = (spec: JsonMap, change: (labels: JsonMap) => JsonMap): JsonMap => {
  const template = mapOf(spec, 'template')
  const { labels: before = {}, ...metadata } = mapOf(template, 'metadata')
  const labels = change(before as JsonMap)
  const updated = Object.keys(labels).length > 0 ? { ...metadata, labels } : metadata
  return { ...spec, template: { ...template, metadata: updated } }
}

/** Adds the generated selector, unless the object has its own. */
export const withSelector = (
  object: KubernetesObject,
  { matchLabels, templateLabels }: AutoSelector,
): KubernetesObject => {
  const spec = mapOf(object, 'spec')
  if (spec.selector !== undefined) return object
  const labelled = withTemplateLabels(spec, labels => ({ ...labels, ...templateLabels }))
  return { ...object, spec: { ...labelled, selector: { matchLabels } } }
}

/** The inverse of `withSelector`, for a client that writes back an object that it read. */
export const withoutSelector = (
  document: KubernetesObject,
  { matchLabels, templateLabels }: AutoSelector,
): KubernetesObject => {
  const { selector, ...spec } = mapOf(document, 'spec')
  if (!isSame(selector, { matchLabels })) return document
  const bare = withTemplateLabels(spec, labels =>
    Object.fromEntries(Object.entries(labels).filter(([key, value]) => templateLabels[key] !== value)),
  )
  return { ...document, spec: bare }
}
