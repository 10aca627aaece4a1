/** The file `node.json` of a data directory: the node's name and its cluster. */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Cluster, RuntimeKind } from '../../scheduler/index.ts'
import { classifyError, failureOfDiskError } from '../consensus/disk-failure.ts'
import { Failure, messageOf } from '../diagnostics/errors.ts'
import { checksummedJson, parseChecksummedJson, writeDurably } from '../files/atomic-write.ts'
import { DAMAGE_WHY } from '../files/disk-damage.ts'

export type NodeRecord = {
  readonly name: string
  readonly clusterId: string
  readonly clusterName: string
  /** On the first node: the cluster that it creates, until the log has it. */
  readonly founded: Cluster | null
  /** Of a node that was restored from a backup without a row for it: lets it join, until the log has it. */
  readonly admission?: { readonly tokenId: string; readonly secretHash: string } | null
  /** Runs its pods. Another runtime would not find those that still run. */
  readonly runtime: RuntimeKind
  /** `HOST:PORT` of its previous run, for its peers. */
  readonly peerAddress?: string
  /** True once this disk has held the cluster's log. A missing log is damage from then on. */
  readonly hasLog: boolean
}

export type RuntimeChoice = 'auto' | 'docker' | 'process'

const FILE = 'node.json'
/** Format 1 had no checksum, and is still read. */
const FORMAT = 2
/** Removed after the node has left. Its key is never accepted again, so none of them is useful. */
const MEMBER_FILES = [
  FILE,
  'identity.key',
  'addresses.json',
  'raft.db',
  'raft.db-wal',
  'raft.db-shm',
  'raft.tail',
  'snapshots',
]

export const makeDataDirectory = (directory: string): void => {
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 })
  } catch (thrown) {
    throw new Failure('E_DISK_FAILED', {
      message: `the data directory ${directory} cannot be created`,
      why: messageOf(thrown),
      try: 'tutti start --data DIRECTORY with a directory that you may write',
    })
  }
}

/** Null in an unused directory. */
export const readRecord = (directory: string): NodeRecord | null => {
  const path = join(directory, FILE)
  let text: string
  try {
    text = readFileSync(path, 'utf8')
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw new Failure('E_DISK_FAILED', { message: `${path} cannot be read`, why: messageOf(thrown) })
  }
  const { format, ...record } = parseChecksummedJson(text) ?? {}
  const isKnown = typeof format === 'number' && format >= 1 && format <= FORMAT
  if (isKnown && typeof record.clusterId === 'string' && typeof record.name === 'string')
    return record as NodeRecord
  throw new Failure('E_DISK_DAMAGED', {
    message: `${path} is damaged or of another version`,
    why: 'it names the cluster of this node',
    try: `restore it from a backup, or move ${directory} away and join again: tutti start --join HOST:PORT`,
  })
}

/** Throws E_DISK_DAMAGED when the record and the log beside it do not belong together. */
export const checkRecord = (
  directory: string,
  record: NodeRecord | null,
  { hasLog }: { readonly hasLog: boolean },
): void => {
  const hint = `move ${directory} away and join again: tutti start --join HOST:PORT`
  if (record === null && hasLog)
    throw new Failure('E_DISK_DAMAGED', {
      message: `${directory} holds the log of a member, but not the file ${FILE} that names its cluster`,
      why: 'a new cluster must not use the log of another one',
      try: `restore ${FILE} from a backup, or ${hint}`,
    })
  if (record?.hasLog === true && !hasLog)
    throw new Failure('E_DISK_DAMAGED', {
      message: `${directory} no longer holds the log of its cluster`,
      why: DAMAGE_WHY,
      try: `tutti repair --data ${directory}, which fetches the state again from the other nodes`,
    })
}

/**
 * The runtime to start with: the user's choice, else the one of the previous run. A new detection would fail on a machine whose
 * engine does not answer at the moment, and the pods that still run in it would be lost. A named engine socket is a choice of that engine.
 */
export const wantedRuntime = (
  {
    runtime: choice,
    dockerSocket,
  }: { readonly runtime: RuntimeChoice; readonly dockerSocket: string | null },
  record: NodeRecord | null,
): RuntimeChoice => {
  if (choice !== 'auto' || record === null) return choice
  if (dockerSocket !== null) return 'docker'
  return record.runtime === 'docker' || record.runtime === 'process' ? record.runtime : 'auto'
}

/** Durable when it resolves. */
export const writeRecord = (directory: string, record: NodeRecord): Promise<void> =>
  writeDurably(directory, FILE, textOf(record))

/** Without an admission the field is left out. */
const textOf = ({ admission, ...record }: NodeRecord): string =>
  checksummedJson({ format: FORMAT, ...record, ...(admission ? { admission } : {}) })

/**
 * Returns a function that changes the stored record. Writes happen one after the other, and only if something has changed. It
 * throws E_DISK_FULL or E_DISK_FAILED.
 */
export const keepRecord = (directory: string, stored: NodeRecord) => {
  let record = stored
  let written = textOf(stored)
  let writing: Promise<void> = Promise.resolve()
  return (change: Partial<NodeRecord>): Promise<void> => {
    record = { ...record, ...change }
    const next = record
    const write = writing.then(async () => {
      if (textOf(next) === written) return
      await writeRecord(directory, next).catch(thrown => {
        throw failureOfDiskError(classifyError(join(directory, FILE), thrown))
      })
      written = textOf(next)
    })
    writing = write.catch(() => undefined)
    return write
  }
}

export const forgetMembership = (directory: string): void => {
  for (const name of MEMBER_FILES) rmSync(join(directory, name), { recursive: true, force: true })
}
