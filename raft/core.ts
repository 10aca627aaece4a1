// The state of one Raft node, and the operations that every role needs: send a message, report a fact (an event),
// advance the commit index.
import assert from 'node:assert'
import type { DropReason, Fact, Role } from './facts.ts'
import { entryBytes, Log } from './log.ts'
import { isVoter } from './membership.ts'
import type { Envelope, Message } from './message.ts'
import { checkOptions, type Options } from './options.ts'
import type { Progress } from './progress.ts'
import { emptyReads, type Reads } from './reads/reads.ts'
import type { ProposalResult, ReadResult, Ready, SnapshotRead, SnapshotWrite } from './ready.ts'
import type { Downstream, PullState, ReplicationPosition } from './relay/relay.ts'
import type { Configuration, Entry, HardState, NodeId, SavedState, SnapshotMetadata } from './saved.ts'
import type { SnapshotReceiver } from './snapshots/snapshot.ts'
import { Writes } from './writes.ts'

/** What the current step has collected for its Ready. */
type Outbox = {
  sendNow: Envelope[]
  sendAfterPersist: Envelope[]
  install: SnapshotMetadata | null
  reads: ReadResult[]
  proposals: ProposalResult[]
  snapshotReads: SnapshotRead[]
  snapshotWrites: SnapshotWrite[]
  facts: Fact[]
}

const emptyOutbox = (): Outbox => ({
  sendNow: [],
  sendAfterPersist: [],
  install: null,
  reads: [],
  proposals: [],
  snapshotReads: [],
  snapshotWrites: [],
  facts: [],
})

/**
 * Invariants: `appliedIndex <= handedIndex`, and `handedIndex <= min(commitIndex, writes.persistedIndex)` except after
 * an install.
 */
export class Core {
  readonly id: NodeId
  readonly options: Options
  readonly log: Log
  readonly writes: Writes
  outbox: Outbox = emptyOutbox()

  term: number
  vote: NodeId | null
  role: Role = 'follower'
  leader: NodeId | null = null
  commitIndex: number

  /** Ticks since the last message of a leader, the last granted vote, or the start of the current campaign. */
  electionTicks = 0
  electionTimeout = 0
  ticksSinceLeader = 0
  /** True while the node waits to repeat a campaign. */
  isTimerShortened = false
  /** How long this node may stall, and how long its leader may, according to the last heartbeat. */
  stallTicks = 0
  leaderStallTicks = 0

  /**
   * How many ticks the next heartbeat may be delayed because the leader is idle. The leader sends this value to its
   * followers.
   */
  quietTicks = 0
  /** The newest heartbeat round of this term that this node has received, from the leader or through a relay. */
  roundHeard = 0
  /** The highest commit index seen in any message. It may be beyond the end of this node's log. */
  commitHeard = 0
  /**
   * Ticks since the leader reported a commit index that covers all committed entries. Infinite before the first report.
   */
  ticksSinceCommitHeard = Number.POSITIVE_INFINITY
  /** Set while this learner pulls the log from other nodes. */
  pullState: PullState | null = null
  /** Nodes that pull the log from this one. */
  readonly downstreams = new Map<NodeId, Downstream>()

  /** Votes or pre-votes received in the current campaign. */
  votes = new Map<NodeId, boolean>()
  /** How many times the current pre-vote was retried. */
  preVoteRepeats = 0
  isTransferCampaign = false
  /** The sequence number of the write that makes the candidate's own vote durable. */
  ownVoteSequence = 0

  /** Leader only: all members except this node. */
  peers = new Map<NodeId, Progress>()
  /** Leader only: the peers that the leader replicates to directly, oldest first. The others pull from relays. */
  readonly directPeers = new Map<NodeId, Progress>()
  heartbeatElapsed = 0
  /** Leader only: ticks since the last heartbeat to learners. */
  ticksSinceLearners = 0
  /** Leader only: ticks since the last activity, and since the leader last stopped being idle. */
  ticksSinceActivity = 0
  ticksSinceUnquiesced = Number.POSITIVE_INFINITY
  uncommittedBytes = 0
  transferTarget: NodeId | null = null
  transferTicks = 0
  /** Leader only: peers whose last heartbeat response said that they should not lead. */
  readonly reluctantPeers = new Set<NodeId>()

  /** True if this node should not lead. It then waits longer before it campaigns, so that others are elected first. */
  isReluctant = false

  readonly reads: Reads
  /** The snapshot being received from the leader. */
  receiving: SnapshotReceiver | null = null

  /**
   * Entries up to this index were returned in `Ready.apply`. The embedder has acknowledged those up to `appliedIndex`.
   */
  handedIndex: number
  appliedIndex: number
  private applying: { lastIndex: number; bytes: number }[] = []
  private applyingBytes = 0
  private readonly random: () => number

  constructor(id: NodeId, saved: SavedState, options: Options, random: () => number) {
    checkOptions(options)
    assert(id !== '', 'a node has a name')
    this.id = id
    this.options = options
    this.random = random
    this.log = new Log(saved)
    const { term, vote, commit } = saved.hardState
    assert(this.log.lastTerm <= term, 'no stored entry has a term above the stored one')
    assert(commit <= this.log.lastIndex, 'the stored log reaches the stored commit index')
    this.term = term
    this.vote = vote
    this.commitIndex = Math.max(commit, saved.snapshot?.index ?? 0)
    this.handedIndex = saved.snapshot?.index ?? 0
    this.appliedIndex = this.handedIndex
    this.writes = new Writes(this.log.lastIndex, saved.hardState)
    this.reads = emptyReads(this.draw(1, 2 ** 40))
    this.restartElectionTimer()
  }

  get configuration(): Configuration {
    return this.log.configuration.configuration
  }

  get replicationPosition(): ReplicationPosition {
    return { term: this.term, commit: this.commitIndex, round: this.roundHeard }
  }

  get isConfigurationCommitted(): boolean {
    return this.log.configuration.index <= this.commitIndex
  }

  /** A node that is being removed may have to lead until its removal is committed (thesis §4.2.2). */
  get mayCampaign(): boolean {
    return (
      isVoter(this.configuration, this.id) ||
      isVoter(this.log.configurationAt(this.commitIndex).configuration, this.id)
    )
  }

  /**
   * Whether the leader was heard from recently. If so, no election is needed, and votes are rejected (thesis §4.2.3).
   */
  get hasLivingLeader(): boolean {
    if (this.role === 'leader') return true
    const ticksMax = this.options.electionTicksMin + this.quietTicks + this.leaderStallTicks
    return this.leader !== null && this.ticksSinceLeader < ticksMax
  }

  /**
   * Whether an entry of the current term is committed. Before that, a leader must not count older entries as committed
   * or serve reads (paper §5.4.2, §8).
   */
  get hasCommittedInTerm(): boolean {
    return this.log.termAt(this.commitIndex) === this.term
  }

  /** A random integer in [min, max]. */
  draw(min: number, max: number): number {
    return min + Math.floor(this.random() * (max - min + 1))
  }

  restartElectionTimer(): void {
    this.electionTicks = 0
    this.quietTicks = 0
    this.isTimerShortened = false
    this.electionTimeout = this.draw(this.options.electionTicksMin, this.options.electionTicksMax)
    if (this.isReluctant) this.electionTimeout += this.options.electionTicksMax
  }

  setReluctance(isReluctant: boolean): void {
    if (isReluctant === this.isReluctant) return
    this.isReluctant = isReluctant
    const { electionTicksMin, electionTicksMax } = this.options
    if (isReluctant) this.electionTimeout += electionTicksMax
    else this.electionTimeout = Math.max(electionTicksMin, this.electionTimeout - electionTicksMax)
  }

  /** Makes the node campaign again soon, so that a failed campaign does not cost a whole election timeout. */
  shortenElectionTimer(): void {
    this.electionTicks = 0
    this.quietTicks = 0
    this.isTimerShortened = true
    const { heartbeatTicks } = this.options
    this.electionTimeout = this.draw(heartbeatTicks, 2 * heartbeatTicks)
    if (this.isReluctant) this.electionTimeout += 2 * heartbeatTicks
  }

  setLeader(leader: NodeId | null): void {
    if (leader === this.leader) return
    this.leader = leader
    this.leaderStallTicks = 0
    this.fact({ type: 'leaderChanged', term: this.term, leader })
  }

  fact(fact: Fact): void {
    this.outbox.facts.push(fact)
  }

  /** Sends a message that confirms nothing durable, so it need not wait for the disk write. */
  send(to: NodeId, message: Message): void {
    assert(to !== this.id, 'a node sends no message to itself')
    this.outbox.sendNow.push({ from: this.id, to, message })
  }

  /** Sends a message once all writes up to and including this step are durable. */
  sendAfterPersist(to: NodeId, message: Message): void {
    assert(to !== this.id, 'a node sends no message to itself')
    this.outbox.sendAfterPersist.push({ from: this.id, to, message })
  }

  drop(envelope: Envelope, reason: DropReason): void {
    this.fact({ type: 'messageDropped', from: envelope.from, message: envelope.message.type, reason })
  }

  /**
   * Records that this term's leader reported, `age` ticks ago, that all entries up to `index` are committed. The report
   * covers every committed entry only after the leader has committed an entry of its own term.
   */
  hearOfCommit(index: number, age: number): void {
    this.commitHeard = Math.max(this.commitHeard, index)
    if (this.log.termAt(index) === this.term)
      this.ticksSinceCommitHeard = Math.min(this.ticksSinceCommitHeard, age)
  }

  /** Raises the commit index. Never lowers it. */
  commitTo(index: number): void {
    if (index <= this.commitIndex) return
    assert(index <= this.log.lastIndex, 'the commit index lies within the log')
    const committed = this.log.configurationsBetween(this.commitIndex, index)
    this.commitIndex = index
    for (const placed of committed) this.fact({ type: 'configurationCommitted', ...placed })
  }

  applied(index: number): void {
    assert(index <= this.handedIndex, 'only entries handed out in apply are acknowledged')
    this.appliedIndex = Math.max(this.appliedIndex, index)
    while (this.applying.length > 0 && this.applying[0]!.lastIndex <= index)
      this.applyingBytes -= this.applying.shift()!.bytes
  }

  takeReady(): Ready {
    const hardState: HardState = { term: this.term, vote: this.vote, commit: this.commitIndex }
    const ready = { ...this.outbox, persist: this.writes.take(this.log, hardState), apply: this.takeApply() }
    this.outbox = emptyOutbox()
    return ready
  }

  /** Takes the committed entries that are durable locally, up to the limit on unapplied bytes. */
  private takeApply(): Entry[] {
    const through = Math.min(this.commitIndex, this.writes.persistedIndex)
    const allowance = this.options.applyBytesMax - this.applyingBytes
    if (through <= this.handedIndex || allowance <= 0) return []
    const entries = this.log.slice(this.handedIndex + 1, through, allowance)
    this.handedIndex += entries.length
    const bytes = entries.reduce((sum, entry) => sum + entryBytes(entry), 0)
    this.applying.push({ lastIndex: this.handedIndex, bytes })
    this.applyingBytes += bytes
    return entries
  }
}
