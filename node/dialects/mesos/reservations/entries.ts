/** Reserved resources, as clients name them. Equal ones are one entry. Pure. */
import { createHash } from 'node:crypto'
import { canonicalText, type ReservedPart } from '../../../../scheduler/index.ts'
import { isMap, type JsonMap, mapOf, mapsOf, omitUnset } from '../../../api/manifests/json.ts'
import { conflict, invalid } from '../../../diagnostics/errors.ts'

export type Entry = {
  readonly name: string
  /** As in Mesos: cores and MiB. */
  readonly value: number
  readonly role: string
  readonly principal?: string
  readonly labels?: JsonMap
  /** Of a persistent volume: `persistence` and `volume`. */
  readonly disk?: JsonMap
}

const NAMES: ReadonlySet<string> = new Set(['cpus', 'mem', 'disk'])
const MIB = 1024 ** 2

/** As Mesos, which has three decimals. */
const rounded = (value: number): number => Math.round(value * 1_000) / 1_000

/** Null: it is not reserved. */
export const reservedEntry = (resource: JsonMap): Entry | null => {
  const [refined] = mapsOf(resource.reservations)
  const reservation = refined ?? mapOf(resource.reservation)
  const role = String(refined?.role ?? resource.role ?? '*')
  if (role === '*') return null
  const { persistence, volume } = mapOf(resource.disk)
  return {
    name: String(resource.name),
    value: rounded(Number(mapOf(resource.scalar).value ?? 0)),
    role,
    ...omitUnset({
      principal: typeof reservation.principal === 'string' && reservation.principal,
      labels: isMap(reservation.labels) && reservation.labels,
      disk: isMap(persistence) && { persistence, volume: mapOf(volume) },
    }),
  }
}

/** Without those that are not reserved. */
export const reservedEntries = (resources: unknown): readonly Entry[] =>
  mapsOf(resources).flatMap(resource => reservedEntry(resource) ?? [])

/** The name of a persistent volume in the cluster. Its id is unique for a role on an agent. */
export const volumeOf = (agent: string, { role, disk }: Entry): string => {
  const id = String(mapOf(disk, 'persistence').id)
  const hash = createHash('sha256')
    .update(JSON.stringify([agent, role, id]))
    .digest('hex')
  return `mesos-${id.replace(/[^A-Za-z0-9_-]+/g, '-').slice(0, 60)}-${hash.slice(0, 12)}`
}

const checkResource = (resource: JsonMap, { name, value }: Entry): void => {
  if (mapsOf(resource.reservations).length > 1)
    throw invalid({
      message: `the resource ${name} has several reservations`,
      why: 'a part of a reservation cannot be reserved for another role',
      try: 'one reservation, for the last of these roles',
    })
  if (!NAMES.has(name))
    throw invalid({
      message: `${name} cannot be reserved`,
      why: 'only cpus, mem and disk can',
      try: `the same without ${name}`,
    })
  if (!(value > 0)) throw invalid(`the resource ${name} must have a value above 0, and has ${value}`)
  if (mapOf(resource.disk).source !== undefined)
    throw invalid({
      message: 'the disk has a source',
      why: 'each node has one disk here',
      try: 'disk without source',
    })
}

/** Throws E_INVALID for what cannot be reserved, and for what has no reservation. */
export const entriesOf = (resources: unknown): readonly Entry[] => {
  const list = mapsOf(resources)
  if (list.length === 0)
    throw invalid({ message: 'there are no resources', try: 'a list with cpus, mem or disk' })
  return list.map(resource => {
    const entry = reservedEntry(resource)
    if (entry === null)
      throw invalid({
        message: `the resource ${resource.name} has no reservation`,
        try: 'reservations with the type DYNAMIC and a role, or role and reservation',
      })
    checkResource(resource, entry)
    return entry
  })
}

/** Entries are compared pair by pair, and their labels may be long. */
const keys = new WeakMap<Entry, string>()

const keyOf = (entry: Entry): string => {
  const { value: _, ...rest } = entry
  const key = keys.get(entry) ?? canonicalText(rest)
  keys.set(entry, key)
  return key
}

export const plus = (entries: readonly Entry[], added: Entry): readonly Entry[] => {
  const at = entries.findIndex(entry => keyOf(entry) === keyOf(added))
  const known = entries[at]
  return known === undefined
    ? [...entries, added]
    : entries.with(at, { ...known, value: rounded(known.value + added.value) })
}

/** Takes away what there is. */
export const without = (entries: readonly Entry[], taken: Entry): readonly Entry[] =>
  entries.flatMap(entry => {
    if (keyOf(entry) !== keyOf(taken)) return [entry]
    const value = rounded(entry.value - taken.value)
    return value > 0 ? [{ ...entry, value }] : []
  })

/** Throws E_CONFLICT when less is reserved. */
export const minus = (entries: readonly Entry[], taken: Entry): readonly Entry[] => {
  const known = entries.find(entry => keyOf(entry) === keyOf(taken))
  if (known !== undefined && known.value >= taken.value) return without(entries, taken)
  throw conflict({
    message: `the node has not reserved ${taken.value} ${taken.name} like this for the role ${taken.role}`,
    why: known === undefined ? 'role, principal, labels and disk must be the same' : `it has ${known.value}`,
    try: 'the resource as offers have it',
  })
}

const isSameVolume = (a: Entry, b: Entry): boolean =>
  a.role === b.role && mapOf(a.disk, 'persistence').id === mapOf(b.disk, 'persistence').id

/** The disk becomes a volume. Throws E_CONFLICT. */
export const withVolume = (entries: readonly Entry[], volume: Entry): readonly Entry[] => {
  const { disk: _, ...space } = volume
  if (entries.some(entry => entry.disk !== undefined && isSameVolume(entry, volume)))
    throw conflict({
      message: `the role ${volume.role} has a volume ${mapOf(volume.disk, 'persistence').id} there already`,
      try: 'another id',
    })
  return [...minus(entries, space), volume]
}

/** The volume becomes disk again. Throws E_CONFLICT. */
export const withoutVolume = (entries: readonly Entry[], volume: Entry): readonly Entry[] => {
  const { disk: _, ...space } = volume
  return plus(minus(entries, volume), space)
}

/** Throws E_INVALID. */
export const volumesIn = (resources: unknown): readonly Entry[] =>
  entriesOf(resources).map(entry => {
    const path = mapOf(entry.disk, 'volume').container_path
    if (entry.name === 'disk' && entry.disk !== undefined && typeof path === 'string' && path !== '')
      return entry
    throw invalid({
      message: `the resource ${entry.name} is no persistent volume`,
      try: 'disk with persistence.id and volume.container_path',
    })
  })

/** For the scheduler, which shares out processors and memory. */
export const partsOf = (entries: readonly Entry[]): readonly ReservedPart[] =>
  [...Map.groupBy(entries, ({ role }) => role)].map(([role, own]) => {
    const sum = (name: string): number =>
      own.reduce((total, entry) => total + (entry.name === name ? entry.value : 0), 0)
    return { role, cpuMillis: Math.round(sum('cpus') * 1_000), memoryBytes: Math.round(sum('mem') * MIB) }
  })

/** As a resource. `isRefined`: for clients with the capability RESERVATION_REFINEMENT. */
export const resourceOf = (
  { name, value, role, principal, labels, disk }: Entry,
  isRefined: boolean,
): JsonMap => {
  const reservation = omitUnset({ principal, labels })
  return {
    name,
    type: 'SCALAR',
    scalar: { value },
    ...(isRefined ? { reservations: [{ type: 'DYNAMIC', role, ...reservation }] } : { role, reservation }),
    ...(disk === undefined ? {} : { disk }),
  }
}
