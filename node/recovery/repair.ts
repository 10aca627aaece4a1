/**
 * Repairs a stopped node whose Raft log is corrupt or missing. The leader readmits the node
 * (`api/operations/recovery/readmission.ts` explains why that is safe), and the node restarts from the leader's state.
 * The old files are moved to a subdirectory. The node keeps its key, its name and its running containers.
 */
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { emptyConfiguration, type SnapshotMetadata } from '../../raft/index.ts'
import type { NodeId } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { openSqliteLog } from '../consensus/disk/sqlite-log.ts'
import { openSnapshots } from '../consensus/snapshots.ts'
import { loadStartup } from '../consensus/startup.ts'
import { decodeState } from '../consensus/store.ts'
import { lockDirectory } from '../data-directory/lock.ts'
import { type NodeRecord, readRecord, writeRecord } from '../data-directory/node-record.ts'
import { type ErrorCode, Failure } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { openAddressBook } from '../membership/address-book.ts'
import { checkMember } from '../membership/join.ts'
import { parseToken } from '../membership/token.ts'
import { createPeerApi } from '../peers/peer-api.ts'
import { loadIdentity } from '../transport/identity.ts'
import { createLibp2pTransport } from '../transport/libp2p.ts'
import { type Fetched, fetchState } from './fetch-state.ts'

export type RepairOptions = {
  readonly directory: string
  /** If true, an intact log is replaced too. */
  readonly isForced: boolean
  /** The `HOST:PORT` of a member, and a join token of its cluster. If null, the saved peer addresses are used. */
  readonly seed: { readonly address: string; readonly token: string } | null
  readonly clock: Clock
  readonly log: Log
}

export type Repaired = {
  readonly name: string
  readonly damage: string
  readonly index: number
  readonly keptIn: string
}

const FILES = ['raft.db', 'raft.db-wal', 'raft.db-shm', 'raft.tail', 'snapshots']
const ANY_ADDRESS = '0.0.0.0:0'

/** Throws Failure. Nothing has changed then, unless the disk failed while the files were being replaced. */
export const repairNode = async (options: RepairOptions): Promise<Repaired> => {
  if (readRecord(options.directory) === null) checkKey(options)
  // The lock is held for the whole repair, because a node that started meanwhile would lose its files.
  const lock = await lockDirectory(options.directory)
  try {
    return await repairLocked(options)
  } finally {
    lock.release()
  }
}

const repairLocked = async (options: RepairOptions): Promise<Repaired> => {
  const { directory, isForced, clock, log } = options
  const record = readRecord(directory)
  const found =
    record === null
      ? 'nothing is left but its key'
      : await findDamage(directory, { hadLog: record.hasLog, log })
  if (found === null && !isForced) throw intactFailure(directory)
  const { fetched, self } = await fetchAsMember(options)
  const keptIn = join(
    directory,
    `given-up-${new Date(clock.wallMs()).toISOString().replaceAll(/[:.]/g, '-')}`,
  )
  await moveAside(directory, keptIn)
  await writeState(directory, fetched, log)
  const { name } = record ?? (await createRecord(directory, self, fetched))
  return { name, damage: found ?? 'nothing', index: fetched.header.index, keptIn }
}

/**
 * Throws unless a repair without `node.json` is possible. That requires the node's key, which proves its identity, and
 * an explicit seed.
 */
const checkKey = ({ directory, seed }: RepairOptions): void => {
  const hasKey = existsSync(join(directory, 'identity.key'))
  if (hasKey && seed !== null) return
  throw new Failure('E_NOT_FOUND', {
    message: `there is no node in ${directory}`,
    why: hasKey ? 'it has a key, but nothing names its cluster' : 'it has neither a node.json nor a key',
    try: hasKey ? 'tutti repair --join HOST:PORT --token TOKEN' : 'tutti repair --data DIRECTORY',
  })
}

const createRecord = async (
  directory: string,
  self: string,
  { header, state }: Fetched,
): Promise<NodeRecord> => {
  const row = decodeState(state).nodes.get(self as NodeId)
  const record: NodeRecord = {
    name: row?.name ?? self,
    clusterId: header.clusterId,
    clusterName: header.clusterName,
    founded: null,
    runtime: row?.runtime ?? 'fake',
    hasLog: true,
  }
  await writeRecord(directory, record)
  return record
}

/** Describes the damage, or returns null if the log is intact. Errors other than corruption are thrown. */
const findDamage = async (
  directory: string,
  { hadLog, log }: { readonly hadLog: boolean; readonly log: Log },
): Promise<string | null> => {
  if (hadLog && !existsSync(join(directory, 'raft.db'))) return 'the log is gone'
  const logStore = openSqliteLog({ directory, log })
  const snapshotStore = openSnapshots({ directory: join(directory, 'snapshots'), log })
  try {
    const { saved } = await loadStartup({
      id: '',
      bootstrap: false,
      logStore,
      snapshotStore,
      mustWrite: false,
    })
    return hadLog && saved.snapshot === null && saved.entries.length === 0 ? 'the log is empty' : null
  } catch (thrown) {
    if (thrown instanceof Failure && thrown.code === 'E_DISK_DAMAGED') return thrown.message
    throw thrown
  } finally {
    await logStore.close()
  }
}

const intactFailure = (directory: string): Failure =>
  new Failure('E_CONFLICT', {
    message: `the log in ${directory} is intact`,
    why: 'there is nothing to repair, and a repair replaces it',
    try: 'tutti start; to replace it anyway: tutti repair --force',
  })

/** Fetches the state over a temporary transport with this node's key. Runs neither Raft nor gossip. */
const fetchAsMember = async ({
  directory,
  seed,
  clock,
  log,
}: RepairOptions): Promise<{ readonly fetched: Fetched; readonly self: string }> => {
  const { privateKey, peerId: self } = await loadIdentity(directory)
  const known = (await openAddressBook({ directory, log })).peers()
  const transport = await createLibp2pTransport({ privateKey, listen: ANY_ADDRESS, clock, log })
  try {
    await transport.start()
    const peers = new Map(known)
    if (seed !== null)
      peers.set((await checkMember(transport, seed.address, parseToken(seed.token))).id, [seed.address])
    transport.admit(new Set(peers.keys()))
    for (const [peer, addresses] of peers) transport.setAddresses(peer, addresses)
    const fetched = await fetchFromAny([...peers.keys()], peer =>
      fetchState({ api: createPeerApi(transport, clock), peer, self, requestId: randomUUID() }),
    )
    return { fetched, self }
  } finally {
    await transport.stop()
  }
}

/** After these errors the next member is tried, because only the leader can readmit a node. */
const TRY_NEXT: readonly ErrorCode[] = ['E_NO_LEADER', 'E_UNREACHABLE', 'E_TIMEOUT', 'E_NO_QUORUM']

const fetchFromAny = async (
  peers: readonly string[],
  fetchFrom: (peer: string) => Promise<Fetched>,
): Promise<Fetched> => {
  const errors: string[] = []
  for (const peer of peers) {
    try {
      return await fetchFrom(peer)
    } catch (thrown) {
      if (!(thrown instanceof Failure) || !TRY_NEXT.includes(thrown.code)) throw thrown
      errors.push(`${peer.slice(-6)}: ${thrown.message}`)
    }
  }
  throw new Failure('E_NO_LEADER', {
    message: 'no leader of the cluster could be reached; nothing was changed',
    why: errors.length === 0 ? 'this node has no saved addresses' : errors.join('; '),
    try: 'start the other nodes, or specify one: tutti repair --join HOST:PORT --token TOKEN; after a permanent loss of quorum: tutti recover there first',
  })
}

const moveAside = async (directory: string, keptIn: string): Promise<void> => {
  await mkdir(keptIn, { recursive: true, mode: 0o700 })
  for (const name of FILES)
    if (existsSync(join(directory, name))) await rename(join(directory, name), join(keptIn, name))
}

/**
 * Writes the snapshot and the hard state. The node may already have voted in this term, so a vote for the current
 * leader is recorded to prevent a second one.
 */
const writeState = async (
  directory: string,
  { header, state, standing }: Fetched,
  log: Log,
): Promise<void> => {
  const { leader, term, voters, learners, epoch } = standing
  const snapshot: SnapshotMetadata = {
    index: header.index,
    term: header.term,
    configuration: {
      ...emptyConfiguration,
      voters: [...voters].sort(),
      learners: [...learners].sort(),
      ...(epoch.number === 0 ? {} : { epoch }),
    },
  }
  await openSnapshots({ directory: join(directory, 'snapshots'), log }).save({ meta: snapshot, data: state })
  const store = openSqliteLog({ directory, log })
  try {
    await store.load()
    await store.write({
      hardState: { term, vote: leader, commit: header.index },
      snapshot,
      truncateFrom: null,
      entries: [],
      compact: null,
    })
  } finally {
    await store.close()
  }
}
