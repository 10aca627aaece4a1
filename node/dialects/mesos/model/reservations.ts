/**
 * Reservation entries: the stored form of dynamically reserved resources, and arithmetic on them. Resources that differ
 * only in amount merge into one entry. Pure.
 */
import { createHash } from 'node:crypto'
import { canonicalText, type ReservedPart } from '../../../../scheduler/index.ts'
import { isMap, type JsonMap, mapOf, mapsOf, omitUnset } from '../../../api/manifests/json.ts'
import { conflict, invalid } from '../../../diagnostics/errors.ts'

export type Entry = {
  readonly name: string
  /** The amount in Mesos' units: cores or MiB. */
  readonly value: number
  readonly role: string
  readonly principal?: string
  readonly labels?: JsonMap
  /** Set for a persistent volume: the fields `persistence` and `volume` of its `DiskInfo`. */
  readonly disk?: JsonMap
}

const NAMES: ReadonlySet<string> = new Set(['cpus', 'mem', 'disk'])
const MIB = 1024 ** 2

/** Mesos scalars have three decimal places. */
const rounded = (value: number): number => Math.round(value * 1_000) / 1_000

/** Converts a `Resource` to an entry. Returns null if the resource is unreserved. */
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

/** Converts a `Resource` list to entries, and skips unreserved resources. */
export const reservedEntries = (resources: unknown): readonly Entry[] =>
  mapsOf(resources).flatMap(resource => reservedEntry(resource) ?? [])

/**
 * Returns the name of the Tutti volume behind a persistent volume. A persistence id is unique only per role and agent,
 * so the name includes a hash of all three.
 */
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

/**
 * Parses a `Resource` list. Throws E_INVALID if it is empty, or if a resource has no reservation or cannot be reserved.
 */
export const parseEntries = (resources: unknown): readonly Entry[] => {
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

/** Caches comparison keys, because entries are compared pairwise and their labels may be long. */
const keys = new WeakMap<Entry, string>()

const keyOf = (entry: Entry): string => {
  const { value: _, ...rest } = entry
  const key = keys.get(entry) ?? canonicalText(rest)
  keys.set(entry, key)
  return key
}

export const plus = (entries: readonly Entry[], added: Entry): readonly Entry[] => {
  const at = entries.findIndex(entry => keyOf(entry) === keyOf(added))
  const found = entries[at]
  return found === undefined
    ? [...entries, added]
    : entries.with(at, { ...found, value: rounded(found.value + added.value) })
}

/** Subtracts `taken`, clamping at zero. */
export const without = (entries: readonly Entry[], taken: Entry): readonly Entry[] =>
  entries.flatMap(entry => {
    if (keyOf(entry) !== keyOf(taken)) return [entry]
    const value = rounded(entry.value - taken.value)
    return value > 0 ? [{ ...entry, value }] : []
  })

/** Subtracts `taken`. Throws E_CONFLICT if less than that is reserved. */
export const minus = (entries: readonly Entry[], taken: Entry): readonly Entry[] => {
  const found = entries.find(entry => keyOf(entry) === keyOf(taken))
  if (found !== undefined && found.value >= taken.value) return without(entries, taken)
  throw conflict({
    message: `the node has not reserved ${taken.value} ${taken.name} like this for the role ${taken.role}`,
    why: found === undefined ? 'role, principal, labels and disk must be the same' : `it has ${found.value}`,
    try: 'the resource as offers have it',
  })
}

/** Parses a list of persistent volumes. Throws E_INVALID. */
export const parseVolumes = (resources: unknown): readonly Entry[] =>
  parseEntries(resources).map(entry => {
    const path = mapOf(entry.disk, 'volume').container_path
    if (entry.name === 'disk' && entry.disk !== undefined && typeof path === 'string' && path !== '')
      return entry
    throw invalid({
      message: `the resource ${entry.name} is not a persistent volume`,
      try: 'disk with persistence.id and volume.container_path',
    })
  })

/** Sums the reserved CPU and memory by role, for Tutti's scheduler. */
export const partsOf = (entries: readonly Entry[]): readonly ReservedPart[] =>
  [...Map.groupBy(entries, ({ role }) => role)].map(([role, own]) => ({
    role,
    cpuMillis: Math.round(totalOf(own, 'cpus') * 1_000),
    memoryBytes: Math.round(totalOf(own, 'mem') * MIB),
  }))

/**
 * Renders an entry as a `Resource`. `isRefined` selects the format for frameworks with the capability
 * RESERVATION_REFINEMENT.
 */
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

export const totalOf = (entries: readonly Entry[], name: string): number =>
  entries.reduce((sum, entry) => sum + (entry.name === name ? entry.value : 0), 0)
