/**
 * One running instance of the Raft core with its associated state. The raft actor creates a new instance each time it
 * loads from disk.
 */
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
  /** The term in which this node leads, according to the core. Null if it does not lead. */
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

/** The warnings for dropped messages that a correct member would never send. */
const VIOLATIONS: { readonly [Reason in DropReason]?: string } = {
  malformed: 'a peer sends malformed Raft messages',
  notVoter: 'a node without a vote claims to lead, and is ignored',
  notLeader: 'a node that does not lead transfers leadership, and is ignored',
}

/** Logs the core's facts (events): important ones at info or warning level, all others at debug level. */
class FactLog {
  #warnings: ThrottledWarnings | null = null

  write(fact: Fact, { log, monotonicMs }: { readonly log: Log; monotonicMs(): number }): void {
    const violation = fact.type === 'messageDropped' ? VIOLATIONS[fact.reason] : undefined
    if (fact.type === 'messageDropped' && violation !== undefined) {
      this.#warnings ??= new ThrottledWarnings(log)
      this.#warnings.note(violation, { peer: fact.from, nowMs: monotonicMs() })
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
  #submitted = 0
  #term = 0

  /** True while a write is in progress. */
  get isWriting(): boolean {
    return this.#durable < this.#submitted
  }

  /** Records that a write was submitted to the disk, possibly with a new term. Sequence numbers increase by one. */
  handed(sequence: number, term = 0): void {
    assert(sequence === this.#submitted + 1, 'writes are numbered without gaps')
    this.#submitted = sequence
    this.#term = Math.max(this.#term, term)
  }

  /** Returns the messages that may be sent at once. The others are held until the last submitted write is durable. */
  hold(envelopes: readonly Envelope[]): readonly Envelope[] {
    if (envelopes.length === 0 || !this.isWriting) return envelopes
    this.#waiting.push({ sequence: this.#submitted, envelopes })
    return []
  }

  /**
   * Records that all writes up to `sequence` are durable, and returns the messages that may now be sent. Messages of an
   * earlier term are dropped: a later write in the same transaction may have truncated the entries that they confirm,
   * and no current leader or candidate waits for them.
   */
  durable(sequence: number): readonly Envelope[] {
    assert(sequence <= this.#submitted, 'only what was handed out becomes durable')
    this.#durable = Math.max(this.#durable, sequence)
    const count = this.#waiting.findIndex(waiting => waiting.sequence > this.#durable)
    return this.#waiting
      .splice(0, count < 0 ? this.#waiting.length : count)
      .flatMap(({ envelopes }) => envelopes)
      .filter(({ message }) => message.term >= this.#term)
  }
}
