/** A backup as JSON lines: a head, then the encoded state in pieces. The state holds secrets. */
import { digestSteps, type State, snapshotOf } from '../../../../scheduler/index.ts'
import { runInSlices } from '../../../actor/steps.ts'
import type { Clock } from '../../../async/clock.ts'
import type { ConsensusStatus } from '../../../consensus/consensus.ts'
import { conflict, Failure } from '../../../diagnostics/errors.ts'
import { encodeSteps } from '../../../encoding/codec.ts'
import type { LocalNode } from '../../deps.ts'

export type BackupHead = {
  readonly type: 'head'
  readonly clusterId: string
  readonly clusterName: string
  /** Of the last log entry in the state. */
  readonly index: number
  readonly term: number
  /** The number of recoveries from a lost quorum. */
  readonly epoch: number
  readonly takenAtMs: number
  /** The name of the node. `version` is that of its program. */
  readonly takenBy: string
  readonly version: string
  /** `digestOf` of the state. */
  readonly digest: string
  /** Of the whole state. */
  readonly bytes: number
}
export type BackupLine = BackupHead | { readonly type: 'piece'; readonly base64: string }

/** The configuration for a member that lost its log. The state follows, as in a backup. */
export type Readmission = {
  readonly type: 'readmission'
  /** Of `term`. The member must not vote for another node in that term. */
  readonly leader: string
  readonly term: number
  readonly voters: readonly string[]
  readonly learners: readonly string[]
  readonly epoch: { readonly number: number; readonly mark: string }
}

/** Base64 adds a third. The result is well below the limits of lines and frames. */
const PIECE_BYTES = 128 * 1024

/** Later changes are not in the backup. */
export const createBackup = (
  state: State,
  { epoch }: Pick<ConsensusStatus, 'epoch'>,
  node: LocalNode,
  clock: Clock,
): AsyncIterable<BackupLine> => {
  const { cluster, index, term } = state
  if (cluster === null)
    throw conflict({ message: 'this node belongs to no cluster yet', try: 'tutti status' })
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
  return linesOf(head, snapshotOf(state), clock)
}

/** What a member needs that lost its log. Throws E_NO_LEADER when this node no longer leads. */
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

async function* linesOf(
  head: Omit<BackupHead, 'digest' | 'bytes'>,
  snapshot: ReturnType<typeof snapshotOf>,
  clock: Clock,
): AsyncGenerator<BackupLine> {
  const digest = await runInSlices(digestSteps(snapshot), clock)
  const { buffer, byteOffset, byteLength } = await runInSlices(encodeSteps(snapshot), clock)
  const bytes = Buffer.from(buffer, byteOffset, byteLength)
  yield { ...head, digest, bytes: byteLength }
  for (let offset = 0; offset < bytes.byteLength; offset += PIECE_BYTES)
    yield { type: 'piece', base64: bytes.toString('base64', offset, offset + PIECE_BYTES) }
}
