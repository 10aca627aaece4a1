/** The backup format, as JSON lines: a header, then the encoded state in base64 chunks. The state contains secrets. */
import { digestSteps, type State, snapshotOf } from '../../../../scheduler/index.ts'
import { runInSlices } from '../../../actor/steps.ts'
import type { Clock } from '../../../async/clock.ts'
import type { ConsensusStatus } from '../../../consensus/consensus.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { encodeSteps } from '../../../encoding/codec.ts'
import type { LocalNode } from '../../deps.ts'
import { requireCluster } from '../../requests/names.ts'

export type BackupHead = {
  readonly type: 'head'
  readonly clusterId: string
  readonly clusterName: string
  /** The index and term of the last log entry that the state includes. */
  readonly index: number
  readonly term: number
  /** The number of forced recoveries from quorum loss. */
  readonly epoch: number
  readonly takenAtMs: number
  /** The name of the node that took the backup. `version` is that node's Tutti version. */
  readonly takenBy: string
  readonly version: string
  /** The state's digest, as `digestOf` computes it. */
  readonly digest: string
  /** The size of the whole encoded state. */
  readonly bytes: number
}
export type BackupLine = BackupHead | { readonly type: 'piece'; readonly base64: string }

/** The Raft configuration for a member that lost its log. The state follows it, as in a backup. */
export type Readmission = {
  readonly type: 'readmission'
  /** The leader of `term`. The member must not vote for another node in that term. */
  readonly leader: string
  readonly term: number
  readonly voters: readonly string[]
  readonly learners: readonly string[]
  readonly epoch: { readonly number: number; readonly mark: string }
}

/** Even with base64's overhead of a third, a chunk is well below the size limits of lines and frames. */
const CHUNK_BYTES = 128 * 1024

/** Snapshots the state immediately, so later changes are not in the backup. */
export const createBackup = (
  state: State,
  { epoch }: Pick<ConsensusStatus, 'epoch'>,
  node: Pick<LocalNode, 'name' | 'version'>,
  clock: Clock,
): AsyncIterable<BackupLine> => {
  const { index, term } = state
  const cluster = requireCluster(state)
  const head = {
    type: 'head' as const,
    clusterId: cluster.id,
    clusterName: cluster.name,
    index,
    term,
    epoch: epoch.number,
    takenAtMs: clock.wallMs(),
    takenBy: node.name,
    version: node.version,
  }
  return encodeLines(head, snapshotOf(state), clock)
}

/**
 * Streams the configuration and state for a member that lost its log. Throws E_NO_LEADER if this node is no longer the
 * leader.
 */
export const createReadmission = (
  state: State,
  status: ConsensusStatus,
  node: LocalNode,
  clock: Clock,
): AsyncIterable<BackupLine | Readmission> => {
  const { role, term, voters, learners, epoch } = status
  if (role !== 'leader' || status.isJoint)
    throw new Failure('E_NO_LEADER', { message: 'the leader has just changed', try: 'repeat the command' })
  const readmission: Readmission = { type: 'readmission', leader: node.id, term, voters, learners, epoch }
  return (async function* () {
    yield readmission
    yield* createBackup(state, status, node, clock)
  })()
}

async function* encodeLines(
  head: Omit<BackupHead, 'digest' | 'bytes'>,
  snapshot: ReturnType<typeof snapshotOf>,
  clock: Clock,
): AsyncGenerator<BackupLine> {
  const digest = await runInSlices(digestSteps(snapshot), clock)
  const { buffer, byteOffset, byteLength } = await runInSlices(encodeSteps(snapshot), clock)
  const bytes = Buffer.from(buffer, byteOffset, byteLength)
  yield { ...head, digest, bytes: byteLength }
  for (let offset = 0; offset < bytes.byteLength; offset += CHUNK_BYTES)
    yield { type: 'piece', base64: bytes.toString('base64', offset, offset + CHUNK_BYTES) }
}
