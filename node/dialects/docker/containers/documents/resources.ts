/**
 * Translates resource limits and the pass-through options of `HostConfig`. A memory limit without a reservation is also
 * reserved. Pure.
 */
import { type ContainerSpec, DOCKER_OPTIONS } from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { isUnset, type Json, type JsonMap, omitUnset } from '../../../../api/manifests/json.ts'

const NANOCPUS_PER_MILLI = 1_000_000
/** Docker's default CFS period, in microseconds. */
const CPU_PERIOD = 100_000

type Amounts = Pick<ContainerSpec, 'resources' | 'limits'>

export const readResources = (host: DocumentReader): Amounts => {
  const [memory = 0, reservation = 0] = ['Memory', 'MemoryReservation'].map(name => host.number(name, 0))
  const isReserved = !isNull(host, 'MemoryReservation')
  const resources = { cpuMillis: readCpu(host), memoryBytes: reservation || (isReserved ? memory : 0) }
  return reservation === 0 && isReserved ? { resources } : { resources, limits: { memoryBytes: memory } }
}

/**
 * Whether the field is an explicit null, which no client sends. A null `MemoryReservation` represents a limit without
 * any reservation, which other APIs can express.
 */
const isNull = (host: DocumentReader, name: string): boolean => host.names().includes(name) && !host.has(name)

const readCpu = (host: DocumentReader): number => {
  const nanos = host.number('NanoCpus', 0)
  const quota = host.number('CpuQuota', 0)
  if (nanos > 0) return Math.max(1, Math.round(nanos / NANOCPUS_PER_MILLI))
  return quota > 0
    ? Math.max(1, Math.round((quota * 1_000) / (host.number('CpuPeriod', 0) || CPU_PERIOD)))
    : 0
}

export const writeResources = ({ resources, limits }: Amounts): JsonMap => {
  const isOwnLimit = limits?.memoryBytes !== undefined
  return {
    ...omitUnset({
      NanoCpus: (limits?.cpuMillis ?? resources.cpuMillis) * NANOCPUS_PER_MILLI,
      Memory: limits?.memoryBytes ?? resources.memoryBytes,
    }),
    ...(isOwnLimit ? { MemoryReservation: resources.memoryBytes || null } : {}),
  }
}

type Options = NonNullable<ContainerSpec['dockerOptions']>

/** Fields for which an empty list is meaningful: no kernel paths are masked or read-only. */
const KEEP_EMPTY = ['MaskedPaths', 'ReadonlyPaths']
/** The value that the docker CLI sends for "not set". */
const SWAPPINESS_UNSET = -1

/**
 * Reads the pass-through options. Tutti runs an init process that forwards signals by default and Docker does not, so
 * `Init` becomes false unless requested.
 */
export const readOptions = (host: DocumentReader): Options => {
  const given = Object.keys(DOCKER_OPTIONS)
    .filter(name => name !== 'Init')
    .map(name => [name, host.value(name)] as const)
    .filter(([name, value]) => isGiven(name, value))
  return { ...Object.fromEntries(given), ...(host.flag('Init') ? {} : { Init: false }) }
}

const isGiven = (name: string, value: Json | undefined): boolean => {
  if (KEEP_EMPTY.includes(name) && Array.isArray(value)) return true
  if (isUnset(value) || (name === 'MemorySwappiness' && value === SWAPPINESS_UNSET)) return false
  return name !== 'LogConfig' || !isDefaultLog(value as JsonMap)
}

/** Whether the log config is Docker's default. In that case Tutti also limits the size of the logs. */
const isDefaultLog = ({ Type, Config }: JsonMap): boolean =>
  (Type === undefined || Type === '' || Type === 'json-file') && isUnset(Config)

export const writeOptions = ({ image, dockerOptions = {} }: ContainerSpec): JsonMap => {
  const { Init = true, ...others } = dockerOptions
  const given = Object.entries(others).filter(([name, value]) => isGiven(name, value as Json))
  return { ...(Object.fromEntries(given) as JsonMap), ...(image !== null && Init ? { Init: true } : {}) }
}
