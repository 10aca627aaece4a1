/** Reads and writes `node.json` in the data directory, which records the node's name and its cluster. */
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
  /**
   * The cluster that this node bootstraps. Set only on the first node, until the cluster is committed to the Raft log.
   */
  readonly founded: Cluster | null
  /**
   * A one-time join token, for a node that was restored from a backup that does not list it. Cleared once the node has
   * registered.
   */
  readonly admission?: { readonly tokenId: string; readonly secretHash: string } | null
  /** The runtime of the node's pods. A different runtime would not find the containers that are still running. */
  readonly runtime: RuntimeKind
  /** The `HOST:PORT` at which peers reached the node during its previous run. */
  readonly peerAddress?: string
  /** True once this disk has held the Raft log. From then on, a missing log means data loss. */
  readonly hasLog: boolean
}

export type RuntimeChoice = 'auto' | 'docker' | 'process'

const FILE = 'node.json'
/** Format 1 had no checksum, and is still read. */
const FORMAT = 2
/**
 * The files that are deleted after the node has left. Its key is never accepted again, so none of them can be reused.
 */
const MEMBER_FILES = [
  FILE,
  'identity.key',
  'addresses.json',
  'usage-history',
  'raft.db',
  'raft.db-wal',
  'raft.db-shm',
  'raft.tail',
  'snapshots',
]

export const createDataDirectory = (directory: string): void => {
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 })
  } catch (thrown) {
    throw new Failure('E_DISK_FAILED', {
      message: `the data directory ${directory} cannot be created`,
      why: messageOf(thrown),
      try: 'tutti start --data DIRECTORY with a writable directory',
    })
  }
}

/** Returns null if the directory has no record. */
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
    why: 'it identifies the cluster of this node',
    try: `restore it from a backup, or move ${directory} away and join again: tutti start --join HOST:PORT`,
  })
}

/** Throws E_DISK_DAMAGED if there is a Raft log without a record, or the record expects a log that is missing. */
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
 * Returns the runtime to start with: the user's choice, or else the previous run's. Auto-detection would miss a
 * container engine that is temporarily down, and the pods still running in it would be lost. An explicit engine socket
 * selects that engine.
 */
export const selectRuntime = (
  { runtime: choice, dockerSocket }: { runtime: RuntimeChoice; dockerSocket: string | null },
  record: NodeRecord | null,
): RuntimeChoice => {
  if (choice !== 'auto' || record === null) return choice
  if (dockerSocket !== null) return 'docker'
  return record.runtime === 'docker' || record.runtime === 'process' ? record.runtime : 'auto'
}

/** The record is durable when the promise resolves. */
export const writeRecord = (directory: string, record: NodeRecord): Promise<void> =>
  writeDurably(directory, FILE, serialize(record))

/** Omits `admission` if it is null. */
const serialize = ({ admission, ...record }: NodeRecord): string =>
  checksummedJson({ format: FORMAT, ...record, ...(admission ? { admission } : {}) })

/**
 * Returns a function that updates the stored record. Writes are serialized, and skipped if nothing has changed. The
 * function throws E_DISK_FULL or E_DISK_FAILED.
 */
export const keepRecord = (directory: string, stored: NodeRecord) => {
  let record = stored
  let written = serialize(stored)
  let writing: Promise<void> = Promise.resolve()
  return (change: Partial<NodeRecord>): Promise<void> => {
    record = { ...record, ...change }
    const next = record
    const write = writing.then(async () => {
      if (serialize(next) === written) return
      await writeRecord(directory, next).catch(thrown => {
        throw failureOfDiskError(classifyError(join(directory, FILE), thrown))
      })
      written = serialize(next)
    })
    writing = write.catch(() => undefined)
    return write
  }
}

export const forgetMembership = (directory: string): void => {
  for (const name of MEMBER_FILES) rmSync(join(directory, name), { recursive: true, force: true })
}
