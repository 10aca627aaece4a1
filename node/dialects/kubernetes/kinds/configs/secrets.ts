/** Secrets. Only callers who may read their values see any of them, and each reading is recorded. */
import { type ConfigRow, memoized } from '../../../../../scheduler/index.ts'
import { type JsonMap, omitEmpty } from '../../../../api/manifests/json.ts'
import { OPERATOR, recordAuditEvent, VIEWER } from '../../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { messageOf } from '../../../../diagnostics/errors.ts'
import type { KubernetesDeps } from '../../core/deps.ts'
import { type FieldProblem, type Kind, kindNames } from '../../core/kind.ts'
import { type KubernetesObject, withAnnotation } from '../../core/object.ts'
import { immutable, invalidValue, problemsIn, required } from '../../validation/problems.ts'
import { configMapping, keptDocument, rowOfObject } from './kind.ts'
import { bytesOf, fixedProblems, keyProblems, mapTexts, sizeProblems, type Texts, textsOf } from './values.ts'

/** One of each inner list must be there. */
const NEEDED: Readonly<Record<string, readonly (readonly string[])[]>> = {
  'kubernetes.io/dockercfg': [['.dockercfg']],
  'kubernetes.io/dockerconfigjson': [['.dockerconfigjson']],
  'kubernetes.io/basic-auth': [['username', 'password']],
  'kubernetes.io/ssh-auth': [['ssh-privatekey']],
  'kubernetes.io/tls': [['tls.crt'], ['tls.key']],
}
const JSON_VALUES: Readonly<Record<string, string>> = {
  'kubernetes.io/dockercfg': '.dockercfg',
  'kubernetes.io/dockerconfigjson': '.dockerconfigjson',
}
const TOKEN_TYPE = 'kubernetes.io/service-account-token'
const ACCOUNT = 'kubernetes.io/service-account.name'

const secretProblems = (
  document: KubernetesObject,
  before: KubernetesObject | null,
): readonly FieldProblem[] => {
  const { metadata } = document
  const type = String(document.type)
  const data = textsOf(document, 'data')
  const isMissing = (key: string): boolean =>
    type === 'kubernetes.io/ssh-auth' ? !data[key] : !Object.hasOwn(data, key)
  const missing = (NEEDED[type] ?? []).filter(keys => keys.every(isMissing)).flat()
  const hasNoAccount = type === TOKEN_TYPE && !metadata.annotations?.[ACCOUNT]
  return problemsIn(
    before !== null && before.type !== type && immutable('type', type),
    fixedProblems(document, before, ['data']),
    keyProblems('data', data),
    sizeProblems('data', bytesOf('Secret', data)),
    missing.map(key => required(`data[${key}]`)),
    hasNoAccount && required(`metadata.annotations[${ACCOUNT}]`),
    jsonProblems(data, JSON_VALUES[type]),
  )
}

const jsonProblems = (
  data: Readonly<Record<string, string>>,
  key: string | undefined,
): readonly FieldProblem[] => {
  const value = key === undefined ? undefined : data[key]
  if (value === undefined) return []
  try {
    JSON.parse(Buffer.from(value, 'base64').toString())
    return []
  } catch (thrown) {
    // The message of the parser may quote the value.
    const why = /^Unexpected end/.test(messageOf(thrown))
      ? 'unexpected end of JSON input'
      : 'invalid character in JSON'
    return [invalidValue(`data[${key}]`, '<secret contents redacted>', why)]
  }
}

/** `kubectl apply` keeps the whole document here, with all values. */
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration'

export const secrets = (deps: KubernetesDeps): Kind => {
  const { vault } = deps

  /** The value of `LAST_APPLIED`, encrypted for the log; `name`: of the row. */
  const lastApplied = async (row: Pick<ConfigRow, 'manifests' | 'spec'> | null): Promise<string | null> => {
    const sealed = row === null ? undefined : keptDocument(row as ConfigRow).lastApplied
    if (row === null || typeof sealed !== 'string') return null
    const config = { ...row.spec, data: { [LAST_APPLIED]: sealed } }
    return Buffer.from((await vault.open(config)).get(LAST_APPLIED)!).toString()
  }
  const readBy = memoized((_: ApiRequest) => new Set<string>())
  const record = (request: ApiRequest, target: string): void => {
    const targets = readBy(request)
    if (!targets.has(target)) recordAuditEvent(deps, request, { action: 'secret/Read', target })
    targets.add(target)
  }

  return configMapping(deps, {
    ...kindNames('v1', 'Secret'),
    config: 'secret',
    access: { read: { ...VIEWER, grant: 'secrets' }, write: { ...OPERATOR, grant: 'secrets' } },
    columns: [
      { name: 'Type', cell: ({ type }) => String(type) },
      { name: 'Data', type: 'integer', cell: object => Object.keys(textsOf(object, 'data')).length },
    ],
    withDefaults,
    problemsOf: secretProblems,
    fieldsOf: ({ spec }, kept) => ({
      ...(Object.keys(spec.data).length > 0 ? { data: mapTexts(spec.data, () => '') } : {}),
      type: kept.type ?? 'Opaque',
    }),
    async reveal(request, object) {
      const row = rowOfObject(object)
      record(request, row.spec.name)
      const values = [...(await vault.open(row.spec))].sort(([a], [b]) => (a < b ? -1 : 1))
      const data = Object.fromEntries(
        values.map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
      )
      const applied = await lastApplied(row)
      const whole = applied === null ? object : withAnnotation(object, LAST_APPLIED, applied)
      return { ...whole, ...omitEmpty({ data }) }
    },
    valuesOf: document => bytesOf('Secret', textsOf(withDefaults(document), 'data')),
    async keep({ data: _, stringData: __, ...document }, name, before) {
      const { [LAST_APPLIED]: applied, ...annotations } = document.metadata.annotations ?? {}
      if (applied === undefined) return document as JsonMap
      // Encrypting the same text again gives another one, which would be a change.
      const isSame = applied === (await lastApplied(before))
      const sealed = isSame
        ? keptDocument(before!).lastApplied
        : (await vault.seal(name, { [LAST_APPLIED]: Buffer.from(applied) }))[LAST_APPLIED]
      return { ...document, metadata: { ...document.metadata, annotations }, lastApplied: sealed } as JsonMap
    },
  })
}

/** `stringData` is only another way to write `data`. */
const withDefaults = ({ stringData, ...document }: KubernetesObject): KubernetesObject => {
  const texts = mapTexts((stringData ?? {}) as Texts, text => Buffer.from(text ?? '').toString('base64'))
  const data = { ...textsOf(document as KubernetesObject, 'data'), ...texts }
  return {
    ...(document as KubernetesObject),
    ...(Object.keys(data).length > 0 ? { data } : {}),
    type: document.type || 'Opaque',
  }
}
