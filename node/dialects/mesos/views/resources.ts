/**
 * Converts resources to and from Mesos' two formats: `Resource` lists in v1 messages, and sums by name in legacy
 * documents. Pure.
 */
import type { Offer, Resources } from '../../../../scheduler/index.ts'
import { type JsonMap, mapOf, mapsOf } from '../../../api/manifests/json.ts'

const MIB = 1024 ** 2
/** The port range that every agent offers. */
const PORTS = { begin: 31_000, end: 32_000 }

/** Converts amounts to a `Resource` list, allocated to `role` if one is given. */
export const listOf = ({ cpuMillis, memoryBytes }: Resources, role?: string): readonly JsonMap[] => {
  const allocation = role === undefined ? {} : { allocation_info: { role } }
  const amounts = { cpus: cpuMillis / 1_000, mem: Math.floor(memoryBytes / MIB) }
  return Object.entries(amounts)
    .filter(([, value]) => value > 0)
    .map(([name, value]) => ({ name, type: 'SCALAR', scalar: { value }, role: '*', ...allocation }))
}

export const portsOfAgent = (): JsonMap => ({
  name: 'ports',
  type: 'RANGES',
  ranges: { range: [PORTS] },
  role: '*',
})

const typeOf = ({ ranges, set }: JsonMap): string => {
  if (ranges !== undefined) return 'RANGES'
  return set === undefined ? 'SCALAR' : 'SET'
}

/** Returns the resources of a task. Adds `type`, which is missing in documents written through other APIs. */
export const resourcesOf = (info: JsonMap): readonly JsonMap[] =>
  mapsOf(info.resources).map(resource => ({ type: typeOf(resource), ...resource }))

const formatRange = ({ begin, end }: JsonMap): string => `${begin}-${end}`

/**
 * Sums resources by name: `{ cpus: 1, mem: 128, disk: 0, gpus: 0, ports: "[31000-31001]" }`. Known tools require the
 * first four keys.
 */
export const sumByName = (resources: readonly JsonMap[]): JsonMap => {
  // The maps have no prototype, because a resource may be named `constructor`.
  const sums: Record<string, number> = Object.assign(Object.create(null), {
    cpus: 0,
    gpus: 0,
    mem: 0,
    disk: 0,
  })
  const ranges: Record<string, string[]> = Object.create(null)
  for (const { name, scalar, ranges: some } of resources) {
    const key = String(name)
    if (scalar !== undefined) sums[key] = (sums[key] ?? 0) + Number(mapOf(scalar).value ?? 0)
    else if (some !== undefined) {
      ranges[key] ??= []
      ranges[key].push(...mapsOf(mapOf(some).range).map(formatRange))
    }
  }
  const texts = Object.entries(ranges).map(([name, parts]) => [name, `[${parts.join(', ')}]`] as const)
  // Round away floating-point error, such as 0.30000000000000004.
  const rounded = Object.entries(sums).map(([name, sum]) => [name, Math.round(sum * 1e6) / 1e6] as const)
  return Object.fromEntries([...rounded, ...texts])
}

/** Converts the scalars `cpus` and `mem` to Tutti's units. A missing scalar stays absent. */
export const amountsOf = (scalars: Readonly<Record<string, number>>): Partial<Resources> => ({
  ...(scalars.cpus === undefined ? {} : { cpuMillis: Math.round(scalars.cpus * 1_000) }),
  ...(scalars.mem === undefined ? {} : { memoryBytes: Math.round(scalars.mem * MIB) }),
})

export const scalarsOf = ({
  cpuMillis,
  memoryBytes,
}: Partial<Resources>): Readonly<Record<string, number>> => ({
  ...(cpuMillis === undefined || cpuMillis === Number.POSITIVE_INFINITY ? {} : { cpus: cpuMillis / 1_000 }),
  ...(memoryBytes === undefined || memoryBytes === Number.POSITIVE_INFINITY
    ? {}
    : { mem: memoryBytes / MIB }),
})

export const sumOf = (amounts: readonly Resources[]): Resources => ({
  cpuMillis: amounts.reduce((sum, { cpuMillis }) => sum + cpuMillis, 0),
  memoryBytes: amounts.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0),
})

/** Sums the resources of offers by role. */
export const offeredBy = (offers: readonly Offer[]): readonly JsonMap[] =>
  [...Map.groupBy(offers, ({ role }) => role)].flatMap(([role, some]) =>
    listOf(sumOf(some.map(({ resources }) => resources)), role),
  )
