/**
 * The `Kind` interface, which every resource of the API implements: how its objects are rendered from the rows of the
 * cluster state, and how writes change those rows. The verbs, such as list, watch and patch, are implemented once for
 * all kinds, in requests/.
 */
import type { EntryChanges, State } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import type { Access } from '../../../api/requests/access.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Handler, Method } from '../../../api/requests/route.ts'
import type { KubernetesObject } from './object.ts'

/** The group, version, kind and resource names by which clients address a kind. */
export type KindNames = {
  /** The API group, such as `apps`. Empty for the core group. */
  readonly group: string
  readonly version: string
  /** For example `Deployment`. */
  readonly kind: string
  /** The resource name, such as `deployments`. */
  readonly plural: string
  readonly shortNames?: readonly string[]
  /** With the category `all`, `kubectl get all` lists the kind. */
  readonly categories?: readonly string[]
  /** False for a cluster-scoped kind. */
  readonly isNamespaced: boolean
}

/** A column of `kubectl get`. */
export type Column = {
  readonly name: string
  /** Defaults to string. */
  readonly type?: 'integer' | 'boolean'
  /** The format `name` marks the column that holds the object's name. */
  readonly format?: 'name'
  /** The column appears only with `-o wide`. */
  readonly isWide?: true
  cell(object: KubernetesObject, nowMs: number): string | number | boolean
}

/**
 * `before` is null for a created object, and `after` for a deleted one. If both are null, clients do not see the
 * change.
 */
export type ObjectChange = {
  readonly before: KubernetesObject | null
  readonly after: KubernetesObject | null
}

/** Pairs the objects of two lists by name. */
export function* changesBetween(
  before: readonly KubernetesObject[],
  after: readonly KubernetesObject[],
): Generator<ObjectChange> {
  const previous = new Map(before.map(object => [object.metadata.name, object]))
  for (const object of after) {
    yield { before: previous.get(object.metadata.name) ?? null, after: object }
    previous.delete(object.metadata.name)
  }
  for (const object of previous.values()) yield { before: object, after: null }
}

/**
 * Lists the changes that a log entry made to objects that are rendered from one row each. `objectOf` returns null for a
 * row that has no object.
 */
export function* changesOfRows<Name extends TableName>(
  { changes }: EntryChanges,
  table: Name,
  objectOf: (row: RowOf<Name>) => KubernetesObject | null,
): Generator<ObjectChange> {
  for (const change of changes) {
    if (change.table !== table) continue
    // No Kubernetes object shows the status of a volume, which its standbys change every few seconds.
    if (change.table === 'object' && isStatusReport(change.before, change.after)) continue
    const [before = null, after = null] = [change.before, change.after].map(
      row => row && objectOf(row as RowOf<Name>),
    )
    yield { before, after }
  }
}

const isStatusReport = (before: RowOf<'object'> | null, after: RowOf<'object'> | null): boolean =>
  before?.spec === after?.spec && before?.status !== after?.status

type TableName = EntryChanges['changes'][number]['table']
type RowOf<Name extends TableName> = NonNullable<
  Extract<EntryChanges['changes'][number], { table: Name }>['after']
>

export type WriteInput = {
  readonly request: ApiRequest
  /**
   * The complete desired object: checked against the schema, with defaults, and without server output such as `status`.
   */
  readonly document: KubernetesObject
  /** The current object as clients read it, or null for a create. */
  readonly before: KubernetesObject | null
  /**
   * The optimistic lock: the log index of the expected `resourceVersion`. 0 requires that the object does not exist,
   * and null disables the check.
   */
  readonly lock: number | null
  /** Runs all checks, but writes nothing. */
  readonly isDryRun: boolean
}

export type RemoveInput = {
  readonly request: ApiRequest
  readonly object: KubernetesObject
  /** Null to use the object's own grace period. */
  readonly graceSeconds: number | null
  /** Dependents are deleted too, unless the policy is `Orphan`. */
  readonly propagation: 'Background' | 'Foreground' | 'Orphan'
  readonly isDryRun: boolean
}

export type Subresource = {
  /** The path segment after the object's name, such as `scale` or `log`. */
  readonly name: string
  readonly method: Method
  /** For discovery: the verb, and the kind of the request and response bodies if it differs from the object's kind. */
  readonly verb: 'get' | 'create' | 'update' | 'patch'
  readonly bodyKind?: { readonly group: string; readonly version: string; readonly kind: string }
  readonly access: Access
  /** The handler gets the path parameters `namespace` and `name`. */
  readonly handler: Handler
}

/**
 * Creates the GET, PUT and PATCH routes of a subresource. `bodyKind` is the kind of its documents, if it has one of its
 * own.
 */
export const partVerbs = (
  name: string,
  access: Kind['access'],
  handlers: Readonly<Record<'get' | 'update' | 'patch', Handler>>,
  bodyKind?: Subresource['bodyKind'],
): readonly Subresource[] =>
  (['get', 'update', 'patch'] as const).map(verb => ({
    name,
    method: METHODS[verb],
    verb,
    access: verb === 'get' ? access.read : access.write,
    handler: handlers[verb],
    ...omitUndefined({ bodyKind }),
  }))

const METHODS = { get: 'GET', update: 'PUT', patch: 'PATCH' } as const

export type Kind = KindNames & {
  readonly access: { readonly read: Access; readonly write: Access }
  /** The table columns besides `NAME` and `AGE` (columns.ts). */
  readonly columns: readonly Column[]
  /**
   * Lists the objects in any order. `namespace` is null for all namespaces. The caller yields to the event loop during
   * a long list, so the state may change meanwhile. So collect all rows before producing the first object, and skip an
   * object whose related rows were deleted.
   */
  list(state: State, namespace: string | null): Iterable<KubernetesObject>
  get(state: State, namespace: string, name: string): KubernetesObject | null
  /**
   * For kinds that are not derived from the state, such as metrics: queries the nodes for one request, and returns
   * `list` and `get` over the result. Such kinds cannot be watched. `namespace` is null for all namespaces.
   */
  measure?(request: ApiRequest, namespace: string | null): Promise<Pick<Kind, 'list' | 'get'>>
  /** Lists the changes that a log entry made to objects of this kind. `state` is at that entry or later. */
  changes(state: State, entry: EntryChanges): Iterable<ObjectChange>
  /**
   * Whether the caller may neither read nor write an object, although it is in the caller's namespace. Defaults to
   * false.
   */
  isHiddenFrom?(
    caller: ApiRequest['caller'],
    object: { readonly name: string; readonly namespace?: string },
  ): boolean
  /** Adds the fields that only some callers may read, such as the values of a Secret. */
  reveal?(request: ApiRequest, object: KubernetesObject): Promise<KubernetesObject>
  /** Set if table cells depend on the fields that `reveal` adds. */
  readonly revealsCells?: true
  /** Applies kube-apiserver's defaults, beyond those in the schema. */
  withDefaults?(document: KubernetesObject, before?: KubernetesObject | null): KubernetesObject
  /** Validates a document beyond its schema, with kube-apiserver's messages. */
  problemsOf?(document: KubernetesObject, before: KubernetesObject | null): readonly FieldProblem[]
  /** Creates or updates an object, and returns warnings for the client. Absent if clients cannot write the kind. */
  put?(input: WriteInput): Promise<readonly string[]>
  /** Absent if clients cannot delete objects of the kind. */
  remove?(input: RemoveInput): Promise<void>
  /** For create-only kinds that are never stored, such as access reviews: computes the response to a POST. */
  evaluate?(request: ApiRequest, object: KubernetesObject): KubernetesObject | Promise<KubernetesObject>
  readonly subresources?: readonly Subresource[]
}

/** A field error, such as `spec.replicas: Invalid value: -1: must be greater than or equal to 0`. */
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
  /** The message without the field, such as `Required value: must specify …`. */
  readonly message: string
}

/** The dependencies that the node injects into the Kubernetes API. */
export type KubernetesDeps = DialectDeps

export type KindFactory = (deps: KubernetesDeps) => readonly Kind[]

/** The group-qualified resource name that errors use, such as `deployments.apps` or `pods`. */
export const resourceName = ({ group, plural }: KindNames): string =>
  group === '' ? plural : `${plural}.${group}`

export const apiVersionOf = ({ group, version }: KindNames): string =>
  group === '' ? version : `${group}/${version}`

/**
 * Builds the names from an apiVersion such as `apps/v1` and a kind such as `Deployment`. The kind is namespaced by
 * default.
 */
export const kindNames = (apiVersion: string, kind: string, more: Partial<KindNames> = {}): KindNames => {
  const [version = '', group = ''] = apiVersion.split('/').reverse()
  const plural = `${kind.toLowerCase()}${kind.endsWith('s') ? 'es' : 's'}`
  return { group, version, kind, plural, isNamespaced: true, ...more }
}

/** The base path of the kind's group version, such as `/api/v1` or `/apis/apps/v1`. */
export const basePathOf = (kind: KindNames): string =>
  `${kind.group === '' ? '/api' : '/apis'}/${apiVersionOf(kind)}`
