/**
 * `--with-registry-auth`: the credentials that a client sends serve all later pulls of the service. They become a secret, which the stored
 * document names in a field of its own. Clients never see that field.
 */
import type { Workload } from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { transaction } from '../../../../api/operations/operation.ts'
import type { Operations } from '../../../../api/operations/operations.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { registryOf } from '../../../../runtime/images/name.ts'
import type { DockerDeps } from '../../deps.ts'
import { mainOf } from './container.ts'

/** In `TaskTemplate.ContainerSpec`, as swarms store credentials there, too. */
const FIELD = 'PullOptions'

/** As a client gets the document. */
export const withoutCredentials = (document: JsonMap): JsonMap => {
  const { ContainerSpec, ...task } = document.TaskTemplate as JsonMap
  const { [FIELD]: _, ...container } = ContainerSpec as JsonMap
  return { ...document, TaskTemplate: { ...task, ContainerSpec: container } }
}

const withCredentials = (document: Json, names: readonly string[]): Json => {
  const { TaskTemplate, ...service } = document as JsonMap
  const { ContainerSpec, ...task } = (TaskTemplate ?? {}) as JsonMap
  const options = names.length === 0 ? {} : { [FIELD]: { Secrets: names } }
  const container = { ...withoutField(ContainerSpec), ...options }
  return { ...service, TaskTemplate: { ...task, ContainerSpec: container } }
}

const withoutField = (container: Json | undefined): JsonMap => {
  const { [FIELD]: _, ...fields } = (container ?? {}) as JsonMap
  return fields
}

/** Stores what the request brings. Without credentials, those of `row` stay, or those of its version before if the request says so. */
export const keepCredentials = async (
  request: ApiRequest,
  document: Json,
  row: Workload | null,
  { configs }: Pick<Operations, 'configs'>,
): Promise<Json> => {
  const given = credentialsOf(request)
  if (given === null) {
    const isPrevious = request.query.registryAuthFrom === 'previous-spec'
    const spec = isPrevious ? row?.versions?.at(-1)?.spec : row?.spec
    const kept = spec === undefined ? [] : (mainOf(spec.pod)?.registryCredentials ?? [])
    return withCredentials(document, kept)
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

/** The credentials of a request and the service that needs them change as one. */
export const withOwnCredentials = async <Result>(
  deps: Pick<DockerDeps, 'gateway'>,
  request: ApiRequest,
  act: () => Promise<Result>,
): Promise<Result> =>
  credentialsOf(request) === null ? act() : (await transaction(deps, request, act)).result

/** Null: there are none. Clients send an empty map for registries without a login. */
const credentialsOf = ({ headers }: ApiRequest): JsonMap | null => {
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
