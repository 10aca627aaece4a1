/**
 * Moves the secrets that a framework sends inline into an encrypted Tutti secret, so that the stored message holds only
 * references.
 */
import { createHash } from 'node:crypto'
import { inNamespace, namespaceOf } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { isMap, type Json, type JsonMap, mapOf, mapsOf } from '../../../api/manifests/json.ts'
import { type Call, submit } from '../../../api/operations/operation.ts'

export type Extracted = {
  /** The `TaskInfo` or `ExecutorInfo` messages, with references instead of secret values. */
  readonly programs: readonly JsonMap[]
  /** The name of the secret, without its namespace. */
  readonly name: string
  readonly values: Readonly<Record<string, Uint8Array>>
}

/**
 * Returns a copy with `change` applied at the given path, if the path exists. A list on the path is mapped item by
 * item.
 */
const update = (
  value: Json,
  [name, ...rest]: readonly string[],
  change: (found: JsonMap) => JsonMap,
): Json => {
  if (Array.isArray(value))
    return mapsOf(value).map(item => update(item, name === undefined ? [] : [name, ...rest], change))
  if (!isMap(value)) return value
  if (name === undefined) return change(value)
  const inner = value[name]
  return inner === undefined ? value : { ...value, [name]: update(inner, rest, change) }
}

const SECRET_PATHS = ['command.environment.variables.secret', 'container.volumes.source.secret']

/**
 * Extracts the inline secrets from `TaskInfo` or `ExecutorInfo` messages. `identity` determines the secret's name, and
 * must be unique among the framework's running tasks and executors. Pure.
 */
export const extractSecrets = (programs: readonly JsonMap[], identity: string): Extracted => {
  const name = `mesos-secrets-${createHash('sha256').update(identity).digest('hex').slice(0, 16)}`
  const values: Record<string, Uint8Array> = {}
  let count = 0
  const extract = (secret: JsonMap): JsonMap => {
    const { data } = mapOf(secret.value)
    if (typeof data !== 'string') return secret
    const key = `value-${++count}`
    values[key] = Buffer.from(data, 'base64')
    return { type: 'REFERENCE', reference: { name, key } }
  }
  const replaced = SECRET_PATHS.reduce<Json>((each, path) => update(each, path.split('.'), extract), programs)
  return { programs: mapsOf(replaced), name, values }
}

/**
 * Stores the secret with `workload` as its owner, so that both are removed together. Call it in the transaction that
 * creates the workload.
 */
export const storeSecrets = async (
  deps: Pick<DialectDeps, 'gateway' | 'vault'>,
  call: Call,
  workload: string,
  { name: bare, values }: Omit<Extracted, 'programs'>,
): Promise<void> => {
  if (Object.keys(values).length === 0) return
  const name = inNamespace(namespaceOf(workload), bare)
  const spec = { type: 'config', secret: true, name, data: await deps.vault.seal(name, values) } as const
  await submit(deps, call, { type: 'object/Put', spec, checkIndex: null, owner: `workload/${workload}` })
}
