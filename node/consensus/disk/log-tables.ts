/**
 * The two SQLite tables of the Raft log. Entry CRCs are chained: each is seeded with the previous one. A summary row
 * holds the hard state, the snapshot metadata, the first and last index and the last CRC. The caller writes that row in
 * the same transaction as the entries.
 */
import type { DatabaseSync } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import type { Entry, HardState, SnapshotMetadata } from '../../../raft/index.ts'
import type { LogWrite } from '../storage.ts'
import { contentOf, entryOf, KINDS } from './packed-entries.ts'

const FORMAT = 1

type Summary = {
  readonly format: number
  readonly sequence: number
  readonly hardState: HardState
  readonly snapshot: SnapshotMetadata | null
  readonly firstIndex: number
  /** The CRC of the entry before `firstIndex`, which seeds the chain. */
  readonly baseCrc: number
  readonly lastIndex: number
  readonly lastCrc: number
}

export const EMPTY: Summary = {
  format: FORMAT,
  sequence: 0,
  hardState: { term: 0, vote: null, commit: 0 },
  snapshot: null,
  firstIndex: 1,
  baseCrc: 0,
  lastIndex: 0,
  lastCrc: 0,
}

type Row = { readonly idx: number; readonly term: number; readonly kind: number; readonly data: Uint8Array }

const rowOf = (entry: Entry): Row => ({
  idx: entry.index,
  term: entry.term,
  kind: KINDS.indexOf(entry.type),
  data: contentOf(entry),
})

/** Index, term and kind of the row whose CRC is being computed. */
const head = Buffer.alloc(17)

const chainedCrc = (row: Row, previous: number): number => {
  head.writeDoubleBE(row.idx, 0)
  head.writeDoubleBE(row.term, 8)
  head.writeUInt8(row.kind, 16)
  return crc32(row.data, crc32(head, previous))
}

export const SCHEMA = `
  CREATE TABLE IF NOT EXISTS entries (
    idx INTEGER PRIMARY KEY, term INTEGER NOT NULL, kind INTEGER NOT NULL, data BLOB NOT NULL, crc INTEGER NOT NULL
  ) STRICT;
  CREATE TABLE IF NOT EXISTS summary (id INTEGER PRIMARY KEY CHECK (id = 1), body TEXT NOT NULL, crc INTEGER NOT NULL) STRICT;
`

export const prepareStatements = (file: DatabaseSync) => ({
  summary: file.prepare('SELECT body, crc FROM summary'),
  putSummary: file.prepare('INSERT OR REPLACE INTO summary (id, body, crc) VALUES (1, ?, ?)'),
  rows: file.prepare('SELECT idx, term, kind, data, crc FROM entries WHERE idx >= ? ORDER BY idx'),
  crcAt: file.prepare('SELECT crc FROM entries WHERE idx = ?'),
  oldest: file.prepare('SELECT min(idx) AS idx FROM entries'),
  append: file.prepare('INSERT INTO entries (idx, term, kind, data, crc) VALUES (?, ?, ?, ?, ?)'),
  dropFrom: file.prepare('DELETE FROM entries WHERE idx >= ?'),
  dropBelow: file.prepare('DELETE FROM entries WHERE idx < ?'),
})

export type Statements = ReturnType<typeof prepareStatements>

export const readSummary = (run: Statements, damage: (what: string) => Error): Summary => {
  const row = run.summary.get()
  if (row === undefined) {
    if (run.oldest.get()?.idx !== null) throw damage('it has entries, but no summary row')
    return EMPTY
  }
  const { body, crc } = row
  if (typeof body !== 'string' || crc32(body) !== crc) throw damage('the summary row has a wrong checksum')
  const summary: Summary = JSON.parse(body)
  if (summary.format !== FORMAT)
    throw damage(`it has format ${summary.format}, and this version of Tutti reads format ${FORMAT}`)
  return summary
}

export const readEntries = (
  run: Statements,
  summary: Summary,
  damage: (what: string) => Error,
): readonly Entry[] => {
  const entries: Entry[] = []
  let crc = summary.baseCrc
  for (const found of run.rows.iterate(summary.firstIndex)) {
    const row = found as Row & { readonly crc: number }
    const expected = summary.firstIndex + entries.length
    if (row.idx !== expected) throw damage(`entry ${expected} is missing`)
    crc = chainedCrc(row, crc)
    if (crc !== row.crc) throw damage(`entry ${row.idx} has a wrong checksum`)
    entries.push(entryOf(KINDS[row.kind], { index: row.idx, term: row.term, content: row.data }))
  }
  if (summary.firstIndex + entries.length - 1 !== summary.lastIndex || crc !== summary.lastCrc)
    throw damage(`the log does not end with entry ${summary.lastIndex}`)
  return entries
}

export const applyWrite = (run: Statements, summary: Summary, write: LogWrite): Summary => {
  let { firstIndex, baseCrc, lastIndex, lastCrc, snapshot } = summary
  const crcAt = (index: number): number => {
    if (index === lastIndex) return lastCrc
    if (index === firstIndex - 1) return baseCrc
    const crc = run.crcAt.get(index)?.crc
    if (typeof crc !== 'number') throw new Error(`entry ${index} is missing`)
    return crc
  }
  if (write.snapshot !== null) {
    run.dropFrom.run(0)
    snapshot = write.snapshot
    firstIndex = snapshot.index + 1
    lastIndex = snapshot.index
    baseCrc = 0
    lastCrc = 0
  }
  if (write.truncateFrom !== null && write.truncateFrom <= lastIndex) {
    lastCrc = crcAt(write.truncateFrom - 1)
    lastIndex = write.truncateFrom - 1
    run.dropFrom.run(write.truncateFrom)
  }
  for (const entry of write.entries) {
    const row = rowOf(entry)
    if (row.idx !== lastIndex + 1) throw new Error(`entry ${row.idx} does not follow entry ${lastIndex}`)
    lastCrc = chainedCrc(row, lastCrc)
    lastIndex = row.idx
    run.append.run(row.idx, row.term, row.kind, row.data, lastCrc)
  }
  if (write.compact !== null) {
    snapshot = write.compact.snapshot
    // `maintain` deletes the rows later, in slices.
    if (write.compact.firstIndex > firstIndex) {
      baseCrc = crcAt(write.compact.firstIndex - 1)
      firstIndex = write.compact.firstIndex
    }
  }
  const hardState = write.hardState ?? summary.hardState
  return { ...summary, hardState, snapshot, firstIndex, baseCrc, lastIndex, lastCrc }
}
