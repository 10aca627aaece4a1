/**
 * The Secret kind. Even listing Secrets requires permission to read their values, and every read of the values is
 * audited.
 */
import { type ConfigRow, memoized } from '../../../../../scheduler/index.ts'
import { type JsonMap, omitEmpty } from '../../../../api/manifests/json.ts'
import { OPERATOR, recordAuditEvent, VIEWER } from '../../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { messageOf } from '../../../../diagnostics/errors.ts'
import { type FieldProblem, type Kind, type KubernetesDeps, kindNames } from '../../core/kind.ts'
import { type KubernetesObject, withAnnotation } from '../../core/object.ts'
import { immutable, invalidValue, problemsIn, required } from '../../validation/problems.ts'
import { configMapping, rowOfObject, storedDocument } from './kind.ts'
import {
  decodeValues,
  immutableProblems,
  keyProblems,
  mapStrings,
  type StringMap,
  sizeProblems,
  stringsOf,
} from './values.ts'

/** The required keys by Secret type. At least one key of each inner list must be present. */
const REQUIRED_KEYS: Readonly<Record<string, readonly (readonly string[])[]>> = {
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
  const data = stringsOf(document, 'data')
  const isMissing = (key: string): boolean =>
    type === 'kubernetes.io/ssh-auth' ? !data[key] : !Object.hasOwn(data, key)
  const missing = (REQUIRED_KEYS[type] ?? []).filter(keys => keys.every(isMissing)).flat()
  const hasNoAccount = type === TOKEN_TYPE && !metadata.annotations?.[ACCOUNT]
  return problemsIn(
    before !== null && before.type !== type && immutable('type', type),
    immutableProblems(document, before, ['data']),
    keyProblems('data', data),
    sizeProblems('data', decodeValues('Secret', data)),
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
    // Do not pass on the parser's message, which may quote the secret.
    const why = /^Unexpected end/.test(messageOf(thrown))
      ? 'unexpected end of JSON input'
      : 'invalid character in JSON'
    return [invalidValue(`data[${key}]`, '<secret contents redacted>', why)]
  }
}

/**
 * Client-side `kubectl apply` copies the whole document into this annotation, including the values. So it is stored
 * encrypted.
 */
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration'

export const secrets = (deps: KubernetesDeps): Kind => {
  const { vault } = deps

  /** Decrypts the `LAST_APPLIED` annotation of a row. Returns null if the row has none. */
  const lastApplied = async (row: Pick<ConfigRow, 'manifests' | 'spec'> | null): Promise<string | null> => {
    const sealed = row === null ? undefined : storedDocument(row as ConfigRow).lastApplied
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
      { name: 'Data', type: 'integer', cell: object => Object.keys(stringsOf(object, 'data')).length },
    ],
    withDefaults,
    problemsOf: secretProblems,
    fieldsOf: ({ spec }, stored) => ({
      ...(Object.keys(spec.data).length > 0 ? { data: mapStrings(spec.data, () => '') } : {}),
      type: stored.type ?? 'Opaque',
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
    valuesOf: document => decodeValues('Secret', stringsOf(withDefaults(document), 'data')),
    async toStored({ data: _, stringData: __, ...document }, name, before) {
      const { [LAST_APPLIED]: applied, ...annotations } = document.metadata.annotations ?? {}
      if (applied === undefined) return document as JsonMap
      // Reuse the ciphertext if the annotation is unchanged. Encrypting it again would give different bytes, which
      // would count as an update.
      const isSame = applied === (await lastApplied(before))
      const sealed = isSame
        ? storedDocument(before!).lastApplied
        : (await vault.seal(name, { [LAST_APPLIED]: Buffer.from(applied) }))[LAST_APPLIED]
      return { ...document, metadata: { ...document.metadata, annotations }, lastApplied: sealed } as JsonMap
    },
  })
}

/** Merges `stringData` into `data`, and defaults the type to Opaque. */
const withDefaults = ({ stringData, ...document }: KubernetesObject): KubernetesObject => {
  const texts = mapStrings((stringData ?? {}) as StringMap, text =>
    Buffer.from(text ?? '').toString('base64'),
  )
  const data = { ...stringsOf(document as KubernetesObject, 'data'), ...texts }
  return {
    ...(document as KubernetesObject),
    ...(Object.keys(data).length > 0 ? { data } : {}),
    type: document.type || 'Opaque',
  }
}
