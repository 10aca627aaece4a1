/** Routes for configs and secrets. No response contains a secret's value. */

import { type ConfigKind, type ConfigRow, configKind, usersOfConfig } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { ConfigChange } from '../../../api/operations/configs.ts'
import { isoTime, viewInputOf } from '../../../api/operations/view-input.ts'
import { json } from '../../../api/requests/reply.ts'
import { type ApiRequest, isStringMap, readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { invalidField, notFound } from '../../../diagnostics/errors.ts'
import type { ConfigRequest, ConfigView, RecoveryKeyCreated } from '../schema/configs.ts'
import { route } from './endpoint.ts'
import { callOf, listOf, written } from './envelope.ts'

export const configRoutes = (deps: DialectDeps): readonly Route[] => [
  ...routesFor(deps, 'config'),
  ...routesFor(deps, 'secret'),
  route('POST', '/recovery-key', deps.operations.configs.createRecoveryKey.access, async request => {
    await readFields(request, [])
    const key = await deps.operations.configs.createRecoveryKey.run(callOf(request), undefined)
    return json({ key } satisfies RecoveryKeyCreated)
  }),
  route('POST', '/unlock', deps.operations.configs.unlock.access, async request => {
    const fields = await readFields(request, ['key'])
    await deps.operations.configs.unlock.run(callOf(request), { key: fields.text('key') })
    const { index } = deps.gateway.state()
    return written({ index, changed: true, message: 'the nodes of this cluster can read its secrets' })
  }),
]

const routesFor = (deps: DialectDeps, kind: ConfigKind): readonly Route[] => {
  const { list, get, put, remove } = deps.operations.configs[`${kind}s`]
  const path = `/${kind}s` as const
  const viewOf = (row: ConfigRow): ConfigView =>
    configView(
      row,
      usersOfConfig(deps.gateway.state(), row.spec.name).map(({ spec }) => spec.name),
    )
  return [
    route('GET', path, list.access, async request => {
      const rows = await list.run(callOf(request), undefined)
      return json(listOf(viewInputOf(deps), rows.map(viewOf)))
    }),
    route('GET', `${path}/:name`, get.access, async (request, { name = '' }) => {
      const row = await get.run(callOf(request), { name })
      const data = row.spec.secret ? {} : { data: dataOf(row, request.query.version ?? null) }
      return json(listOf(viewInputOf(deps), [{ ...viewOf(row), ...data }]))
    }),
    route('POST', path, put.access, async request => {
      const result = await put.run(callOf(request), await parseChange(request))
      const what = !result.changed ? 'has these values already' : result.isNew ? 'is created' : 'is changed'
      const pods = result.replaced.length === 0 ? '' : `; new pods for ${result.replaced.join(', ')}`
      return written({ ...result, message: `${kind} ${result.name} ${what}${pods}` })
    }),
    route('DELETE', `${path}/:name`, remove.access, async (request, { name = '' }) => {
      const result = await remove.run(callOf(request), { name })
      return written({ ...result, message: `${kind} ${result.name} is removed` })
    }),
  ]
}

const configView = (row: ConfigRow, usedBy: readonly string[]): ConfigView => {
  const { spec, versions = [], createdAtMs, modifiedAtMs } = row
  return {
    name: spec.name,
    kind: configKind(spec),
    keys: Object.keys(spec.data).sort(),
    version: (versions.at(-1)?.number ?? 0) + 1,
    immutable: spec.immutable === true,
    labels: spec.labels ?? {},
    usedBy,
    createdAt: createdAtMs === undefined ? null : isoTime(createdAtMs),
    modifiedAt: modifiedAtMs === undefined ? null : isoTime(modifiedAtMs),
    versions: versions.map(({ number, endedAtMs, data }) => ({
      version: number,
      keys: Object.keys(data).sort(),
      endedAt: isoTime(endedAtMs),
    })),
  }
}

/** Returns the data of the requested version, or the current data if `requested` is null. Throws E_NOT_FOUND. */
const dataOf = (
  { spec, versions = [] }: ConfigRow,
  requested: string | null,
): NonNullable<ConfigView['data']> => {
  const current = (versions.at(-1)?.number ?? 0) + 1
  if (requested === null || requested === String(current)) return spec.data
  const version = versions.find(({ number }) => String(number) === requested)
  if (version !== undefined) return version.data
  throw notFound({
    message: `${spec.name} has no version ${requested}`,
    try: `tutti config history ${spec.name}`,
  })
}

const parseChange = async (request: ApiRequest): Promise<ConfigChange> => {
  const known = [
    'name',
    'data',
    'create',
    'replace',
    'removeKeys',
    'version',
    'labels',
    'immutable',
  ] satisfies (keyof ConfigRequest)[]
  const fields = await readFields(request, known)
  const name = fields.text('name')
  if (name === '') throw invalidField('name', 'name must be a string')
  const data = fields.value('data') ?? {}
  if (!isStringMap(data)) throw invalidField('data', 'data must be an object of base64 strings')
  return {
    name,
    data: Object.fromEntries(Object.entries(data).map(([key, text]) => [key, decodeValue(key, text)])),
    isNew: fields.flag('create'),
    replacesAll: fields.flag('replace'),
    removedKeys: fields.texts('removeKeys'),
    version: fields.numberOrNull('version'),
    labels: fields.has('labels') ? fields.textMap('labels') : null,
    isImmutable: fields.flag('immutable'),
  }
}

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/

/** The error message names the key and never includes the value. */
const decodeValue = (key: string, text: string): Uint8Array => {
  const bytes = Buffer.from(text, 'base64')
  if (BASE64.test(text) && bytes.toString('base64') === text) return bytes
  throw invalidField('data', `the value of ${key} is not base64`)
}
