/**
 * The Raft consensus algorithm as a pure state machine: `step(input)` returns a `Ready`. It has no IO, no clock and no
 * randomness of its own.
 *
 * ```ts
 * const raft = new Raft(id, saved, defaultOptions(20), random)
 * const ready = raft.step(input)
 * ```
 *
 * The embedder is the code that drives the core and does its IO, so that the same core runs in production and in
 * deterministic simulation. It processes each `Ready` in order. The next step need not wait for the disk. Its duties:
 *
 * 1. **Start** from the disk: `bootstrapState(id)`, written once, for the first node of a cluster, `joinerState()` for
 *    all others, or the result of all writes so far. First restore the state machine from `saved.snapshot`. The entries
 *    after it are replayed through `apply`. A node that lost its disk may have voted. It must return under a new id, or
 *    with a snapshot taken after its removal was committed. The fact `ackedEntriesLost` shows a disk that was restored
 *    from an old copy. Such a node must be admitted again, too.
 * 2. **Persist** `ready.persist` durably, atomically and in order. Then call `step({ type: 'persisted', sequence })`.
 *    Writes may be grouped: a sequence number acknowledges all writes before it. If the disk fails, stop: after a
 *    failed fsync, the content of the disk is unknown.
 * 3. **Send** `ready.sendNow` at once, in parallel with the write. Send `ready.sendAfterPersist` when this write and
 *    all earlier ones are durable. Messages may be lost, duplicated and reordered. Report `unreachable` for a message
 *    that was dropped before sending, and `peerDisconnected` when a connection is reset or refused.
 * 4. **Apply**: install `ready.install` if it is set, then apply `ready.apply` in order. Then call
 *    `step({ type: 'applied', index })`, which releases more entries. Only normal entries hold commands. The others
 *    just move the applied index.
 * 5. **Respond**: `ready.proposals` and `ready.reads` hold results by request key. A proposal succeeded when its
 *    (index, term) is applied. A granted read may be served from the state machine at once.
 * 6. **Snapshots**: from time to time, save a snapshot at the applied index durably. Then call
 *    `step({ type: 'compact' })` and carry out `persist.compact`. Serve `ready.snapshotReads` with `snapshotBytes`,
 *    and keep a snapshot while a peer still receives it. Collect `ready.snapshotWrites`. When the last chunk has
 *    arrived and the snapshot is intact, call `step({ type: 'snapshotReceived' })`.
 * 7. **Separate epochs.** A recovered cluster has a newer epoch than the nodes it left behind (`epochOf` its
 *    configuration). Every message must carry the sender's epoch, and only messages of the same epoch may enter the
 *    core. Reply to an older epoch with the current one. On a newer epoch, stop this core and start again from
 *    `rejoiningState`. A node that starts as the only voter must first query the learners for a newer epoch, because it
 *    would lead at once.
 * 8. **Tick** at a steady pace. Admit only authenticated peers of this cluster, because the core trusts
 *    `envelope.from`. The next `idleTicks()` ticks may be skipped. Deliver them with the tick after them, or before the
 *    next other input.
 *
 * Peers can send anything without harm to this process: invalid messages are dropped and reported. An embedder that
 * neglects its duties fails an assertion.
 */

export type { DropReason, Fact } from './facts.ts'
export type { Input, RoleChange } from './input.ts'
export { compareEpochs, epochOf, isEpoch } from './membership.ts'
export type { Envelope, Message } from './message.ts'
export { defaultOptions, type Options } from './options.ts'
export { majorityOf } from './quorum.ts'
export { Raft } from './raft.ts'
export type {
  Persist,
  ProposalResult,
  ReadResult,
  Ready,
  SnapshotRead,
  SnapshotWrite,
} from './ready.ts'
export {
  bootstrapState,
  type Configuration,
  type Entry,
  type Epoch,
  emptyConfiguration,
  type HardState,
  joinerState,
  recoveredState,
  rejoiningState,
  type SavedState,
  type SnapshotMetadata,
} from './saved.ts'
export type { PeerStatus, Status } from './status.ts'
