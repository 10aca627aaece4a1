/** What apps and pods have in common: variables, secrets and limits. Pure. */
import type { ContainerSpec, EnvSource, Resources } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type JsonMap, omitEmpty } from '../../../api/manifests/json.ts'
import { nameOfSecret, secretAt, sourceOfSecret } from './volumes.ts'

export const MEGABYTE = 1_024 * 1_024
const MILLIS = 1_000

const isSecretEnv = (env: DocumentReader, name: string): boolean => typeof env.value(name) === 'object'

export const plainEnv = (env: DocumentReader): Readonly<Record<string, string>> =>
  Object.fromEntries(
    env.names().flatMap(name => (isSecretEnv(env, name) ? [] : [[name, String(env.value(name) ?? '')]])),
  )

/** `document`: the whole one, which names the sources of its secrets. */
export const secretEnv = (env: DocumentReader, document: DocumentReader): readonly EnvSource[] =>
  env
    .names()
    .filter(name => isSecretEnv(env, name))
    .map(name => ({
      name,
      kind: 'secret',
      ...secretAt(sourceOfSecret(document, env.map(name).text('secret'))),
    }))

export const writeSecretEnv = ({ envFrom = [] }: ContainerSpec): JsonMap =>
  Object.fromEntries(
    envFrom.flatMap(source =>
      'config' in source && source.name !== undefined
        ? [[source.name, { secret: nameOfSecret(source.config, source.key ?? source.name) }]]
        : [],
    ),
  )

/** Marathon's shares of a processor are no limit. */
export const readLimits = (limits: DocumentReader): Partial<Resources> => {
  const amount = (name: string, unit: number): number | undefined => {
    const value = limits.value(name)
    return value === undefined ? undefined : value === 'unlimited' ? 0 : limits.number(name) * unit
  }
  const memory = amount('mem', MEGABYTE)
  return { cpuMillis: amount('cpus', MILLIS) ?? 0, ...(memory === undefined ? {} : { memoryBytes: memory }) }
}

export const writeLimits = ({ cpuMillis, memoryBytes }: Partial<Resources> = {}): JsonMap =>
  omitEmpty({
    cpus: cpuMillis ? cpuMillis / MILLIS : null,
    mem: memoryBytes === undefined ? null : memoryBytes / MEGABYTE || 'unlimited',
  })
