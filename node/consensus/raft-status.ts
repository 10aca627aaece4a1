/**
 * Converts the Raft core's status into `ConsensusStatus`: ticks become milliseconds, and roles get the names that users
 * see.
 */
import { epochOf, type PeerStatus, type Status } from '../../raft/index.ts'
import { departedOf, type NodeId, type State } from '../../scheduler/index.ts'
import type { ConsensusStatus, Follower, PeerId, Unfit, WriteTimes } from './consensus.ts'

const roleOf = (status: Status, hasQuorum: boolean): ConsensusStatus['role'] => {
  if (status.role === 'leader') return hasQuorum ? 'leader' : 'candidate'
  if (status.role === 'candidate' || status.role === 'preCandidate') return 'candidate'
  const { voters, votersOutgoing, learners } = status.configuration
  if (voters.includes(status.id) || votersOutgoing.includes(status.id)) return 'follower'
  return learners.includes(status.id) ? 'learner' : 'none'
}

/**
 * Ticks since the last contact with the leader (on the leader, with a quorum). Null if that contact does not bound the
 * staleness of the state.
 */
export const contactTicks = (status: Status, isLeading: boolean): number | null => {
  if (status.leader === null) return null
  // A snapshot chunk proves that the leader is alive but carries no commit index, so `ticksSinceLeader` is not used.
  const ticks = status.role === 'leader' ? status.ticksSinceQuorum : status.ticksSinceCommitHeard
  // Until a new leader has applied an entry of its own term, it may lack committed entries.
  const isSure = status.role !== 'leader' || isLeading
  return isSure && Number.isFinite(ticks) ? ticks : null
}

const isMember = ({ configuration }: Status, id: PeerId): boolean => {
  const { voters, votersOutgoing, learners } = configuration
  return voters.includes(id) || votersOutgoing.includes(id) || learners.includes(id)
}

/**
 * Whether the sender left the cluster. The transport admits members only, but a removed one may stay connected for a
 * moment. Unknown senders are accepted, because this replica may lag behind the member list that admitted them.
 */
export const isDeparted = (id: PeerId, state: State, status: Status): boolean =>
  departedOf(state, id as NodeId) !== null && !isMember(status, id)

export const isOnlyVoter = ({ id, configuration }: Status): boolean => {
  const { voters, votersOutgoing } = configuration
  return votersOutgoing.length === 0 && voters.length === 1 && voters[0] === id
}

/**
 * The leader, or null if it was not heard from (on the leader: if no quorum was) for an election timeout. The core may
 * wait longer for overloaded nodes, and a learner's core never forgets its leader. The rest of the node must not rely
 * on such a leader.
 */
export const livingLeader = (status: Status, electionTicksMax: number): PeerId | null =>
  status.ticksSinceLeader <= electionTicksMax && status.ticksSinceQuorum < electionTicksMax
    ? status.leader
    : null

const followerOf = (peer: PeerStatus, tickMs: number): Follower => ({
  id: peer.id,
  role: peer.isVoter ? 'voter' : 'learner',
  match: peer.match,
  next: peer.next,
  progress: peer.state,
  lastContactMs: peer.wasHeard ? peer.ticksSinceHeard * tickMs : null,
  isReluctant: peer.isReluctant,
  contactEveryMs: peer.contactTicks * tickMs,
})

export const statusOf = (
  status: Status,
  facts: {
    readonly appliedIndex: number
    readonly tickMs: number
    readonly electionTicksMin: number
    readonly electionTicksMax: number
    /**
     * Milliseconds since the last contact with the leader (on the leader, with a quorum) whose commit index is applied.
     * Null if there was none.
     */
    readonly contactAgeMs: number | null
    readonly writes: WriteTimes | null
    readonly unfit: Unfit | null
    readonly electionDelayMs: number
  },
): ConsensusStatus => {
  const isLeader = status.role === 'leader'
  const leader = livingLeader(status, facts.electionTicksMax)
  const hasQuorum = leader !== null
  const { configuration } = status
  // Voters that responded this recently cannot vote for another leader yet.
  const isUndisputed =
    isLeader &&
    facts.contactAgeMs !== null &&
    facts.contactAgeMs < (facts.electionTicksMin + status.quietTicks) * facts.tickMs
  let followers: readonly Follower[] | null = null
  return {
    id: status.id,
    role: roleOf(status, hasQuorum),
    leader,
    term: status.term,
    epoch: epochOf(configuration),
    lastIndex: status.lastIndex,
    lastTerm: status.lastTerm,
    commitIndex: status.commitIndex,
    appliedIndex: facts.appliedIndex,
    snapshotIndex: status.snapshot?.index ?? 0,
    voters: configuration.voters,
    learners: configuration.learners,
    isJoint: configuration.votersOutgoing.length > 0,
    hasQuorum,
    ageMs: isUndisputed ? 0 : facts.contactAgeMs,
    get followers() {
      followers ??= status.peers.map(peer => followerOf(peer, facts.tickMs))
      return followers
    },
    writes: facts.writes,
    unfit: facts.unfit,
    electionDelayMs: facts.electionDelayMs,
    fatal: null,
  }
}

/**
 * Caches the status, because every API response includes it and many responses are sent between two steps of the core.
 */
export class StatusCache {
  #status: ConsensusStatus | null = null
  #atMs = 0

  /** Returns a status that is at most a millisecond old, and never older than the last change. */
  at(nowMs: number, take: (nowMs: number) => ConsensusStatus): ConsensusStatus {
    if (this.#status !== null && nowMs - this.#atMs < 1) return this.#status
    this.#atMs = nowMs
    this.#status = take(nowMs)
    return this.#status
  }

  /** Invalidates the cache. Called on every change. */
  forget(): void {
    this.#status = null
  }
}

/** The status while the core does not run: it is still loading, or its disk has failed. */
export const idleStatus = (
  id: PeerId,
  facts: { readonly appliedIndex: number; readonly fatal: string | null },
): ConsensusStatus => ({
  id,
  role: 'none',
  leader: null,
  term: 0,
  epoch: epochOf(undefined),
  lastIndex: facts.appliedIndex,
  lastTerm: 0,
  commitIndex: facts.appliedIndex,
  appliedIndex: facts.appliedIndex,
  snapshotIndex: 0,
  voters: [],
  learners: [],
  isJoint: false,
  hasQuorum: false,
  ageMs: null,
  followers: [],
  writes: null,
  unfit: null,
  electionDelayMs: 0,
  fatal: facts.fatal,
})
