/** The paths of the API with their operations, in the terms that OpenAPI 2 and 3 share. */
import { apiVersionOf, type Kind, type Subresource } from '../core/kind.ts'

export type Operation = {
  /** `get` */
  readonly method: string
  readonly description: string
  readonly id: string
  /** `apps_v1` */
  readonly tag: string
  readonly action: string
  readonly kind: { readonly group: string; readonly version: string; readonly kind: string }
  readonly parameters: readonly Parameter[]
  /** What the client sends. Null: nothing. */
  readonly takes: 'object' | 'patch' | 'options' | null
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

const CHOICE = [
  query('labelSelector', 'only objects with these labels'),
  query('fieldSelector', 'only objects with these fields'),
  query('limit', 'at most so many objects; `continue` of the answer leads to the next', 'integer'),
  query('continue', 'where the last answer ended'),
  query('resourceVersion', 'how new the objects must be'),
  query('resourceVersionMatch', '`Exact` or `NotOlderThan`'),
  query('timeoutSeconds', 'how long the answer may take', 'integer'),
]
const WATCH = [
  query('watch', 'go on with each change', 'boolean'),
  query('allowWatchBookmarks', 'name the newest version now and then', 'boolean'),
  query('sendInitialEvents', 'begin with the present objects', 'boolean'),
]
const WRITE = [
  query('dryRun', '`All`: make all checks, and write nothing'),
  query('fieldManager', 'who writes, for the ownership of fields'),
  query('fieldValidation', 'what to do about unknown fields: `Ignore`, `Warn` or `Strict`'),
]
const FORCE = query('force', 'take over the fields of other managers', 'boolean')
const REMOVE = [
  query('dryRun', '`All`: make all checks, and remove nothing'),
  query('gracePeriodSeconds', 'how long it may take to stop', 'integer'),
  query('propagationPolicy', '`Orphan`, `Background` or `Foreground`: what happens to what it owns'),
]

type Details = Partial<Pick<Operation, 'takes' | 'returns' | 'parameters' | 'kind'>>
type Verb = Details & {
  readonly method: string
  readonly verb: string
  /** Only kinds that have it take the verb. Absent: all. */
  readonly needs?: 'put' | 'remove'
}

const CREATE: Verb = { method: 'post', verb: 'create', needs: 'put', takes: 'object', parameters: WRITE }
const DELETE = { method: 'delete', needs: 'remove', takes: 'options', returns: 'status' } as const
const OF_ALL: readonly Verb[] = [
  { method: 'get', verb: 'list', returns: 'list', parameters: [...CHOICE, ...WATCH] },
  CREATE,
  { ...DELETE, verb: 'deletecollection', parameters: [...CHOICE, ...REMOVE] },
]
const OF_ONE: readonly Verb[] = [
  { method: 'get', verb: 'read' },
  { method: 'put', verb: 'replace', needs: 'put', takes: 'object', parameters: WRITE },
  { method: 'patch', verb: 'patch', needs: 'put', takes: 'patch', parameters: [...WRITE, FORCE] },
  { ...DELETE, verb: 'delete', parameters: REMOVE },
]

export const pathsOf = (kind: Kind): readonly PathOperations[] => {
  const base = `${kind.group === '' ? '/api' : '/apis'}/${apiVersionOf(kind)}`
  const path = `${base}${kind.isNamespaced ? '/namespaces/{namespace}' : ''}/${kind.plural}`
  const parameters: readonly Parameter[] = kind.isNamespaced ? [inPath('namespace')] : []
  if (kind.answer) return [{ path, parameters, operations: [operationOf(kind, CREATE)] }]
  const taken = (verbs: readonly Verb[]): readonly Operation[] =>
    verbs.filter(({ needs }) => needs === undefined || kind[needs]).map(verb => operationOf(kind, verb))
  const ofAll = taken(OF_ALL)
  const everywhere = { ...ofAll[0]!, id: `${ofAll[0]!.id}ForAllNamespaces` }
  const ofOne = [inPath('name'), ...parameters]
  const subresources = Map.groupBy(kind.subresources ?? [], ({ name }) => name)
  return [
    ...(kind.isNamespaced
      ? [{ path: `${base}/${kind.plural}`, parameters: [], operations: [everywhere] }]
      : []),
    { path, parameters, operations: ofAll },
    { path: `${path}/{name}`, parameters: ofOne, operations: taken(OF_ONE) },
    ...[...subresources].map(([name, routes]) => ({
      path: `${path}/{name}/${name}`,
      parameters: ofOne,
      operations: routes.map(route => ofSubresource(kind, route)),
    })),
  ]
}

const inPath = (name: string): Parameter => ({ name, in: 'path', type: 'string', description: '' })

/** The names of actions differ from those of operations. */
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
    takes: null,
    returns: 'object',
    ...details,
  }
}

const ofSubresource = (kind: Kind, { name, method, verb, answers }: Subresource): Operation => {
  const takes = verb === 'patch' ? 'patch' : verb === 'get' ? null : 'object'
  // kubectl looks at any one PATCH of a kind to learn whether the server checks fields.
  const parameters = takes === null ? [] : takes === 'patch' ? [...WRITE, FORCE] : WRITE
  const details = { takes, parameters, ...(answers ? { kind: answers } : {}) } as const
  const operation = operationOf(kind, { method: method.toLowerCase(), verb, ...details })
  return { ...operation, id: `${operation.id}${capitalised(name)}` }
}

const capitalised = (word: string): string => word.slice(0, 1).toUpperCase() + word.slice(1)
