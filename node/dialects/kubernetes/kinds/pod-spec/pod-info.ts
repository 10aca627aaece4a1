/**
 * The downward API: translates `fieldRef` and `resourceFieldRef` to Tutti's `PodInfo` keys or to literal values. Pure.
 */
import { ADDRESS_VARIABLE, type ContainerSpec, type PodInfo } from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { readQuantity } from '../../../../api/manifests/kubernetes-quantity.ts'
import { Failure } from '../../../../diagnostics/errors.ts'

const FIELDS: Readonly<Record<string, PodInfo>> = {
  'metadata.name': 'pod.name',
  'metadata.namespace': 'pod.namespace',
  'metadata.uid': 'pod.id',
  'metadata.labels': 'pod.labels',
  'spec.nodeName': 'node.name',
  // A deprecated alias that kube-apiserver still accepts.
  'spec.host': 'node.name',
  'status.hostIP': 'node.address',
  'status.hostIPs': 'node.address',
}
const FIELD_OF = new Map(
  Object.entries(FIELDS)
    .reverse()
    .map(([field, info]) => [info, field]),
)
FIELD_OF.set('pod.hostname', 'metadata.name')
const OWN_ADDRESS = `$(${ADDRESS_VARIABLE})`

/** Facts about a pod that are available only from its manifest, at translation time. */
export type PodFacts = {
  readonly annotations: Readonly<Record<string, string>>
  readonly serviceAccount: string
  /** Requests and limits by container name. */
  readonly amounts: ReadonlyMap<string, Pick<ContainerSpec, 'resources' | 'limits'>>
  /** True for a bare pod, which keeps the downward API values that it started with. */
  readonly isPod: boolean
}

/**
 * A resolved downward API reference: a `podInfo` key that the node resolves, or a `text` that is known at translation
 * time and may contain `$(NAME)` references. With `isFixed`, the value survives changes to the manifest.
 */
export type Resolved = { readonly podInfo: PodInfo } | { readonly text: string; readonly isFixed?: boolean }

/** Escapes `$`, so that a literal value is not expanded as a variable reference. */
const escaped = (text: string): string => text.replaceAll('$', '$$$$')

const formatLines = (texts: Readonly<Record<string, string>>): string =>
  Object.entries(texts)
    .map(([key, text]) => `${key}=${JSON.stringify(text)}`)
    .sort()
    .join('\n')

export const resolveField = (
  fieldPath: string,
  { annotations, serviceAccount, isPod }: PodFacts,
): Resolved => {
  const [, list, key = ''] = /^metadata\.(labels|annotations)\['(.*)'\]$/s.exec(fieldPath) ?? []
  if (list === 'labels') return { podInfo: `pod.labels.${key}` }
  if (list === 'annotations') return { text: escaped(annotations[key] ?? ''), isFixed: isPod }
  if (Object.hasOwn(FIELDS, fieldPath)) return { podInfo: FIELDS[fieldPath]! }
  if (fieldPath === 'metadata.annotations') return { text: escaped(formatLines(annotations)), isFixed: isPod }
  if (fieldPath === 'spec.serviceAccountName') return { text: escaped(serviceAccount) }
  if (fieldPath === 'status.podIP' || fieldPath === 'status.podIPs') return { text: OWN_ADDRESS }
  throw new Failure('E_INVALID', `fieldRef.fieldPath "${fieldPath}" is not supported`)
}

/**
 * Resolves a `resourceFieldRef`. A missing limit resolves to the node's capacity. `own` is the default container name.
 */
export const resolveResource = (fields: DocumentReader, own: string, { amounts }: PodFacts): Resolved => {
  const [kind = '', name = ''] = fields.text('resource').split('.')
  const divisorText = String(fields.value('divisor') ?? '1')
  const divisor = readQuantity(divisorText, 'resourceFieldRef.divisor') || 1
  const { resources, limits } = amounts.get(fields.text('containerName', '') || own) ?? {
    resources: { cpuMillis: 0, memoryBytes: 0 },
  }
  const { cpuMillis, memoryBytes } = kind === 'limits' ? { ...resources, ...limits } : resources
  const amount = name === 'cpu' ? cpuMillis / 1_000 : name === 'memory' ? memoryBytes : 0
  if (amount === 0 && kind === 'limits' && (name === 'cpu' || name === 'memory'))
    return { text: `$(TUTTI_NODE_${name.toUpperCase()}_${divisor === 1 ? '1' : divisorText})` }
  return { text: String(Math.ceil(amount / divisor - 1e-9)) }
}

/** Renders a `PodInfo` key as a `fieldRef`. Null if Kubernetes has no equivalent. */
export const fieldOfPodInfo = (info: PodInfo): JsonMap | null => {
  const label = /^pod\.labels\.(.+)$/s.exec(info)?.[1]
  const fieldPath = label === undefined ? FIELD_OF.get(info) : `metadata.labels['${label}']`
  return fieldPath === undefined ? null : { fieldRef: { fieldPath } }
}

/** Renders a variable's value as a `fieldRef` if it refers to the pod IP. Null for any other value. */
export const fieldOfValue = (text: string): JsonMap | null =>
  text === OWN_ADDRESS ? { fieldRef: { fieldPath: 'status.podIP' } } : null
