// What a node keeps on disk, as plain data that survives msgpack and JSON (except bytes).

/** Identifies a node. It survives restarts and address changes, and is never reused for another machine. */
export type NodeId = string

/**
 * Distinguishes a recovered cluster from its predecessor. The first epoch is number 0. Each recovery from a permanent
 * loss of quorum starts the next one, with a random id in `mark`. Terms cannot do this, because nodes that missed the
 * recovery keep increasing theirs.
 */
export type Epoch = { readonly number: number; readonly mark: string }

/**
 * The members and their roles. Lists are sorted and without duplicates.
 *
 * - `voters` elect leaders and commit entries.
 * - `votersOutgoing` is set only during joint consensus (thesis §4.3), which needs a majority of *both* lists.
 * - `learners` receive the log without a vote. A voter that is being demoted is in `votersOutgoing` and in `learners`,
 *   and votes until the joint phase ends.
 * - `autoLeave`: the leader ends the joint phase when the joint entry is committed.
 * - `epoch`: absent in the first epoch. Membership changes keep it, so a log has configurations of one epoch only.
 */
export type Configuration = {
  readonly voters: readonly NodeId[]
  readonly votersOutgoing: readonly NodeId[]
  readonly learners: readonly NodeId[]
  readonly autoLeave: boolean
  readonly epoch?: Epoch
}

/** An application command, as opaque bytes. */
export type NormalEntry = {
  readonly type: 'normal'
  readonly index: number
  readonly term: number
  readonly data: Uint8Array
}

/** A new configuration. It takes effect once appended, committed or not (thesis §4.1). */
export type ConfigurationEntry = {
  readonly type: 'configuration'
  readonly index: number
  readonly term: number
  readonly configuration: Configuration
}

/** The empty entry at the start of each term, which allows older entries to commit (paper §8). */
export type NoopEntry = { readonly type: 'noop'; readonly index: number; readonly term: number }

/** An entry of the log. `index` starts at 1 without gaps. */
export type Entry = NormalEntry | ConfigurationEntry | NoopEntry

/** Identifies a snapshot of the state machine: the state after all entries up to `index`. */
export type SnapshotMetadata = {
  readonly index: number
  readonly term: number
  /** The configuration in effect at `index`. */
  readonly configuration: Configuration
}

/**
 * The term and vote that a node must not forget. `commit` is only a lower bound for a faster restart, and is written
 * together with other data.
 */
export type HardState = { readonly term: number; readonly vote: NodeId | null; readonly commit: number }

/** All that the core needs after a restart: the result of applying every `Ready.persist`. */
export type SavedState = {
  readonly hardState: HardState
  /** The newest durable snapshot, or null before the first one. */
  readonly snapshot: SnapshotMetadata | null
  /**
   * The stored end of the log, without gaps. It begins at `snapshot.index + 1` at the latest (1 without a snapshot),
   * and earlier if a compaction kept trailing entries.
   */
  readonly entries: readonly Entry[]
}

export const emptyConfiguration: Configuration = {
  voters: [],
  votersOutgoing: [],
  learners: [],
  autoLeave: false,
}

/**
 * The saved state of the first node of a new cluster: one committed entry that makes `id` the only voter. Write it to
 * disk once, before constructing `Raft`. Joining nodes receive that entry from the leader, so they start from
 * `joinerState()`.
 */
export const bootstrapState = (id: NodeId): SavedState => ({
  hardState: { term: 1, vote: null, commit: 1 },
  snapshot: null,
  entries: [
    { type: 'configuration', index: 1, term: 1, configuration: { ...emptyConfiguration, voters: [id] } },
  ],
})

/**
 * The saved state of the only voter of a recovered cluster. `snapshot` must be durable and hold this node's state.
 * `term` is the last term that this node has seen.
 */
export const recoveredState = (snapshot: SnapshotMetadata, term: number): SavedState => ({
  hardState: { term: term + 1, vote: null, commit: snapshot.index },
  snapshot,
  entries: [],
})

/**
 * The saved state of a node that enters a newer epoch. It has no log of that epoch yet. Its terms and votes belong to
 * the old one.
 */
export const rejoiningState = (epoch: Epoch): SavedState => ({
  hardState: { term: 0, vote: null, commit: 0 },
  snapshot: { index: 0, term: 0, configuration: { ...emptyConfiguration, epoch } },
  entries: [],
})

/** The saved state of a new node. It stays passive until the log makes it a voter. */
export const joinerState = (): SavedState => ({
  hardState: { term: 0, vote: null, commit: 0 },
  snapshot: null,
  entries: [],
})
