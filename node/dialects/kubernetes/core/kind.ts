/**
 * A kind of objects: how they are made from the rows of the state, and what changes them. The verbs, such as list, watch and patch, are
 * the same for all kinds (requests/).
 */
import type { EntryChanges, State } from '../../../../scheduler/index.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import type { Access } from '../../../api/requests/access.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Handler, Method } from '../../../api/requests/route.ts'
import type { KubernetesDeps } from './deps.ts'
import type { KubernetesObject } from './object.ts'

/** How clients name it. */
export type KindNames = {
  /** `apps`; empty: the core group. */
  readonly group: string
  readonly version: string
  /** `Deployment` */
  readonly kind: string
  /** `deployments` */
  readonly plural: string
  readonly shortNames?: readonly string[]
  /** `all`: `kubectl get all` shows it. */
  readonly categories?: readonly string[]
  /** False: its objects belong to the cluster. */
  readonly isNamespaced: boolean
}

/** A column of `kubectl get`. */
export type Column = {
  readonly name: string
  /** Absent: a text. */
  readonly type?: 'integer' | 'boolean'
  /** `name`: what it holds can be named in other commands. */
  readonly format?: 'name'
  /** Only `-o wide` shows it. */
  readonly isWide?: true
  cell(object: KubernetesObject, nowMs: number): string | number | boolean
}

/** Null: the object does not exist before or after. Both may be null: then the change means no client. */
export type ObjectChange = {
  readonly before: KubernetesObject | null
  readonly after: KubernetesObject | null
}

/** Objects of the same name are the same one. */
export function* changesBetween(
  before: readonly KubernetesObject[],
  after: readonly KubernetesObject[],
): Generator<ObjectChange> {
  const former = new Map(before.map(object => [object.metadata.name, object]))
  for (const object of after) {
    yield { before: former.get(object.metadata.name) ?? null, after: object }
    former.delete(object.metadata.name)
  }
  for (const object of former.values()) yield { before: object, after: null }
}

/** What an entry has done to objects that are made of one row each. `objectOf` null: the row shows no object. */
export function* changesOfRows<Name extends TableName>(
  { changes }: EntryChanges,
  table: Name,
  objectOf: (row: RowOf<Name>) => KubernetesObject | null,
): Generator<ObjectChange> {
  for (const change of changes) {
    if (change.table !== table) continue
    const [before = null, after = null] = [change.before, change.after].map(
      row => row && objectOf(row as RowOf<Name>),
    )
    yield { before, after }
  }
}

type TableName = EntryChanges['changes'][number]['table']
type RowOf<Name extends TableName> = NonNullable<
  Extract<EntryChanges['changes'][number], { table: Name }>['after']
>

export type WriteInput = {
  readonly request: ApiRequest
  /** The whole object as the client wants it: checked against the schema, with defaults, without output such as `status`. */
  readonly document: KubernetesObject
  /** As clients read it now; null: it is new. */
  readonly before: KubernetesObject | null
  /** The client's `resourceVersion`, for `checkIndex`. 0: it must not exist. Null: any. */
  readonly lock: number | null
  /** All checks are made, and nothing is written. */
  readonly isDryRun: boolean
}

export type RemoveInput = {
  readonly request: ApiRequest
  readonly object: KubernetesObject
  /** Null: as the object says. */
  readonly graceSeconds: number | null
  /** What it owns goes too; `Orphan`: it stays. */
  readonly propagation: 'Background' | 'Foreground' | 'Orphan'
  readonly isDryRun: boolean
}

export type Subresource = {
  /** `scale`, `log`: below the object's own path. */
  readonly name: string
  readonly method: Method
  /** For discovery: the verb, and the kind of the document that it takes or returns. */
  readonly verb: 'get' | 'create' | 'update' | 'patch'
  readonly answers?: { readonly group: string; readonly version: string; readonly kind: string }
  readonly access: Access
  /** `params`: `namespace`, `name`. */
  readonly handler: Handler
}

/** GET, PUT and PATCH of a part of objects. `answers`: the kind of its documents, if it has one of its own. */
export const partVerbs = (
  name: string,
  access: Kind['access'],
  handlers: Readonly<Record<'get' | 'update' | 'patch', Handler>>,
  answers?: Subresource['answers'],
): readonly Subresource[] =>
  (['get', 'update', 'patch'] as const).map(verb => ({
    name,
    method: METHODS[verb],
    verb,
    access: verb === 'get' ? access.read : access.write,
    handler: handlers[verb],
    ...omitUndefined({ answers }),
  }))

const METHODS = { get: 'GET', update: 'PUT', patch: 'PATCH' } as const

export type Kind = KindNames & {
  readonly access: { readonly read: Access; readonly write: Access }
  /** Beside `NAME` and `AGE` (columns.ts). */
  readonly columns: readonly Column[]
  /**
   * In any order. `namespace` null: all. A long list is read with pauses, in which the state may change: take all rows before the
   * first object, and leave out an object whose other rows have gone.
   */
  list(state: State, namespace: string | null): Iterable<KubernetesObject>
  get(state: State, namespace: string, name: string): KubernetesObject | null
  /**
   * Its objects are made for each request, by asking nodes: what `list` and `get` find then. No watch tells of changes. `namespace` null: all.
   * Absent: the state says it all.
   */
  measure?(request: ApiRequest, namespace: string | null): Promise<Pick<Kind, 'list' | 'get'>>
  /** What an entry of the log has done to its objects. `state` is that entry's or a newer one. */
  changes(state: State, entry: EntryChanges): Iterable<ObjectChange>
  /** Objects of the caller's namespace that it may neither see nor change. Absent: there are none. */
  isHiddenFrom?(
    caller: ApiRequest['caller'],
    object: { readonly name: string; readonly namespace?: string },
  ): boolean
  /** Adds what only some callers may read, such as the values of a secret. Absent: nothing. */
  reveal?(request: ApiRequest, object: KubernetesObject): Promise<KubernetesObject>
  /** The columns show it too. */
  readonly revealsCells?: true
  /** What the original server fills in. Absent: nothing beyond the schema. */
  withDefaults?(document: KubernetesObject, before?: KubernetesObject | null): KubernetesObject
  /** In the words of the original server. Absent: the schema says it all. */
  problemsOf?(document: KubernetesObject, before: KubernetesObject | null): readonly FieldProblem[]
  /** Creates or changes it, and returns warnings for the client. Absent: only the cluster does. */
  put?(input: WriteInput): Promise<readonly string[]>
  /** Absent: only the cluster does. */
  remove?(input: RemoveInput): Promise<void>
  /** Of a question, which clients only POST: nothing is kept of it. Absent: it is no question. */
  answer?(request: ApiRequest, question: KubernetesObject): KubernetesObject | Promise<KubernetesObject>
  readonly subresources?: readonly Subresource[]
}

/** `spec.replicas: Invalid value: -1: must be greater than or equal to 0` */
export type FieldProblem = {
  readonly reason:
    | 'FieldValueRequired'
    | 'FieldValueInvalid'
    | 'FieldValueNotSupported'
    | 'FieldValueNotFound'
    | 'FieldValueForbidden'
    | 'FieldValueDuplicate'
    | 'FieldValueTooLong'
    | 'FieldValueTypeInvalid'
    | 'FieldValueTooMany'
  readonly field: string
  /** Without the field: `Required value: must specify …`. */
  readonly message: string
}

export type KindFactory = (deps: KubernetesDeps) => readonly Kind[]

/** `deployments.apps`, `pods`: as errors name it. */
export const resourceName = ({ group, plural }: KindNames): string =>
  group === '' ? plural : `${plural}.${group}`

export const apiVersionOf = ({ group, version }: KindNames): string =>
  group === '' ? version : `${group}/${version}`

/** `apps/v1`, `Deployment`. */
export const kindNames = (apiVersion: string, kind: string, more: Partial<KindNames> = {}): KindNames => {
  const [version = '', group = ''] = apiVersion.split('/').reverse()
  const plural = `${kind.toLowerCase()}${kind.endsWith('s') ? 'es' : 's'}`
  return { group, version, kind, plural, isNamespaced: true, ...more }
}
