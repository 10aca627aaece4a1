/**
 * Typed access to cluster objects. One table holds the objects of all kinds, and its type offers no iteration: readers
 * get a row by its key, or select rows by a secondary index, as with the Indexer of Kubernetes' client-go. So a kind
 * with many objects does not slow readers of other kinds. A kind is only a view of the table. The log accepts any kind,
 * so a new kind needs no registration and no new protocol.
 */

import type { ClusterObject, Stored } from '../model/object.ts'
import { kindOf } from '../model/object-key.ts'
import { namespaceOf } from '../names/namespace.ts'
import type { IndexFunction, State } from '../state/state.ts'
import { memoized } from './memoized.ts'

type Objects = Pick<State, 'objects'>

const BY_KIND: IndexFunction = ({ spec }) => kindOf(spec)
const BY_KIND_AND_NAMESPACE: IndexFunction = ({ spec }) => `${kindOf(spec)}/${namespaceOf(spec.name)}`
export const BY_NAMESPACE: IndexFunction = ({ spec }) => namespaceOf(spec.name)
export const BY_OWNER: IndexFunction = ({ owner }) => owner

export type ObjectRow<Spec = Stored> = ClusterObject & { readonly spec: Spec }

/** The accessors for one kind. Object names include their namespace, as in `prod/db`. */
export type ObjectKind<Document = never, Spec = Stored> = {
  readonly name: string
  /** The key under which this kind's documents are stored in a row's `manifests`. */
  readonly dialect: string
  key(name: string): string
  is(row: ClusterObject | null | undefined): row is ObjectRow<Spec>
  get(state: Objects, name: string): ObjectRow<Spec> | undefined
  /** Lists the objects, oldest first. Without `namespace`, it lists all namespaces. */
  list(state: Objects, namespace?: string | null): readonly ObjectRow<Spec>[]
  /**
   * Returns the row's document, which is parsed once and shared by all readers. Undefined if the row has no document.
   */
  documentOf(row: ClusterObject | null | undefined): Document | undefined
  /** Returns the document of the object with this name. */
  read(state: Objects, name: string): Document | undefined
}

/** Defines a kind. `name` is stored in the log, so it must never change. */
export const defineKind = <Document = never, Spec = Stored>(
  name: string,
  dialect = name,
): ObjectKind<Document, Spec> => {
  type Row = ObjectRow<Spec>
  const key = (object: string): string => `${name}/${object}`
  const parse = memoized(({ manifests }: ClusterObject): Document | undefined => {
    const text = manifests?.[dialect]
    return text === undefined ? undefined : JSON.parse(text)
  })
  const documentOf = (row: ClusterObject | null | undefined) => (row ? parse(row) : undefined)
  return {
    name,
    dialect,
    key,
    is: (row): row is Row => row != null && kindOf(row.spec) === name,
    get: ({ objects }, object) => objects.get(key(object)) as Row | undefined,
    list: ({ objects }, namespace = null) =>
      (namespace === null
        ? objects.select(BY_KIND, name)
        : objects.select(BY_KIND_AND_NAMESPACE, key(namespace))) as readonly Row[],
    documentOf,
    read: ({ objects }, object) => documentOf(objects.get(key(object))),
  }
}

/**
 * Defines a partial index. The returned function lists the matching rows of all kinds, as `select` does. Call
 * `defineFilter` once, at the top level of a file.
 */
export const defineFilter = (
  matches: (row: ClusterObject) => boolean,
): ((state: Objects) => readonly ClusterObject[]) => {
  const index: IndexFunction = row => (matches(row) ? '' : undefined)
  return ({ objects }) => objects.select(index, '')
}
