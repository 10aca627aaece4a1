/** Objects and lists of them in the form that a client wants. */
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

/** Writes the objects of one answer. */
export type Writer = {
  /** An object alone, in a watch too. */
  one(object: KubernetesObject): unknown
  /** An object in a list. */
  item(object: KubernetesObject): unknown
  /** A version without an object, in a watch. */
  bookmark(metadata: JsonMap): JsonMap
  /** The list around its items: everything but `key`, which comes last. */
  list(metadata: ListMetadata): { readonly fields: JsonMap; readonly key: 'items' | 'rows' }
}

const INCLUDED = ['None', 'Metadata', 'Object'] as const

/** `includeObject`: what a row of a table tells beside its cells. Throws 400. */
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
        // The list names the kind once.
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
      /** A watch names them once. */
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

/** As the original server writes it: people read it with `kubectl get --raw`. */
const inOrder = ({ name, generateName, namespace, uid, resourceVersion, ...more }: Metadata): Metadata => {
  const { generation, creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds, ...others } = more
  const { labels, annotations, ownerReferences, finalizers, managedFields } = others
  // JSON leaves out what is undefined.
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
