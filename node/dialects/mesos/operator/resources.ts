/** Resources as Mesos writes them: a list in messages, sums by name in the older documents. Pure. */
import type { Resources } from '../../../../scheduler/index.ts'
import { type JsonMap, mapOf, mapsOf } from '../../../api/manifests/json.ts'

const MIB = 1024 ** 2
/** Of each agent, as offers have them. */
const PORTS = { begin: 31_000, end: 32_000 }

/** With `role`: allocated to it. */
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

/** The resources of a task. Documents from other APIs lack the type. */
export const resourcesOf = (info: JsonMap): readonly JsonMap[] =>
  mapsOf(info.resources).map(resource => ({ type: typeOf(resource), ...resource }))

const rangeText = ({ begin, end }: JsonMap): string => `${begin}-${end}`

/** `{ cpus: 1, mem: 128, disk: 0, gpus: 0, ports: "[31000-31001]" }`: known tools need the first four. */
export const summedOf = (resources: readonly JsonMap[]): JsonMap => {
  // Without prototypes, because a resource may be named `constructor`.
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
      ranges[key].push(...mapsOf(mapOf(some).range).map(rangeText))
    }
  }
  const texts = Object.entries(ranges).map(([name, parts]) => [name, `[${parts.join(', ')}]`] as const)
  // Thousandths of a core must not add up to 0.30000000000000004.
  const rounded = Object.entries(sums).map(([name, sum]) => [name, Math.round(sum * 1e6) / 1e6] as const)
  return Object.fromEntries([...rounded, ...texts])
}

/** What scalars named `cpus` and `mem` ask for. Undefined: nothing is said about it. */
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
