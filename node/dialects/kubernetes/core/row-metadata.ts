/** What the server says about an object: its identity, version and age, from the row behind it. */
import { hash } from 'node:crypto'
import { type Meta, memoized, type State } from '../../../../scheduler/index.ts'
import { badRequest } from './errors.ts'
import type { Metadata } from './object.ts'

/** Rows of before version times have no time of creation. */
type Row = Pick<Meta, 'createdIndex' | 'modifiedIndex' | 'createdAtMs'> & { readonly statusIndex?: number }

/** Documents of one object, and those of a list, mostly name the same time again. */
let lastTime = { ms: 0, text: '1970-01-01T00:00:00Z' }

export const timeOf = (ms: number): string => {
  if (ms !== lastTime.ms) lastTime = { ms, text: `${new Date(ms).toISOString().slice(0, 19)}Z` }
  return lastTime.text
}

/** By row and part: lists name the same ones again and again. */
const uidsOf = memoized((_: object) => new Map<string, string>())

/**
 * The same on every node, and another one for each object. `part` tells objects of the same row apart, and rows of
 * one table that the same entry of the log has made.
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

/** `hex`: 32 digits or more. */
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

/** The last change of the row, also by the cluster. */
export const versionOf = ({ modifiedIndex, statusIndex = 0 }: Row): string =>
  String(Math.max(modifiedIndex, statusIndex))

/** Marks a version that does not cover its whole entry of the log. */
const PART = 10 ** 15

/**
 * Of an object in a watch, when the same entry has changed more objects. A client that loses its connection after this one watches on from
 * here, and gets the entry again.
 */
export const versionWithin = (index: number): string => String(PART + index)

/** The newest entry of the log that an object with this version shows. Throws 400. */
export const indexOfVersion = (version: string): number => numberOf(version) % PART

/** A watch may show a version in another form than a list does. Throws 400. */
export const isSameVersion = (a: string, b: string): boolean => indexOfVersion(a) === indexOfVersion(b)

/** The first entry of the log that a client with this version does not know. Throws 400. */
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

/** Replaces what a stored document may say about these fields. */
export const withOutput = (state: State, metadata: Metadata, row: Row, part: string): Metadata => ({
  ...metadata,
  uid: uidOf(state, row, part),
  resourceVersion: versionOf(row),
  creationTimestamp: timeOf(row.createdAtMs ?? 0),
})
