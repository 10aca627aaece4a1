/** This node's Raft status, in the form that clients and other nodes read. */
import type { ConsensusStatus, Follower, Unfit } from '../../consensus/consensus.ts'
import { diskMsOf } from '../../membership/metadata/disk-latency.ts'
import { nameOfNode } from '../requests/names.ts'
import type { ViewInput } from './view-input.ts'

export type RaftView = {
  readonly node: string
  readonly role: string
  readonly leader: string | null
  readonly term: number
  /** The number of forced recoveries from quorum loss. */
  readonly epoch: number
  readonly lastIndex: number
  readonly lastTerm: number
  readonly commitIndex: number
  readonly appliedIndex: number
  readonly snapshotIndex: number
  readonly voters: readonly string[]
  readonly learners: readonly string[]
  readonly isJoint: boolean
  readonly hasQuorum: boolean
  readonly ageMs: number | null
  /**
   * The latency of writes to this node's log: the last, the typical (`usual`), and the worst of the last minute. Null
   * if there were no writes.
   */
  readonly lastWriteMs: number | null
  readonly usualWriteMs: number | null
  readonly worstWriteMs: number | null
  /** Why this node is unfit to be the leader, or null if it is fit. */
  readonly unfit: Unfit | null
  /** The disk error that has stopped Raft on this node. */
  readonly fatal: string | null
  /** `diskMs` is the follower's approximate write latency, from gossip, or null if unknown. */
  readonly followers: readonly (Follower & { readonly name: string; readonly diskMs: number | null })[]
}

export const raftView = ({ state, status, self, members }: ViewInput): RaftView => ({
  node: self.name,
  role: status.role,
  leader: status.leader === null ? null : nameOfNode(state, status.leader),
  term: status.term,
  epoch: status.epoch.number,
  lastIndex: status.lastIndex,
  lastTerm: status.lastTerm,
  commitIndex: status.commitIndex,
  appliedIndex: status.appliedIndex,
  snapshotIndex: status.snapshotIndex,
  voters: status.voters.map(id => nameOfNode(state, id)),
  learners: status.learners.map(id => nameOfNode(state, id)),
  isJoint: status.isJoint,
  hasQuorum: status.hasQuorum,
  ageMs: roundOrNull(status.ageMs),
  ...writesOf(status),
  unfit: status.unfit,
  fatal: status.fatal,
  followers: status.followers.map(follower => ({
    ...follower,
    name: nameOfNode(state, follower.id),
    diskMs: diskMsOf(members.get(follower.id)),
  })),
})

export const writesOf = ({ writes }: ConsensusStatus) => ({
  lastWriteMs: writes?.lastMs ?? null,
  usualWriteMs: writes?.usualMs ?? null,
  worstWriteMs: writes?.worstMs ?? null,
})

export const roundOrNull = (value: number | null): number | null =>
  value === null ? null : Math.round(value)
