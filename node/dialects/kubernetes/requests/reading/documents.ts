/** Renders objects and lists in the negotiated format: whole, as partial metadata, or as a table. */
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { withCommonColumns } from '../../core/columns.ts'
import { badRequest } from '../../core/errors.ts'
import { apiVersionOf, type Column, type Kind } from '../../core/kind.ts'
import type { KubernetesObject, Metadata } from '../../core/object.ts'
import type { Form } from './accept.ts'

export type ListMetadata = {
  readonly resourceVersion: string
  readonly continue?: string
  readonly remainingItemCount?: number
}

/** Renders the objects of one response. */
export type Writer = {
  /** Renders a single object, for a get, a write or a watch event. */
  one(object: KubernetesObject): unknown
  /** Renders an item of a list. */
  item(object: KubernetesObject): unknown
  /** Renders the object of a BOOKMARK event, which carries only a resourceVersion. */
  bookmark(metadata: JsonMap): JsonMap
  /** Returns the envelope of a list: its `fields`, and the `key` under which the items follow. */
  list(metadata: ListMetadata): { readonly fields: JsonMap; readonly key: 'items' | 'rows' }
}

const INCLUDED = ['None', 'Metadata', 'Object'] as const

/** `includeObject` selects how much of the object each table row carries besides its cells. Throws 400. */
export const createWriter = (
  kind: Kind,
  { shape, apiVersion }: Form,
  { includeObject, nowMs }: { readonly includeObject: string | undefined; readonly nowMs: () => number },
): Writer => {
  const metadataOnly = ({ metadata }: KubernetesObject) => ({
    kind: 'PartialObjectMetadata',
    apiVersion,
    metadata: inOrder(metadata),
  })
  switch (shape) {
    case 'whole':
      return {
        one: ({ kind, apiVersion, metadata, ...fields }) => ({
          kind,
          apiVersion,
          metadata: inOrder(metadata),
          ...fields,
        }),
        // Items omit `apiVersion` and `kind`, which the list has.
        item: ({ apiVersion: _, kind: __, metadata, ...item }) => ({ metadata: inOrder(metadata), ...item }),
        bookmark: metadata => ({ kind: kind.kind, apiVersion: apiVersionOf(kind), metadata }),
        list: metadata => ({
          fields: { kind: `${kind.kind}List`, apiVersion: apiVersionOf(kind), metadata },
          key: 'items',
        }),
      }
    case 'metadata':
      return {
        one: metadataOnly,
        item: metadataOnly,
        bookmark: metadata => ({ kind: 'PartialObjectMetadata', apiVersion, metadata }),
        list: metadata => ({
          fields: { kind: 'PartialObjectMetadataList', apiVersion, metadata },
          key: 'items',
        }),
      }
    case 'table': {
      const columns = withCommonColumns(kind.columns)
      const included = INCLUDED.find(name => name === (includeObject || 'Metadata'))
      if (included === undefined)
        throw badRequest(
          `Unable to convert to Table as requested: includeObject: Invalid value: ${JSON.stringify(includeObject)}: must be 'Metadata', 'Object', 'None', or empty`,
        )
      const row = (object: KubernetesObject) => ({
        cells: columns.map(column => column.cell(object, nowMs())),
        object: included === 'None' ? null : included === 'Object' ? object : metadataOnly(object),
      })
      const table = (metadata: JsonMap) => ({ kind: 'Table', apiVersion, metadata })
      /** A watch sends the column definitions only with its first event. */
      let definitions: readonly JsonMap[] | null = columns.map(definitionOf)
      return {
        one(object) {
          const { resourceVersion = '' } = object.metadata
          const columnDefinitions = definitions
          definitions = null
          return { ...table({ resourceVersion }), columnDefinitions, rows: [row(object)] }
        },
        item: row,
        bookmark: metadata => ({ ...table(metadata), columnDefinitions: null, rows: [] }),
        list: metadata => ({
          fields: { ...table(metadata), columnDefinitions: columns.map(definitionOf) },
          key: 'rows',
        }),
      }
    }
  }
}

/** Orders the metadata fields as kube-apiserver does, because people read them with `kubectl get --raw`. */
const inOrder = ({ name, generateName, namespace, uid, resourceVersion, ...more }: Metadata): Metadata => {
  const { generation, creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds, ...others } = more
  const { labels, annotations, ownerReferences, finalizers, managedFields } = others
  // JSON.stringify omits the undefined fields.
  return {
    name,
    generateName,
    namespace,
    uid,
    resourceVersion,
    generation,
    creationTimestamp,
    deletionTimestamp,
    deletionGracePeriodSeconds,
    labels,
    annotations,
    ownerReferences,
    finalizers,
    managedFields,
  } as Metadata
}

const definitionOf = ({ name, type, format, isWide }: Column): JsonMap => ({
  name,
  type: type ?? 'string',
  format: format ?? '',
  description: '',
  priority: isWide ? 1 : 0,
})
