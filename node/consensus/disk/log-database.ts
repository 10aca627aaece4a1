/**
 * The log on disk: the SQLite file `raft.db`, and `raft.tail` with the number of the last write. All calls are
 * synchronous and run in the worker.
 *
 * The CRC of each entry continues the one before it. A summary row holds the hard state, the snapshot, the first and
 * last index and the last CRC. It changes in the same transaction as the entries. Each transaction has a number. If
 * `raft.tail` has a higher number than the database, acknowledged writes were lost. The write-ahead log is checked
 * before SQLite opens it (wal-check.ts). So only one kind of damage is repaired: an interrupted transaction at the very
 * end, which `raft.tail` does not know. All other damage stops the node.
 *
 * While SQLite has `raft.db` open, nothing else in this process may open it, not even to read. Closing any descriptor
 * of a file releases all locks of the process on it (sqlite.org/howtocorrupt.html, 2.2). The next process would then
 * delete the write-ahead log.
 */
import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import type { Configuration, Entry, HardState, SavedState, SnapshotMetadata } from '../../../raft/index.ts'
import { decode, encode } from '../../encoding/codec.ts'
import { type DiskError, damaged } from '../disk-failure.ts'
import type { LogWrite } from '../storage.ts'
import { type LastWriteFile, openLastWriteFile } from './last-write-file.ts'
import { inspectWal } from './wal-check.ts'

/** Damage that SQLite itself does not detect. */
export class DiskDamage extends Error {
  readonly error: DiskError
  constructor(path: string, what: string) {
    super(what)
    this.error = damaged(path, what)
  }
}

/** `notes`: what was found and repaired, for the log. */
export type LoadedLog = { readonly saved: SavedState | null; readonly notes: readonly string[] }

export type LogDatabase = {
  readonly path: string
  load(): LoadedLog
  /** Carries out all writes with one transaction and one fsync. */
  write(writes: readonly LogWrite[]): void
  /** One small step of maintenance. Returns true if there is more to do. */
  maintain(): boolean
  /** Copies the files durably into an existing directory. */
  copyTo(directory: string): void
  close(): void
}

const FORMAT = 1
const PAGE_BYTES = 4096
/** SQLite's number for this mode of `auto_vacuum`. */
const INCREMENTAL = 2
/** Beyond this size, the write-ahead log is checkpointed even under load. */
const WAL_BYTES_MAX = 16 * 1024 * 1024
/** Rows per delete and pages per vacuum step. Each takes a few milliseconds, so that writes never wait long. */
const SLICE_ROWS = 2_000
const SLICE_PAGES = 512

/** The summary row. */
type Summary = {
  readonly format: number
  readonly sequence: number
  readonly hardState: HardState
  readonly snapshot: SnapshotMetadata | null
  readonly firstIndex: number
  /** CRC of the entry before the first one, where the chain starts. */
  readonly baseCrc: number
  readonly lastIndex: number
  readonly lastCrc: number
}

const EMPTY: Summary = {
  format: FORMAT,
  sequence: 0,
  hardState: { term: 0, vote: null, commit: 0 },
  snapshot: null,
  firstIndex: 1,
  baseCrc: 0,
  lastIndex: 0,
  lastCrc: 0,
}

const KINDS = ['normal', 'configuration', 'noop'] as const

type Row = { readonly idx: number; readonly term: number; readonly kind: number; readonly data: Uint8Array }

const NO_BYTES = new Uint8Array(0)

const rowOf = (entry: Entry): Row => ({
  idx: entry.index,
  term: entry.term,
  kind: KINDS.indexOf(entry.type),
  data:
    entry.type === 'normal'
      ? entry.data
      : entry.type === 'configuration'
        ? encode(entry.configuration)
        : NO_BYTES,
})

const entryOf = ({ idx: index, term, kind, data }: Row): Entry => {
  const type = KINDS[kind]
  if (type === 'normal') return { type, index, term, data }
  // The CRC is correct, so these bytes were written by `rowOf`.
  if (type === 'configuration') return { type, index, term, configuration: decode(data) as Configuration }
  return { type: 'noop', index, term }
}

const chainedCrc = (row: Row, previous: number): number => {
  const head = Buffer.alloc(17)
  head.writeDoubleBE(row.idx, 0)
  head.writeDoubleBE(row.term, 8)
  head.writeUInt8(row.kind, 16)
  return crc32(row.data, crc32(head, previous))
}

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS entries (
    idx INTEGER PRIMARY KEY, term INTEGER NOT NULL, kind INTEGER NOT NULL, data BLOB NOT NULL, crc INTEGER NOT NULL
  ) STRICT;
  CREATE TABLE IF NOT EXISTS summary (id INTEGER PRIMARY KEY CHECK (id = 1), body TEXT NOT NULL, crc INTEGER NOT NULL) STRICT;
`

/** Creates the file with the right mode. SQLite gives its other files the same mode. An existing file is not opened. */
const createPrivately = (path: string): void => {
  if (!existsSync(path)) closeSync(openSync(path, 'wx', 0o600))
}

const openFile = (path: string): DatabaseSync => {
  createPrivately(path)
  const file = new DatabaseSync(path)
  // The exclusive mode must come first. Then SQLite needs no shared-memory file, which it could not create on a full
  // disk.
  file.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA page_size = 4096')
  // Setting it is a write, even to the value that it has. A full disk must not keep the log from being read.
  if (file.prepare('PRAGMA auto_vacuum').get()?.auto_vacuum !== INCREMENTAL)
    file.exec(`PRAGMA auto_vacuum = ${INCREMENTAL}`)
  file.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA wal_autocheckpoint = 0')
  file.exec('PRAGMA journal_size_limit = 8388608; PRAGMA cell_size_check = ON')
  file.exec(SCHEMA)
  return file
}

const statementsOf = (file: DatabaseSync) => ({
  summary: file.prepare('SELECT body, crc FROM summary'),
  putSummary: file.prepare('INSERT OR REPLACE INTO summary (id, body, crc) VALUES (1, ?, ?)'),
  rows: file.prepare('SELECT idx, term, kind, data, crc FROM entries WHERE idx >= ? ORDER BY idx'),
  crcAt: file.prepare('SELECT crc FROM entries WHERE idx = ?'),
  oldest: file.prepare('SELECT min(idx) AS idx FROM entries'),
  append: file.prepare('INSERT INTO entries (idx, term, kind, data, crc) VALUES (?, ?, ?, ?, ?)'),
  dropFrom: file.prepare('DELETE FROM entries WHERE idx >= ?'),
  dropBelow: file.prepare('DELETE FROM entries WHERE idx < ?'),
})

type Opened = {
  readonly file: DatabaseSync
  readonly run: ReturnType<typeof statementsOf>
  readonly lastWrite: LastWriteFile
}

export const openLogDatabase = (options: {
  readonly directory: string
  readonly bytesMax: number | null
}): LogDatabase => {
  const path = join(options.directory, 'raft.db')
  let opened: Opened | null = null
  let summary = EMPTY

  /** What SQLite will cut from the write-ahead log, for the log. */
  let notes: readonly string[] = []

  const open = (): Opened => {
    if (opened !== null) return opened
    mkdirSync(options.directory, { recursive: true, mode: 0o700 })
    notes = checkWal(path)
    const file = openFile(path)
    if (options.bytesMax !== null)
      file.exec(`PRAGMA max_page_count = ${Math.max(8, Math.floor(options.bytesMax / PAGE_BYTES))}`)
    opened = {
      file,
      run: statementsOf(file),
      lastWrite: openLastWriteFile(join(options.directory, 'raft.tail')),
    }
    syncPath(options.directory)
    return opened
  }

  const damage = (what: string): DiskDamage => new DiskDamage(path, what)

  const load = (): LoadedLog => {
    const { file, run, lastWrite } = open()
    const check = file.prepare('PRAGMA quick_check(1)').get()?.quick_check
    if (check !== 'ok') throw damage(`the page check failed: ${check}`)
    summary = readSummary(run, damage)
    const lastWritten = lastWrite.read()
    if (lastWritten !== null && lastWritten > summary.sequence)
      throw damage(`write ${lastWritten} was acknowledged, but the last one there is ${summary.sequence}`)
    const found = lastWritten === null ? [...notes, LAST_WRITE_UNREADABLE] : notes
    notes = []
    if (summary.sequence === 0) return { saved: null, notes: found }
    const { hardState, snapshot } = summary
    return { saved: { hardState, snapshot, entries: readEntries(run, summary, damage) }, notes: found }
  }

  const write = (writes: readonly LogWrite[]): void => {
    const { file, run, lastWrite } = open()
    // Before the transaction: if the checkpoint fails, nothing has been written.
    if (walBytes(path) > WAL_BYTES_MAX) file.exec('PRAGMA wal_checkpoint(TRUNCATE)')
    const before = summary
    file.exec('BEGIN IMMEDIATE')
    try {
      for (const one of writes) summary = carryOut(run, summary, one)
      summary = { ...summary, sequence: before.sequence + 1 }
      const body = JSON.stringify(summary)
      run.putSummary.run(body, crc32(body))
      file.exec('COMMIT')
    } catch (thrown) {
      summary = before
      // SQLite rolls back by itself after some errors.
      if (file.isTransaction) file.exec('ROLLBACK')
      throw thrown
    }
    lastWrite.write(summary.sequence)
  }

  const maintain = (): boolean => {
    if (opened === null) return false
    const { file, run, lastWrite } = opened
    const oldest = run.oldest.get()?.idx
    if (typeof oldest === 'number' && oldest < summary.firstIndex) {
      run.dropBelow.run(Math.min(oldest + SLICE_ROWS, summary.firstIndex))
      return true
    }
    const free = file.prepare('PRAGMA freelist_count').get()?.freelist_count
    if (typeof free === 'number' && free > SLICE_PAGES) {
      file.exec(`PRAGMA incremental_vacuum(${SLICE_PAGES})`)
      return true
    }
    if (walBytes(path) > 0) file.exec('PRAGMA wal_checkpoint(TRUNCATE)')
    lastWrite.sync()
    return false
  }

  const copyTo = (directory: string): void => {
    const { file, lastWrite } = open()
    const copy = join(directory, 'raft.db')
    const unfinished = `${copy}.new`
    rmSync(unfinished, { force: true })
    createPrivately(unfinished)
    file.prepare('VACUUM INTO ?').run(unfinished)
    syncPath(unfinished)
    renameSync(unfinished, copy)
    lastWrite.copyTo(join(directory, 'raft.tail'))
    syncPath(directory)
  }

  const close = (): void => {
    if (opened === null) return
    opened.file.close()
    opened.lastWrite.close()
    opened = null
  }

  return { path, load, write, maintain, copyTo, close }
}

const LAST_WRITE_UNREADABLE = 'raft.tail is unreadable; the next write replaces it'

/** Checks the files before SQLite opens them, because opening removes the evidence. */
const checkWal = (path: string): readonly string[] => {
  const wal = `${path}-wal`
  if (walBytes(path) === 0) return []
  if (statSync(path, { throwIfNoEntry: false })?.size === 0)
    throw new DiskDamage(path, 'it is empty, but its write-ahead log is not')
  const end = inspectWal(readFileSync(wal), PAGE_BYTES)
  switch (end.type) {
    case 'clean':
      return []
    case 'torn':
      return [`raft.db-wal ended with an interrupted write at byte ${end.atByte}, which was cut off`]
    case 'damaged': {
      const place = end.frame === 0 ? 'its header' : `frame ${end.frame} of ${end.frames}`
      throw new DiskDamage(wal, `${place} is damaged, and later writes follow it`)
    }
  }
}

const readSummary = (run: Opened['run'], damage: (what: string) => DiskDamage): Summary => {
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

const readEntries = (
  run: Opened['run'],
  summary: Summary,
  damage: (what: string) => DiskDamage,
): readonly Entry[] => {
  const entries: Entry[] = []
  let crc = summary.baseCrc
  for (const found of run.rows.iterate(summary.firstIndex)) {
    const row = found as Row & { readonly crc: number }
    const expected = summary.firstIndex + entries.length
    if (row.idx !== expected) throw damage(`entry ${expected} is missing`)
    crc = chainedCrc(row, crc)
    if (crc !== row.crc) throw damage(`entry ${row.idx} has a wrong checksum`)
    entries.push(entryOf(row))
  }
  if (summary.firstIndex + entries.length - 1 !== summary.lastIndex || crc !== summary.lastCrc)
    throw damage(`the log does not end with entry ${summary.lastIndex}`)
  return entries
}

const carryOut = (run: Opened['run'], summary: Summary, write: LogWrite): Summary => {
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

const walBytes = (path: string): number => statSync(`${path}-wal`, { throwIfNoEntry: false })?.size ?? 0

/** Syncs a file, or a directory after files were created in it. */
const syncPath = (path: string): void => {
  const handle = openSync(path, 'r')
  try {
    fsyncSync(handle)
  } finally {
    closeSync(handle)
  }
}
