/** The types and accessors that Kubernetes objects of every kind share. */
import { defineKind, type Manifest, type Manifests, type ObjectKind } from '../../../../scheduler/index.ts'
import { type Json, type JsonMap, mapOf, omitEmpty } from '../../../api/manifests/json.ts'

/**
 * The key of this dialect in a row's `manifests`, which hold the documents that clients wrote. A row has at most one
 * Kubernetes document, whose `kind` field gives its kind.
 */
export const DIALECT = 'kubernetes'

export type Metadata = {
  readonly name: string
  /** Absent for a cluster-scoped kind. */
  readonly namespace?: string
  readonly generateName?: string
  readonly labels?: Readonly<Record<string, string>>
  readonly annotations?: Readonly<Record<string, string>>
  readonly ownerReferences?: readonly OwnerReference[]
  readonly finalizers?: readonly string[]
  readonly managedFields?: readonly ManagedFields[]
  // The server sets the remaining fields.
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
  /** Other top-level fields, such as `spec`, `status` and `data`. */
  readonly [field: string]: Json | Metadata
}

/**
 * Parses the document that a Kubernetes client last wrote to a row, or returns `{}`. It parses on every call, so prefer
 * `documentOf` of `defineRows`, which caches.
 */
export const writtenIn = (row: { readonly manifests?: Manifests } | undefined): Partial<KubernetesObject> =>
  JSON.parse(row?.manifests?.[DIALECT] ?? '{}') as Partial<KubernetesObject>

/**
 * Defines typed access to the rows of one stored kind, and to their Kubernetes documents. `name` is the kind's name in
 * the state, usually its plural.
 */
export const defineRows = <Document = KubernetesObject>(name: string): ObjectKind<Document> =>
  defineKind(name, DIALECT)

export const manifestOf = (document: object): Manifest => ({
  dialect: DIALECT,
  text: JSON.stringify(document),
})

/**
 * Combines the stored metadata with the row's name, namespace and labels. The row takes precedence, because clients of
 * other APIs change it too.
 */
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

/** Removes an annotation that the cluster generates, so that it is not stored with a client's document. */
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

/** The key of an object within its kind, such as `default/web`. */
export const pathOf = ({ namespace = '', name = '' }: Partial<Metadata>): string => `${namespace}/${name}`
