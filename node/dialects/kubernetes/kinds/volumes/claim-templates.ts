/**
 * Renders a workload's per-replica volumes as PersistentVolumeClaims from its claim templates, until a client writes
 * the claim itself.
 */
import {
  inNamespace,
  memoized,
  namespaceOf,
  type State,
  VOLUME_KIND,
  volumeNameOf,
  type Workload,
} from '../../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import { parseQuantity } from '../../../../api/manifests/kubernetes-quantity.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import type { KubernetesDeps } from '../../core/kind.ts'
import { DIALECT, type Metadata, manifestOf, writtenIn } from '../../core/object.ts'
import { claimNameOf, isVolume, type VolumeRow } from './rows.ts'

type ClaimTemplate = { readonly metadata?: Partial<Metadata>; readonly spec?: JsonMap }

/** The workload's claim templates, by volume name in the pod spec. */
const templatesOf = memoized((workload: Workload): ReadonlyMap<string, ClaimTemplate> => {
  const spec = mapOf(writtenIn(workload), 'spec')
  const { matchLabels = {} } = mapOf(spec, 'selector') as { readonly matchLabels?: Metadata['labels'] }
  const claims = (spec.volumeClaimTemplates ?? []) as readonly ClaimTemplate[]
  const pod = mapOf(spec, 'template', 'spec')
  const templates = new Map<string, ClaimTemplate>()
  for (const { name, ephemeral } of (pod.volumes ?? []) as readonly JsonMap[])
    if (ephemeral) templates.set(String(name), mapOf(ephemeral as JsonMap, 'volumeClaimTemplate'))
  // As in Kubernetes, a StatefulSet's claims get the labels of its selector.
  for (const { metadata = {}, ...rest } of claims)
    templates.set(metadata.name ?? '', {
      ...rest,
      metadata: { ...metadata, labels: { ...metadata.labels, ...matchLabels } },
    })
  return templates
})

/**
 * Finds the claim template of a per-replica volume such as `data-db.1` (volume `data`, workload `db`, replica 1). Null
 * if there is no such workload, or it has no Kubernetes manifest.
 */
export const claimTemplateOf = (
  { workloads }: Pick<State, 'workloads'>,
  { spec: { name } }: VolumeRow,
): ClaimTemplate | null => {
  const [, bare = '', slot] = /^(?:[^/]+\/)?(.+)\.([1-9]\d*)$/.exec(name) ?? []
  for (let at = bare.indexOf('-'); at > 0; at = bare.indexOf('-', at + 1)) {
    const workload = workloads.get(inNamespace(namespaceOf(name), bare.slice(at + 1)))
    const volume = bare.slice(0, at)
    const template = workload && templatesOf(workload).get(volume)
    if (template && volumeNameOf(workload.spec.name, Number(slot), { volume, perSlot: true }) === name)
      return template
  }
  return null
}

/** Call before deleting a workload. Copies its claim templates into the claims, which outlive the workload. */
export const retainClaims = async (
  { gateway, operations }: Pick<KubernetesDeps, 'gateway' | 'operations'>,
  request: ApiRequest,
  workload: Workload,
): Promise<void> => {
  const templates = new Set(templatesOf(workload).values())
  if (templates.size === 0) return
  const state = gateway.state()
  for (const row of VOLUME_KIND.list(state)) {
    if (!isVolume(row) || row.manifests?.[DIALECT] !== undefined) continue
    const template = claimTemplateOf(state, row)
    if (template === null || !templates.has(template)) continue
    const { labels = {}, ...metadata } = template.metadata ?? {}
    const document = { ...template, metadata: { ...metadata, name: claimNameOf(row), labels } }
    const { resources } = (template.spec ?? {}) as { readonly resources?: JsonMap }
    await operations.volumes.put.run(request, {
      name: row.spec.name,
      bytes: parseQuantity(mapOf(resources ?? {}, 'requests').storage),
      labels,
      manifest: manifestOf(document),
      lock: row.modifiedIndex,
    })
  }
}
