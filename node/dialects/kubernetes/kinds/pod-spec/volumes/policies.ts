/** Translates the annotations of a pod's claim templates to the backup and replication policies of volumes, and back. */
import type { WorkloadSpec } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, mapOf } from '../../../../../api/manifests/json.ts'
import {
  readPolicyAnnotations,
  writePolicyAnnotations,
} from '../../../../../api/manifests/volume-policy-text.ts'

type Policies = Pick<WorkloadSpec, 'volumePolicies'>

/** `spec` is the pod spec. A claim template that no container mounts creates no volume. */
export const readVolumePolicies = (spec: DocumentReader): Policies => {
  const isMounted = (volume: string): boolean =>
    [...spec.maps('containers'), ...spec.maps('initContainers')].some(container =>
      container.maps('volumeMounts').some(mount => mount.text('name') === volume),
    )
  const volumePolicies = spec.maps('volumes').flatMap(fields => {
    if (!fields.has('ephemeral')) return []
    const volume = fields.text('name')
    const annotations = fields
      .map('ephemeral')
      .map('volumeClaimTemplate')
      .map('metadata')
      .textMap('annotations')
    const policy = readPolicyAnnotations(annotations, `claim template ${volume}: metadata.annotations`)
    return policy === null || !isMounted(volume) ? [] : [{ volume, perSlot: true as const, policy }]
  })
  return volumePolicies.length === 0 ? {} : { volumePolicies }
}

/** Annotates the claim templates among a pod's rendered volumes. */
export const annotateClaimTemplates = (
  volumes: readonly JsonMap[],
  { volumePolicies = [] }: Policies,
): readonly JsonMap[] =>
  volumes.map(fields => {
    const entry = volumePolicies.find(({ volume, perSlot }) => perSlot && volume === fields.name)
    if (entry === undefined || fields.ephemeral === undefined) return fields
    const metadata = { annotations: writePolicyAnnotations(entry.policy) }
    const template = mapOf(fields, 'ephemeral', 'volumeClaimTemplate')
    return { ...fields, ephemeral: { volumeClaimTemplate: { metadata, ...template } } }
  })
