/**
 * Storage of the audit trails, which are hash chains: each record's hash covers the record and its predecessor's hash.
 * Given a later hash, a reader can verify that no record was changed or omitted. The chain does not protect against a
 * node that can write the Raft log.
 */
import assert from 'node:assert'
import { hash } from 'node:crypto'
import type { AuditRecord, AuditRow, AuditTrails, Trail, TrailName } from '../model/audit.ts'

/** How many of the newest records each trail retains. To keep more, stream the trail to external storage. */
export const AUDIT_KEPT_MAX: Readonly<Record<TrailName, number>> = { done: 4_000, tried: 1_000 }
/** The initial hash, which precedes the first record. */
export const CHAIN_START = '0'.repeat(64)

const HASH_LENGTH = 64

export type WritableTrail = { anchor: string; next: number; readonly rows: Map<number, AuditRow> }
export type WritableTrails = { readonly [Name in TrailName]: WritableTrail }

const emptyTrail = (): WritableTrail => ({ anchor: CHAIN_START, next: 1, rows: new Map() })

export const emptyTrails = (): WritableTrails => ({ done: emptyTrail(), tried: emptyTrail() })

/** Returns the hash of the newest record. */
export const headOf = ({ anchor, next, rows }: Trail): string =>
  rows.get(next - 1)?.slice(0, HASH_LENGTH) ?? anchor

const chained = (before: string, text: string): string => hash('sha256', `${before}\n${text}`)

/** Parses the record in a stored row. */
export const recordOf = (row: AuditRow): AuditRecord => JSON.parse(row.slice(HASH_LENGTH + 1)) as AuditRecord

/** Appends one record, and deletes the oldest record if the trail exceeds its limit. */
export const append = (trails: WritableTrails, to: TrailName, record: Omit<AuditRecord, 'number'>): void => {
  const trail = trails[to]
  const number = trail.next
  // The key order is part of the format, because the hash covers the JSON.
  const { index, atMs, who, name, from, node, action, target, detail, outcome, requestId } = record
  const whole = { number, index, atMs, who, name, from, node, action, target, detail, outcome, requestId }
  const text = JSON.stringify(whole)
  trail.rows.set(number, `${chained(headOf(trail), text)} ${text}`)
  trail.next = number + 1
  if (trail.rows.size <= AUDIT_KEPT_MAX[to]) return
  const oldest = number - AUDIT_KEPT_MAX[to]
  trail.anchor = trail.rows.get(oldest)!.slice(0, HASH_LENGTH)
  trail.rows.delete(oldest)
}

/** The trails as plain data, for snapshots. Old snapshots lack this data, and restore as empty trails. */
export type TrailsData = {
  readonly [Name in TrailName]: {
    readonly anchor: string
    readonly next: number
    readonly rows: readonly AuditRow[]
  }
}

export const trailsData = ({ done, tried }: AuditTrails): TrailsData => ({
  done: trailData(done),
  tried: trailData(tried),
})

const trailData = ({ anchor, next, rows }: Trail) => ({ anchor, next, rows: [...rows.values()] })

/** Throws an AssertionError if the data did not come from `trailsData`. */
export const restoreTrails = (data: TrailsData | undefined): WritableTrails => {
  const trails = emptyTrails()
  if (data === undefined) return trails
  for (const name of ['done', 'tried'] as const) {
    const { anchor, next, rows } = data[name]
    assert(typeof anchor === 'string' && anchor.length === HASH_LENGTH, 'a trail starts with a hash')
    assert(Number.isSafeInteger(next) && next > rows.length, 'records are counted from 1')
    assert(rows.length <= AUDIT_KEPT_MAX[name], 'a trail has a maximum length')
    const trail = trails[name]
    trail.anchor = anchor
    trail.next = next
    for (const [position, row] of rows.entries()) trail.rows.set(next - rows.length + position, row)
  }
  return trails
}
