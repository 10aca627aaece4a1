/** Translates the environment variables, secrets and resource limits of apps and pods. Pure. */
import type { ContainerSpec, EnvSource, Resources } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type JsonMap, omitEmpty } from '../../../api/manifests/json.ts'
import { nameOfSecret, secretAt, sourceOfSecret } from './volumes.ts'

export const MEGABYTE = 1_024 * 1_024
export const MILLIS = 1_000

const isSecretEnv = (env: DocumentReader, name: string): boolean => typeof env.value(name) === 'object'

export const plainEnv = (env: DocumentReader): Readonly<Record<string, string>> =>
  Object.fromEntries(
    env.names().flatMap(name => (isSecretEnv(env, name) ? [] : [[name, String(env.value(name) ?? '')]])),
  )

/**
 * The variables that come from secrets. `document` is the whole app or pod, whose `secrets` field names their sources.
 */
export const secretEnv = (env: DocumentReader, document: DocumentReader): readonly EnvSource[] =>
  env
    .names()
    .filter(name => isSecretEnv(env, name))
    .map(name => ({
      name,
      kind: 'secret',
      ...secretAt(sourceOfSecret(document, env.map(name).text('secret'))),
    }))

export const writeEnvFrom = ({ envFrom = [] }: ContainerSpec): JsonMap =>
  Object.fromEntries(
    envFrom.flatMap(source =>
      'config' in source && source.name !== undefined
        ? [[source.name, { secret: nameOfSecret(source.config, source.key ?? source.name) }]]
        : [],
    ),
  )

/** Reads `resourceLimits`. Marathon's `cpus` is a CPU share, so the CPU limit defaults to none. */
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
