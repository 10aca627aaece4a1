/**
 * `--with-registry-auth`: the client's credentials are used for all later pulls of the service. They are stored as a
 * secret, which a hidden field of the stored document references.
 */
import type { Workload } from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitKeys } from '../../../../api/manifests/json.ts'
import { transaction } from '../../../../api/operations/operation.ts'
import type { Operations } from '../../../../api/operations/operations.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { registryOf } from '../../../../runtime/images/name.ts'
import type { DockerDeps } from '../../protocol/deps.ts'
import { mainOf } from './container.ts'

/** The hidden field of `TaskTemplate.ContainerSpec`. Swarm stores credentials in the same field. */
const FIELD = 'PullOptions'

/** Removes the hidden field, for a response. */
export const withoutCredentials = (document: JsonMap): JsonMap => {
  const { ContainerSpec, ...task } = document.TaskTemplate as JsonMap
  return { ...document, TaskTemplate: { ...task, ContainerSpec: withoutField(ContainerSpec) } }
}

const withCredentials = (document: Json, names: readonly string[]): Json => {
  const { TaskTemplate, ...service } = document as JsonMap
  const { ContainerSpec, ...task } = (TaskTemplate ?? {}) as JsonMap
  const options = names.length === 0 ? {} : { [FIELD]: { Secrets: names } }
  const container = { ...withoutField(ContainerSpec), ...options }
  return { ...service, TaskTemplate: { ...task, ContainerSpec: container } }
}

const withoutField = (container: Json | undefined): JsonMap => omitKeys((container ?? {}) as JsonMap, [FIELD])

/**
 * Stores the request's credentials and references them in the document. If there are none, keeps those of `row`, or
 * those of its previous version with `registryAuthFrom=previous-spec`.
 */
export const keepCredentials = async (
  request: ApiRequest,
  document: Json,
  row: Workload | null,
  { configs }: Pick<Operations, 'configs'>,
): Promise<Json> => {
  const given = parseAuth(request)
  if (given === null) {
    const isPrevious = request.query.registryAuthFrom === 'previous-spec'
    const spec = isPrevious ? row?.versions?.at(-1)?.spec : row?.spec
    const current = spec === undefined ? [] : (mainOf(spec.pod)?.registryCredentials ?? [])
    return withCredentials(document, current)
  }
  const image = new DocumentReader(document).map('TaskTemplate').map('ContainerSpec').text('Image', '')
  const registry = registryOf(image)
  const name = `registry-auth.${registry.replace(/^https?:\/\//, '').replace(/[^\w.-]+/g, '-')}`
  const file = JSON.stringify({ auths: { [registry]: given } })
  await configs.secrets.put.run(
    { ...request, requestId: `${request.requestId}.auth` },
    {
      name,
      data: { 'config.json': Buffer.from(file) },
      isNew: !(await configs.secrets.list.run(request, undefined)).some(({ spec }) =>
        spec.name.endsWith(name),
      ),
      replacesAll: true,
      removedKeys: [],
      version: null,
      labels: null,
      isImmutable: false,
    },
  )
  return withCredentials(document, [name])
}

/** Runs `act` in a transaction if the request has credentials, so that the secret and the service change atomically. */
export const withOwnCredentials = async <Result>(
  deps: Pick<DockerDeps, 'gateway'>,
  request: ApiRequest,
  act: () => Promise<Result>,
): Promise<Result> => (hasCredentials(request) ? (await transaction(deps, request, act)).result : act())

export const hasCredentials = (request: ApiRequest): boolean => parseAuth(request) !== null

/** Returns null if the request has no credentials. Clients send an empty map for registries without a login. */
const parseAuth = ({ headers }: ApiRequest): JsonMap | null => {
  const text = headers['x-registry-auth'] ?? ''
  if (text === '') return null
  let fields: DocumentReader
  try {
    fields = new DocumentReader(JSON.parse(Buffer.from(text, 'base64url').toString()) as Json)
  } catch {
    throw invalid('the header X-Registry-Auth must be a map as JSON, in base64')
  }
  const names = ['username', 'password', 'identitytoken', 'registrytoken']
  const found = names.flatMap(name => {
    const value = fields.text(name, '')
    return value === '' ? [] : [[name, value] as const]
  })
  return found.length === 0 ? null : Object.fromEntries(found)
}
