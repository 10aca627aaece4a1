/** `docker secret` and `docker config`. `services/references.ts` resolves a service's references to them. */
import { type ConfigKind, type ConfigRow, usersOfConfig } from '../../../../../scheduler/index.ts'
import { parseBody } from '../../../../api/http/body.ts'
import { CONTENT_KEY } from '../../../../api/manifests/docker-flags.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import type { Json } from '../../../../api/manifests/json.ts'
import type { ConfigChange } from '../../../../api/operations/configs.ts'
import { empty, json } from '../../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { type Route, route } from '../../../../api/requests/route.ts'
import { conflict, Failure, hasCode, insteadOf, invalid } from '../../../../diagnostics/errors.ts'
import { STORED_FILE } from '../../protocol/body-fields.ts'
import type { DockerDeps } from '../../protocol/deps.ts'
import { caseNormalizer } from '../../protocol/field-case.ts'
import { hasLabels, isPrefix, requestFilter } from '../../protocol/filters.ts'
import { outOfSequence, readVersion } from '../../protocol/object-version.ts'
import { fileId, fileOf, findFile } from './view.ts'

/** Exclusive size limits: Docker's own for secrets, and what fits into a Raft log entry for configs. */
const BYTES_MAX = { secret: 512_000, config: 780_000 } as const
const NAME = /^[a-zA-Z0-9](?:[a-zA-Z0-9-_.]*[a-zA-Z0-9])?$/
const NAME_LENGTH_MAX = 64
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/

export const fileRoutes = (deps: DockerDeps): readonly Route[] => [
  ...routesFor(deps, 'secret'),
  ...routesFor(deps, 'config'),
]

const routesFor = ({ gateway, operations }: DockerDeps, kind: ConfigKind): readonly Route[] => {
  const files = operations.configs[`${kind}s`]
  const find = async (request: ApiRequest, text: string): Promise<ConfigRow> =>
    findFile(gateway.state(), await files.list.run(request, undefined), text, kind)
  return [
    route('GET', `/${kind}s`, files.list.access, async request => {
      const state = gateway.state()
      const matches = requestFilter<ConfigRow>(request, {
        id: (row, values) => isPrefix(fileId(state, row), values),
        name: ({ spec }, values) => isPrefix(spec.name, values),
        names: ({ spec }, values) => values.includes(spec.name),
        label: ({ spec }, values) => hasLabels(spec.labels ?? {}, values),
      })
      const rows = await files.list.run(request, undefined)
      return json(rows.filter(matches).map(row => fileOf(state, row)))
    }),
    route('GET', `/${kind}s/:name`, files.get.access, async (request, { name = '' }) =>
      json(fileOf(gateway.state(), await find(request, name))),
    ),
    route('POST', `/${kind}s/create`, files.put.access, async request => {
      const change = readFile(await largeBody(request), kind)
      const taken = conflict(`rpc error: code = AlreadyExists desc = ${kind} ${change.name} already exists`)
      const { name } = await files.put.run(request, change).catch(insteadOf('E_CONFLICT', taken))
      return json({ ID: fileId(gateway.state(), await files.get.run(request, { name })) }, 201)
    }),
    route('POST', `/${kind}s/:name/update`, files.put.access, async (request, { name: text = '' }) => {
      const lock = readVersion(request, kind)
      const { spec } = await find(request, text)
      const fields = new DocumentReader(await largeBody(request))
      const onlyLabels = invalidArgument('only updates to Labels are allowed')
      if (fields.text('Name', '') !== spec.name) throw onlyLabels
      const data = fields.has('Data') ? { [CONTENT_KEY]: decodeData(fields) } : {}
      const change = changeOf(spec.name, data, fields.textMap('Labels'))
      await files.put
        .run(request, { ...change, isNew: false, keepsData: true, lock })
        .catch(insteadOf('E_CONFLICT', outOfSequence(`the ${kind}`)))
        .catch(insteadOf('E_INVALID', onlyLabels))
      return empty(200)
    }),
    route('DELETE', `/${kind}s/:name`, files.remove.access, async (request, { name: text = '' }) => {
      const { name } = (await find(request, text)).spec
      await files.remove.run(request, { name }).catch(thrown => {
        const users = usersOfConfig(gateway.state(), name).map(({ spec }) => spec.name)
        throw hasCode(thrown, 'E_CONFLICT') && users.length > 0 ? inUse(name, users, kind) : thrown
      })
      return empty()
    }),
  ]
}

const changeOf = (
  name: string,
  data: ConfigChange['data'],
  labels: ConfigChange['labels'],
): ConfigChange => ({
  name,
  data,
  isNew: true,
  replacesAll: false,
  removedKeys: [],
  version: null,
  labels,
  isImmutable: false,
})

const invalidArgument = (message: string): Failure =>
  invalid(`rpc error: code = InvalidArgument desc = ${message}`)

const readFile = (document: Json, kind: ConfigKind): ConfigChange => {
  const fields = new DocumentReader(document)
  for (const field of ['Driver', 'Templating'])
    if (fields.map(field).text('Name', '') !== '')
      throw invalid({
        message: `${field} is not supported`,
        why: `Tutti keeps ${kind}s itself, and gives them to containers as they are`,
      })
  const name = fields.text('Name', '')
  if (name.length > NAME_LENGTH_MAX || !NAME.test(name))
    throw invalidArgument(
      'invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be [a-zA-Z0-9]',
    )
  const bytes = decodeData(fields)
  if (bytes.length === 0 || bytes.length >= BYTES_MAX[kind])
    throw invalidArgument(`${kind} data must be larger than 0 and less than ${BYTES_MAX[kind]} bytes`)
  return changeOf(name, { [CONTENT_KEY]: bytes }, fields.textMap('Labels'))
}

const decodeData = (fields: DocumentReader): Buffer => {
  const text = fields.text('Data', '')
  if (BASE64.test(text)) return Buffer.from(text, 'base64')
  throw invalid('illegal base64 data: Data must be in base64, with its padding')
}

const inUse = (name: string, users: readonly string[], kind: ConfigKind): Failure =>
  invalidArgument(
    `${kind} '${name}' is in use by the following service${users.length === 1 ? '' : 's'}: ${users.join(', ')}`,
  )

const spell = caseNormalizer(STORED_FILE)

/** Fits the largest config with its labels. */
const BODY_BYTES_MAX = 2 * 1024 * 1024

export const largeBody = async (request: Pick<ApiRequest, 'bytes'>): Promise<Json> => {
  const parts: Uint8Array[] = []
  let length = 0
  for await (const part of request.bytes()) {
    length += part.length
    if (length > BODY_BYTES_MAX)
      throw new Failure('E_TOO_LARGE', `the body has more than ${BODY_BYTES_MAX} bytes`)
    parts.push(part)
  }
  const document = parseBody(Buffer.concat(parts))
  if (document === undefined) throw invalid('the body is not valid JSON')
  return spell(document) as Json
}
