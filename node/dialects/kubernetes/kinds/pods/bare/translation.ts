/** Translates between a bare pod (one without a controller) and a Tutti service with one replica. Pure. */

import type { WorkloadSpec } from '../../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { fieldTable } from '../../../../../api/manifests/fields.ts'
import type { Json, JsonMap } from '../../../../../api/manifests/json.ts'
import { mergeRules } from '../../../../../api/manifests/merge.ts'
import type { Translation } from '../../../../../api/manifests/shared-workload.ts'
import { DIALECT } from '../../../core/object.ts'
import { METADATA_FIELDS } from '../../pod-spec/metadata-fields.ts'
import { readTemplate, TEMPLATE_RULES, withVolumeNames, writeTemplate } from '../../pod-spec/template.ts'
import { TEMPLATE_FIELDS } from '../../pod-spec/template-fields.ts'

const readPod = (document: Json, current: WorkloadSpec | null): WorkloadSpec => {
  const fields = new DocumentReader(document)
  const { pod, place, ...template } = readTemplate(fields, current, true)
  // Drop the hash of the annotations, so that changing an annotation does not replace the pod.
  const { templateMark: _, ...lasting } = pod
  const name = fields.map('metadata').text('name')
  return {
    name: current?.name ?? name,
    kind: 'service',
    count: 1,
    ...template,
    // Kubernetes clients expect a pod to stay on its node.
    place: { ...place, rebalance: false },
    pod: { ...lasting, name },
    update: { parallelism: 1, order: 'stop-first', keepsRelabelled: true },
  }
}

const writePod = (workload: WorkloadSpec): Json => {
  const { templateMark: _, ...pod } = workload.pod
  const { metadata, spec } = writeTemplate({ ...workload, pod })
  return { metadata: { name: workload.name, ...(metadata as JsonMap) }, spec: spec! }
}

export const PODS: Translation = {
  name: DIALECT,
  fields: fieldTable({
    ...METADATA_FIELDS,
    ...TEMPLATE_FIELDS,
    'metadata.namespace': 'stored',
    'metadata.annotations': 'stored',
  }),
  rules: mergeRules(TEMPLATE_RULES),
  read: readPod,
  write: writePod,
  repair: (merged, written) => withVolumeNames(merged as JsonMap, written as JsonMap),
}
