/** What containers may learn about their pod, in Kubernetes' words and in Tutti's. Pure. */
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
  // The former name, which the original server still takes.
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

export type Amounts = Pick<ContainerSpec, 'resources' | 'limits'>

/** What only the document says of a pod. */
export type PodFacts = {
  readonly annotations: Readonly<Record<string, string>>
  readonly serviceAccount: string
  /** By the name of the container. */
  readonly amounts: ReadonlyMap<string, Amounts>
  /** It is a pod itself, which keeps what it has learnt at its start. */
  readonly isPod: boolean
}

/** `text`: known before the start, with references as a variable has them. `isFixed`: it stays when the document changes. */
export type Told = { readonly podInfo: PodInfo } | { readonly text: string; readonly isFixed?: boolean }

/** In the place of a variable or file, it is no reference. */
const escaped = (text: string): string => text.replaceAll('$', '$$$$')

const linesOf = (texts: Readonly<Record<string, string>>): string =>
  Object.entries(texts)
    .map(([key, text]) => `${key}=${JSON.stringify(text)}`)
    .sort()
    .join('\n')

export const toldByField = (fieldPath: string, { annotations, serviceAccount, isPod }: PodFacts): Told => {
  const [, list, key = ''] = /^metadata\.(labels|annotations)\['(.*)'\]$/s.exec(fieldPath) ?? []
  if (list === 'labels') return { podInfo: `pod.labels.${key}` }
  if (list === 'annotations') return { text: escaped(annotations[key] ?? ''), isFixed: isPod }
  if (Object.hasOwn(FIELDS, fieldPath)) return { podInfo: FIELDS[fieldPath]! }
  if (fieldPath === 'metadata.annotations') return { text: escaped(linesOf(annotations)), isFixed: isPod }
  if (fieldPath === 'spec.serviceAccountName') return { text: escaped(serviceAccount) }
  if (fieldPath === 'status.podIP' || fieldPath === 'status.podIPs') return { text: OWN_ADDRESS }
  throw new Failure('E_INVALID', `fieldRef.fieldPath "${fieldPath}" is not supported`)
}

/** Without a limit, a container may use what its node has. `own`: the name of the container that asks. */
export const toldByResource = (fields: DocumentReader, own: string, { amounts }: PodFacts): Told => {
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

/** Null: Kubernetes has no word for it. */
export const fieldOfPodInfo = (info: PodInfo): JsonMap | null => {
  const label = /^pod\.labels\.(.+)$/s.exec(info)?.[1]
  const fieldPath = label === undefined ? FIELD_OF.get(info) : `metadata.labels['${label}']`
  return fieldPath === undefined ? null : { fieldRef: { fieldPath } }
}

/** Of a variable. Null: it is plain text. */
export const fieldOfText = (text: string): JsonMap | null =>
  text === OWN_ADDRESS ? { fieldRef: { fieldPath: 'status.podIP' } } : null
