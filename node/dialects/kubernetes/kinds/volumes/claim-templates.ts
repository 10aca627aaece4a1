/** The volumes that a workload makes for each slot are claims by its templates, until a client writes them. */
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

/** By the name of the volume in its pods. */
const templatesOf = memoized((workload: Workload): ReadonlyMap<string, ClaimTemplate> => {
  const spec = mapOf(writtenIn(workload), 'spec')
  const { matchLabels = {} } = mapOf(spec, 'selector') as { readonly matchLabels?: Metadata['labels'] }
  const claims = (spec.volumeClaimTemplates ?? []) as readonly ClaimTemplate[]
  const pod = mapOf(spec, 'template', 'spec')
  const templates = new Map<string, ClaimTemplate>()
  for (const { name, ephemeral } of (pod.volumes ?? []) as readonly JsonMap[])
    if (ephemeral) templates.set(String(name), mapOf(ephemeral as JsonMap, 'volumeClaimTemplate'))
  // As in Kubernetes, clients find them by the selector of their StatefulSet.
  for (const { metadata = {}, ...rest } of claims)
    templates.set(metadata.name ?? '', {
      ...rest,
      metadata: { ...metadata, labels: { ...metadata.labels, ...matchLabels } },
    })
  return templates
})

/** What the workload behind a volume `data-db.1` asks of it. Null: there is none, or no client of Kubernetes has written it. */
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

/** Before a workload goes: its claims stay, with what its templates say of them. */
export const keepClaims = async (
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
