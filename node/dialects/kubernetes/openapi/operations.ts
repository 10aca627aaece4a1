/** Describes the paths and operations of each kind, in a form that is rendered as both OpenAPI 2 and OpenAPI 3. */
import { basePathOf, type Kind, type Subresource } from '../core/kind.ts'

export type Operation = {
  /** The HTTP method in lower case. */
  readonly method: string
  readonly description: string
  readonly id: string
  /** The group and version, such as `apps_v1`. */
  readonly tag: string
  readonly action: string
  readonly kind: { readonly group: string; readonly version: string; readonly kind: string }
  readonly parameters: readonly Parameter[]
  /** The type of the request body, or null if there is none. */
  readonly accepts: 'object' | 'patch' | 'options' | null
  readonly returns: 'object' | 'list' | 'status'
}

export type Parameter = {
  readonly name: string
  readonly in: 'query' | 'path'
  readonly type: 'string' | 'integer' | 'boolean'
  readonly description: string
}

export type PathOperations = {
  readonly path: string
  readonly parameters: readonly Parameter[]
  readonly operations: readonly Operation[]
}

const query = (name: string, description: string, type: Parameter['type'] = 'string'): Parameter => ({
  name,
  in: 'query',
  type,
  description,
})

const LIST = [
  query('labelSelector', 'only objects with these labels'),
  query('fieldSelector', 'only objects with these fields'),
  query('limit', 'the page size; `continue` in the response requests the next page', 'integer'),
  query('continue', 'the continue token of the previous page'),
  query('resourceVersion', 'the minimum or exact version of the result'),
  query('resourceVersionMatch', '`Exact` or `NotOlderThan`'),
  query('timeoutSeconds', 'the timeout of the request', 'integer'),
]
const WATCH = [
  query('watch', 'stream changes as events', 'boolean'),
  query('allowWatchBookmarks', 'send BOOKMARK events with the latest resourceVersion', 'boolean'),
  query('sendInitialEvents', 'start with events for the existing objects', 'boolean'),
]
const WRITE = [
  query('dryRun', '`All`: run all checks, and write nothing'),
  query('fieldManager', 'the name of the field manager'),
  query('fieldValidation', 'what to do about unknown fields: `Ignore`, `Warn` or `Strict`'),
]
const FORCE = query('force', 'take over the fields of other managers', 'boolean')
const REMOVE = [
  query('dryRun', '`All`: run all checks, and delete nothing'),
  query('gracePeriodSeconds', 'the grace period before the object is deleted', 'integer'),
  query('propagationPolicy', '`Orphan`, `Background` or `Foreground`: how dependents are deleted'),
]

type Details = Partial<Pick<Operation, 'accepts' | 'returns' | 'parameters' | 'kind'>>
type Verb = Details & {
  readonly method: string
  readonly verb: string
  /** The method that a kind must implement to support the verb. Absent if every kind supports it. */
  readonly needs?: 'put' | 'remove'
}

const CREATE: Verb = { method: 'post', verb: 'create', needs: 'put', accepts: 'object', parameters: WRITE }
const DELETE = { method: 'delete', needs: 'remove', accepts: 'options', returns: 'status' } as const
const COLLECTION_VERBS: readonly Verb[] = [
  { method: 'get', verb: 'list', returns: 'list', parameters: [...LIST, ...WATCH] },
  CREATE,
  { ...DELETE, verb: 'deletecollection', parameters: [...LIST, ...REMOVE] },
]
const OBJECT_VERBS: readonly Verb[] = [
  { method: 'get', verb: 'read' },
  { method: 'put', verb: 'replace', needs: 'put', accepts: 'object', parameters: WRITE },
  { method: 'patch', verb: 'patch', needs: 'put', accepts: 'patch', parameters: [...WRITE, FORCE] },
  { ...DELETE, verb: 'delete', parameters: REMOVE },
]

export const pathsOf = (kind: Kind): readonly PathOperations[] => {
  const base = basePathOf(kind)
  const path = `${base}${kind.isNamespaced ? '/namespaces/{namespace}' : ''}/${kind.plural}`
  const parameters: readonly Parameter[] = kind.isNamespaced ? [inPath('namespace')] : []
  if (kind.evaluate) return [{ path, parameters, operations: [operationOf(kind, CREATE)] }]
  const supported = (verbs: readonly Verb[]): readonly Operation[] =>
    verbs.filter(({ needs }) => needs === undefined || kind[needs]).map(verb => operationOf(kind, verb))
  const ofAll = supported(COLLECTION_VERBS)
  const everywhere = { ...ofAll[0]!, id: `${ofAll[0]!.id}ForAllNamespaces` }
  const ofOne = [inPath('name'), ...parameters]
  const subresources = Map.groupBy(kind.subresources ?? [], ({ name }) => name)
  return [
    ...(kind.isNamespaced
      ? [{ path: `${base}/${kind.plural}`, parameters: [], operations: [everywhere] }]
      : []),
    { path, parameters, operations: ofAll },
    { path: `${path}/{name}`, parameters: ofOne, operations: supported(OBJECT_VERBS) },
    ...[...subresources].map(([name, routes]) => ({
      path: `${path}/{name}/${name}`,
      parameters: ofOne,
      operations: routes.map(route => ofSubresource(kind, route)),
    })),
  ]
}

const inPath = (name: string): Parameter => ({ name, in: 'path', type: 'string', description: '' })

/** The `x-kubernetes-action` of the verbs whose action has another name. */
const ACTIONS: Readonly<Record<string, string>> = { read: 'get', create: 'post', replace: 'put' }

const operationOf = (
  { group, version, kind, isNamespaced }: Kind,
  { method, verb, needs: _, ...details }: Verb,
): Operation => {
  const words = [group === '' ? 'core' : group.split('.')[0]!, version, isNamespaced ? 'namespaced' : '']
  return {
    method,
    description: `${verb} ${kind}`,
    id: `${verb}${words.map(capitalised).join('')}${kind}`,
    tag: `${words[0]}_${version}`,
    action: ACTIONS[verb] ?? verb,
    kind: { group, version, kind },
    parameters: [],
    accepts: null,
    returns: 'object',
    ...details,
  }
}

const ofSubresource = (kind: Kind, { name, method, verb, bodyKind }: Subresource): Operation => {
  const accepts = verb === 'patch' ? 'patch' : verb === 'get' ? null : 'object'
  // kubectl inspects an arbitrary PATCH operation of a kind to detect support for `fieldValidation`, so every PATCH
  // must list it.
  const parameters = accepts === null ? [] : accepts === 'patch' ? [...WRITE, FORCE] : WRITE
  const details = { accepts, parameters, ...(bodyKind ? { kind: bodyKind } : {}) } as const
  const operation = operationOf(kind, { method: method.toLowerCase(), verb, ...details })
  return { ...operation, id: `${operation.id}${capitalised(name)}` }
}

const capitalised = (word: string): string => word.slice(0, 1).toUpperCase() + word.slice(1)
