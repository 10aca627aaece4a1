/** Documents of the API: what objects of every kind have in common. */
import { defineKind, type Manifest, type Manifests, type ObjectKind } from '../../../../scheduler/index.ts'
import { type Json, type JsonMap, mapOf, omitEmpty } from '../../../api/manifests/json.ts'

/** The name of this dialect in manifests. A row has one manifest of it, whose `kind` says what it is. */
export const DIALECT = 'kubernetes'

export type Metadata = {
  readonly name: string
  /** Absent: the kind has no namespaces. */
  readonly namespace?: string
  readonly generateName?: string
  readonly labels?: Readonly<Record<string, string>>
  readonly annotations?: Readonly<Record<string, string>>
  readonly ownerReferences?: readonly OwnerReference[]
  readonly finalizers?: readonly string[]
  readonly managedFields?: readonly ManagedFields[]
  // Output of the server.
  readonly uid?: string
  readonly resourceVersion?: string
  readonly generation?: number
  readonly creationTimestamp?: string
  readonly deletionTimestamp?: string
  readonly deletionGracePeriodSeconds?: number
}

export type OwnerReference = {
  readonly apiVersion: string
  readonly kind: string
  readonly name: string
  readonly uid: string
  readonly controller?: boolean
  readonly blockOwnerDeletion?: boolean
}

export type ManagedFields = {
  readonly manager?: string
  readonly operation?: string
  readonly apiVersion?: string
  readonly time?: string
  readonly fieldsType?: string
  readonly fieldsV1?: Json
  readonly subresource?: string
}

export type KubernetesObject = {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: Metadata
  /** `spec`, `status`, `data`, … */
  readonly [field: string]: Json | Metadata
}

/** What clients of this API have last written into a row. Empty: nothing. */
export const writtenIn = (row: { readonly manifests?: Manifests } | undefined): Partial<KubernetesObject> =>
  JSON.parse(row?.manifests?.[DIALECT] ?? '{}') as Partial<KubernetesObject>

/** A kind whose rows have documents of this API. `name`: its plural. */
export const defineRows = <Document = KubernetesObject>(name: string): ObjectKind<Document> =>
  defineKind(name, DIALECT)

export const manifestOf = (document: object): Manifest => ({
  dialect: DIALECT,
  text: JSON.stringify(document),
})

/** What a client has written, with what belongs to the row: clients of other APIs change that too. */
export const namedMetadata = (
  { labels: _, ...written }: Partial<Metadata>,
  {
    name,
    namespace,
    labels,
  }: Record<'name' | 'namespace', string> & {
    readonly labels: Metadata['labels'] | undefined
  },
): Metadata => ({ ...written, name, ...omitEmpty({ namespace, labels }) })

export const withSpec = (object: KubernetesObject, change: (spec: JsonMap) => JsonMap): KubernetesObject => ({
  ...object,
  spec: change(mapOf(object, 'spec')),
})

/** For annotations that the cluster writes: no client's document needs them. */
export const withoutAnnotation = (
  { metadata: { annotations = {}, ...metadata }, ...object }: KubernetesObject,
  name: string,
): KubernetesObject => {
  const { [name]: _, ...others } = annotations
  return { ...object, metadata: { ...metadata, ...omitEmpty({ annotations: others }) } } as KubernetesObject
}

export const withAnnotation = (
  { metadata, ...object }: KubernetesObject,
  name: string,
  value: string,
): KubernetesObject =>
  ({
    ...object,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [name]: value } },
  }) as KubernetesObject

/** `default/web` */
export const pathOf = ({ namespace = '', name = '' }: Partial<Metadata>): string => `${namespace}/${name}`
