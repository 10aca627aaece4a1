/** A running core and everything that belongs to it. The raft actor creates a new one for each load from the disk. */
import assert from 'node:assert'
import { type DropReason, type Envelope, type Epoch, epochOf, type Fact, Raft } from '../../raft/index.ts'
import type { Log } from '../diagnostics/log.ts'
import { ThrottledWarnings } from '../diagnostics/throttled-warnings.ts'
import { Applier } from './applier.ts'
import { SoleVoterCheck } from './epochs/sole-voter.ts'
import { ProposalBatch } from './proposal-batch.ts'
import type { RaftDeps } from './raft-protocol.ts'
import { SnapshotTraffic } from './snapshot-traffic.ts'
import type { Startup } from './startup.ts'

export type RunningCore = {
  readonly coreId: symbol
  readonly core: Raft
  /** The epoch of the log, which never changes while a core runs. */
  readonly epoch: Epoch
  readonly afterPersist: AfterPersistQueue
  readonly batch: ProposalBatch
  readonly applier: Applier
  readonly snapshots: SnapshotTraffic
  readonly factLog: FactLog
  readonly soleVoterCheck: SoleVoterCheck
  isApplyQueued: boolean
  /** The term in which this node leads, according to the core. */
  leaderTerm: number | null
}

export const startCore = (
  { id, settings, store, snapshotStore }: RaftDeps,
  startup: Startup,
  random: () => number,
): RunningCore => {
  const coreId = Symbol('core')
  const applier = new Applier(store, settings, startup)
  const core = new Raft(id, startup.saved, settings.core, random)
  return {
    coreId,
    core,
    epoch: epochOf(startup.saved.snapshot?.configuration),
    afterPersist: new AfterPersistQueue(),
    batch: new ProposalBatch(settings.core.appendBytesMax),
    applier,
    snapshots: new SnapshotTraffic(snapshotStore, applier, coreId),
    factLog: new FactLog(),
    soleVoterCheck: new SoleVoterCheck(core),
    isApplyQueued: false,
    leaderTerm: null,
  }
}

/** Dropped messages that a correct member never sends. */
const OFFENCES: { readonly [Reason in DropReason]?: string } = {
  malformed: 'a peer sends malformed Raft messages',
  notVoter: 'a node without a vote claims to lead, and is ignored',
  notLeader: 'a node that does not lead transfers leadership, and is ignored',
}

/** Writes the core's facts to the node's log: important ones as info or warning, all others for debugging. */
class FactLog {
  #incidents: ThrottledWarnings | null = null

  tell(fact: Fact, { log, monotonicMs }: { readonly log: Log; monotonicMs(): number }): void {
    const offence = fact.type === 'messageDropped' ? OFFENCES[fact.reason] : undefined
    if (fact.type === 'messageDropped' && offence !== undefined) {
      this.#incidents ??= new ThrottledWarnings(log)
      this.#incidents.note(offence, { peer: fact.from, nowMs: monotonicMs() })
    }
    if (fact.type === 'steppedDown') log.warn('stepped down', { ...fact })
    else if (fact.type === 'leaderChanged' || fact.type === 'configurationCommitted')
      log.info('raft', { ...fact })
    else log.debug('raft', { ...fact })
  }
}

/** Holds back Raft messages until the entries they confirm are durable. */
export class AfterPersistQueue {
  readonly #waiting: { readonly sequence: number; readonly envelopes: readonly Envelope[] }[] = []
  #durable = 0
  #handed = 0
  #term = 0

  /** True while a write is in progress. */
  get isWriting(): boolean {
    return this.#durable < this.#handed
  }

  /** A write was handed to the disk, perhaps with a new term. Sequence numbers increase by one. */
  handed(sequence: number, term = 0): void {
    assert(sequence === this.#handed + 1, 'writes are numbered without gaps')
    this.#handed = sequence
    this.#term = Math.max(this.#term, term)
  }

  /** Returns the messages that may leave at once. The others leave with the last write that was handed over. */
  hold(envelopes: readonly Envelope[]): readonly Envelope[] {
    if (envelopes.length === 0 || !this.isWriting) return envelopes
    this.#waiting.push({ sequence: this.#handed, envelopes })
    return []
  }

  /**
   * All writes up to this one are durable. Returns the messages that may leave now. Messages of an earlier term are
   * dropped: a later write in the same transaction may have truncated the entries that they confirm, and no current
   * leader or candidate waits for them.
   */
  durable(sequence: number): readonly Envelope[] {
    assert(sequence <= this.#handed, 'only what was handed out becomes durable')
    this.#durable = Math.max(this.#durable, sequence)
    const count = this.#waiting.findIndex(waiting => waiting.sequence > this.#durable)
    return this.#waiting
      .splice(0, count < 0 ? this.#waiting.length : count)
      .flatMap(({ envelopes }) => envelopes)
      .filter(({ message }) => message.term >= this.#term)
  }
}
