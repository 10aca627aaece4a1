/**
 * Restores a backup into a new data directory. Its node becomes the only voter of the same cluster, in a new epoch (a
 * counter that fences off the old Raft configuration). Old nodes that know this node rejoin automatically. The others
 * need `tutti repair`.
 */
import { createHash, randomBytes, randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type Entry, emptyConfiguration, recoveredState } from '../../raft/index.ts'
import { type Command, departedOf, type NodeId, type State } from '../../scheduler/index.ts'
import { openSqliteLog } from '../consensus/disk/sqlite-log.ts'
import { encodeRequest } from '../consensus/request.ts'
import { openSnapshots } from '../consensus/snapshots.ts'
import { lockDirectory } from '../data-directory/lock.ts'
import { createDataDirectory, type NodeRecord, writeRecord } from '../data-directory/node-record.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { loadIdentity } from '../transport/identity.ts'
import type { Backup } from './backup-file.ts'

export type Restoration = {
  readonly directory: string
  readonly backup: Backup & { readonly restored: State }
  /**
   * The name for a node that the backup does not list. If null, `nameOfMachine` is used, with a suffix if it is taken.
   */
  readonly name: string | null
  readonly nameOfMachine: string
  readonly nowMs: number
  readonly log: Log
}

export type Restored = {
  readonly nodeId: string
  readonly name: string
  /** True if the directory holds the key of a node that the backup lists. */
  readonly isKnown: boolean
  /**
   * False if the node cannot decrypt secrets until another old node, or the recovery key, provides the encryption keys.
   */
  readonly readsSecrets: boolean
}

const ADMISSION_MS = 366 * 24 * 3_600_000
const NAME = /^[a-z][a-z0-9-]{0,62}$/

/**
 * Throws E_CONFLICT for a directory that is in use, E_NAME_TAKEN or E_NODE_LEFT. In that case at most an identity key
 * was created.
 */
export const restoreInto = async (restoration: Restoration): Promise<Restored> => {
  checkUnused(restoration.directory)
  createDataDirectory(restoration.directory)
  const lock = await lockDirectory(restoration.directory)
  try {
    return await restoreLocked(restoration)
  } finally {
    lock.release()
  }
}

const restoreLocked = async (restoration: Restoration): Promise<Restored> => {
  const { directory, backup, nowMs, log } = restoration
  // Checks again under the lock, because a node may have started in the directory meanwhile.
  checkUnused(directory)
  const { peerId } = await loadIdentity(directory)
  const { restored: state, header } = backup
  if (departedOf(state, peerId as NodeId) !== null) throw leftFailure(directory)
  const known = state.nodes.get(peerId as NodeId)
  const name = known?.name ?? freeName(restoration)
  const admission = known === undefined ? createAdmission() : null

  const record: NodeRecord = {
    name,
    clusterId: header.clusterId,
    clusterName: header.clusterName,
    founded: null,
    admission,
    // With `fake`, the next start auto-detects the runtime.
    runtime: known?.runtime ?? 'fake',
    hasLog: true,
  }
  await writeRestoredLog({ directory, nodeId: peerId, backup, admission, nowMs, log })
  // The record is written last, because a directory without it does not count as a node.
  await writeRecord(directory, record)
  const readsSecrets = state.cluster?.secretKey === undefined || known?.sealedKeys !== undefined
  return { nodeId: peerId, name, isKnown: known !== undefined, readsSecrets }
}

/** Writes the snapshot and the Raft log for the only voter of the restored cluster. */
export const writeRestoredLog = async (options: {
  readonly directory: string
  readonly nodeId: string
  readonly backup: Backup
  /** The join token for a new node. Null if the backup already lists the node. */
  readonly admission: Admission | null
  readonly nowMs: number
  readonly log: Log
}): Promise<void> => {
  const { directory, nodeId, backup, admission, nowMs, log } = options
  const { index, term, epoch } = backup.header
  const configuration = {
    ...emptyConfiguration,
    voters: [nodeId],
    epoch: { number: epoch + 1, mark: randomBytes(16).toString('hex') },
  }
  const snapshot = { index, term, configuration }
  await openSnapshots({ directory: join(directory, 'snapshots'), log }).save({
    meta: snapshot,
    data: backup.state,
  })
  const store = openSqliteLog({ directory, log })
  try {
    await store.load()
    const { hardState } = recoveredState(snapshot, term)
    const entries = admission === null ? [] : [tokenEntry(admission, { ...hardState, nowMs })]
    const commit = hardState.commit + entries.length
    await store.write({
      hardState: { ...hardState, commit },
      snapshot,
      truncateFrom: null,
      entries,
      compact: null,
    })
  } finally {
    await store.close()
  }
}

export const checkUnused = (directory: string): void => {
  const taken = ['node.json', 'raft.db'].find(file => existsSync(join(directory, file)))
  if (taken === undefined) return
  throw new Failure('E_CONFLICT', {
    message: `${directory} already contains a node`,
    why: `it contains ${taken}, and a restore needs an unused directory, which may contain an identity.key`,
    try: 'tutti restore FILE --data DIRECTORY, or move that directory away',
  })
}

export const checkNodeName = (name: string): void => {
  if (!NAME.test(name)) throw new Failure('E_INVALID', `${name} is not a node name`)
}

const freeName = ({ backup, name, nameOfMachine }: Restoration): string => {
  const taken = new Set(
    [...backup.restored.nodes.values()].filter(node => node.state !== 'left').map(node => node.name),
  )
  const requested = name ?? nameOfMachine
  checkNodeName(requested)
  if (!taken.has(requested)) return requested
  if (name === null) return `${requested.slice(0, 56)}-${randomBytes(2).toString('hex')}`
  throw new Failure('E_NAME_TAKEN', {
    message: `the backup already has a node ${name}`,
    why: 'its key is not in this directory, so this would be another node',
    try: 'another --name, or put the identity.key of that node into the directory first',
  })
}

const leftFailure = (directory: string): Failure =>
  new Failure('E_NODE_LEFT', {
    message: `the identity in ${directory} has left that cluster`,
    why: 'a node that has left is never admitted again',
    try: 'tutti restore FILE --data DIRECTORY with an empty directory',
  })

type Admission = NonNullable<NodeRecord['admission']>

/** Creates a join token for this node alone. Its secret is random and discarded, so no other node can use it. */
export const createAdmission = (): Admission => ({
  tokenId: `restore-${randomUUID().slice(0, 8)}`,
  secretHash: createHash('sha256').update(randomBytes(32)).digest('hex'),
})

export const tokenCommand = ({ tokenId: id, secretHash }: Admission, atMs: number): Command => ({
  type: 'token/Create',
  atMs,
  token: {
    id,
    kind: 'join',
    secretHash,
    role: 'viewer',
    labels: {},
    uses: 1,
    expiresAtMs: atMs + ADMISSION_MS,
  },
})

/** Builds the first Raft entry after the backup, which creates the join token. */
const tokenEntry = (
  admission: Admission,
  { commit, term, nowMs }: { readonly commit: number; readonly term: number; readonly nowMs: number },
): Entry => ({
  type: 'normal',
  index: commit + 1,
  term,
  data: encodeRequest({ requestId: admission.tokenId, command: tokenCommand(admission, nowMs) }),
})
