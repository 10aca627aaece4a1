/** The generated labels that link a Job to its pods. */
import { isSame, type Labels } from '../../../../../../scheduler/index.ts'
import { mapOf } from '../../../../../api/manifests/json.ts'
import type { KubernetesObject } from '../../../core/object.ts'

export const CONTROLLER_UID = 'batch.kubernetes.io/controller-uid'

export const jobLabels = (name: string, uid: string): Labels => ({
  [CONTROLLER_UID]: uid,
  'batch.kubernetes.io/job-name': name,
  'controller-uid': uid,
  'job-name': name,
})

const podLabelsOf = (object: KubernetesObject): Labels =>
  (mapOf(object, 'spec', 'template', 'metadata').labels ?? {}) as Labels

/** As in Kubernetes, a Job without labels inherits the labels of its pod template. */
export const withPodLabels = (object: KubernetesObject): KubernetesObject => {
  const { metadata } = object
  const labels = podLabelsOf(object)
  const isLabelled = Object.keys(metadata.labels ?? {}).length > 0 || Object.keys(labels).length === 0
  return isLabelled ? object : { ...object, metadata: { ...metadata, labels } }
}

/**
 * The inverse of `withPodLabels`, for a client that writes back an object that it read. The caller has already removed
 * the generated labels from the template.
 */
export const withoutPodLabels = (document: KubernetesObject): KubernetesObject => {
  const { labels = {}, ...metadata } = document.metadata
  const uid = labels[CONTROLLER_UID]
  if (uid === undefined) return document
  const inherited = { ...podLabelsOf(document), ...jobLabels(metadata.name, uid) }
  return isSame(labels, inherited) ? { ...document, metadata } : document
}
