/** Derives an object's `uid`, `resourceVersion` and `creationTimestamp` from its row in the cluster state. */
import { hash } from 'node:crypto'
import { type Meta, memoized, type State } from '../../../../scheduler/index.ts'
import { badRequest } from './errors.ts'
import type { Metadata } from './object.ts'

/** Rows that an early version of Tutti wrote have no `createdAtMs`. */
type Row = Pick<Meta, 'createdIndex' | 'modifiedIndex' | 'createdAtMs'> & { readonly statusIndex?: number }

const TIMES_MAX = 1_000
/** A cache of formatted times by second, because each response formats the same few times again. */
const times = new Map<number, string>()

export const timeOf = (ms: number): string => {
  const second = Math.floor(Math.trunc(ms) / 1_000)
  const known = times.get(second)
  if (known !== undefined) return known
  if (times.size >= TIMES_MAX) times.clear()
  const text = `${new Date(ms).toISOString().slice(0, 19)}Z`
  times.set(second, text)
  return text
}

/** A cache of uids by row and part, because every list computes the same ones again. */
const uidsOf = memoized((_: object) => new Map<string, string>())

/**
 * Derives an object's uid, which is the same on every node. `part` distinguishes the objects that are rendered from one
 * row, and the rows that one log entry created.
 */
export const uidOf = (state: State, row: Pick<Row, 'createdIndex' | 'createdAtMs'>, part: string): string => {
  const known = uidsOf(row)
  const earlier = known.get(part)
  if (earlier !== undefined) return earlier
  const text = [state.cluster?.id ?? '', part, row.createdIndex, row.createdAtMs ?? 0].join(' ')
  const uid = uidFrom(hash('sha256', text))
  known.set(part, uid)
  return uid
}

/** Formats at least 32 hex digits as a version 4 UUID. */
const uidFrom = (hex: string): string => {
  const variant = ((Number.parseInt(hex[16]!, 16) & 3) | 8).toString(16)
  return [
    hex.slice(0, 8),
    hex.slice(8, 12),
    `4${hex.slice(13, 16)}`,
    `${variant}${hex.slice(17, 20)}`,
    hex.slice(20, 32),
  ].join('-')
}

/** The resourceVersion of a row: the log index of its last change, including changes of its status. */
export const versionOf = ({ modifiedIndex, statusIndex = 0 }: Row): string =>
  String(Math.max(modifiedIndex, statusIndex))

/** Added to a log index to mark a resourceVersion that covers only part of that log entry. */
const PART = 10 ** 15

/**
 * The resourceVersion of a watch event that is not the last one of its log entry. A client that resumes from this
 * version receives the whole entry again.
 */
export const versionWithin = (index: number): string => String(PART + index)

/** Returns the log index of a resourceVersion. Throws 400. */
export const indexOfVersion = (version: string): number => numberOf(version) % PART

/**
 * Compares resourceVersions by log index, because a watch may return the partial form (`versionWithin`). Throws 400.
 */
export const isSameVersion = (a: string, b: string): boolean => indexOfVersion(a) === indexOfVersion(b)

/** Returns the first log index to send to a watch that resumes from this resourceVersion. Throws 400. */
export const nextIndexOf = (version: string): number => {
  const number = numberOf(version)
  return number < PART ? number + 1 : number % PART
}

const numberOf = (version: string): number => {
  if (/^\d{1,16}$/.test(version)) return Number(version)
  const text = JSON.stringify(version)
  throw badRequest(
    `resourceVersion: Invalid value: ${text}: strconv.ParseUint: parsing ${text}: invalid syntax`,
  )
}

/** Sets `uid`, `resourceVersion` and `creationTimestamp` from the row, overriding any values in the stored document. */
export const withOutput = (state: State, metadata: Metadata, row: Row, part: string): Metadata => ({
  ...metadata,
  uid: uidOf(state, row, part),
  resourceVersion: versionOf(row),
  creationTimestamp: timeOf(row.createdAtMs ?? 0),
})
