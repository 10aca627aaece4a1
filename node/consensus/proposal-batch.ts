/** Batches Raft proposals, so that they share one disk write and one message to each peer. */
import type { Input, Ready } from '../../raft/index.ts'

/**
 * The maximum batching delay. A proposal waits for the previous batch to commit, and then for other writers. Under
 * load, each batch holds all proposals that arrived during the previous one. With distant peers, several batches are in
 * flight.
 */
export const GATHER_MS_MAX = 5
/**
 * Writers usually send their next write right after a response. A batch is sent once this fraction of them has done so.
 * A batch with only half of them would cost as much, and the rest would need another batch.
 */
const WRITERS_SHARE = 0.9

type Proposal = Extract<Input, { type: 'propose' }>['proposals'][number]

export class ProposalBatch {
  readonly #bytesMax: number
  #waiting: Proposal[] = []
  #bytes = 0
  /** The highest proposed index, and the highest index known to be committed. */
  #proposedIndex = 0
  #committedIndex = 0
  /** The number of proposals in the batches in flight. */
  #sentCount = 0
  /** The estimated number of concurrent writers, as of the last committed batch. */
  #writers = 0
  #isIdle = false

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0
  }

  /** Whether the batch has reached its size limit. */
  get isFull(): boolean {
    return this.#bytes >= this.#bytesMax
  }

  /** Whether the previous batch is committed and most writers have written again. A single writer never waits. */
  get isComplete(): boolean {
    return !this.isInFlight && this.#waiting.length >= this.#writers * WRITERS_SHARE
  }

  /** Whether the previous batch is not committed yet. */
  get isInFlight(): boolean {
    return this.#proposedIndex > this.#committedIndex
  }

  add(proposal: Proposal): void {
    this.#waiting.push(proposal)
    this.#bytes += proposal.data.byteLength
  }

  take(): readonly Proposal[] {
    const taken = this.#waiting
    this.#waiting = []
    this.#bytes = 0
    this.#sentCount += taken.length
    this.#isIdle = false
    return taken
  }

  /**
   * Updates the indexes from a `Ready`. Entries that a deposed leader loses are never reported as committed, but later
   * commits pass their index.
   */
  note({ proposals, apply }: Ready): void {
    for (const result of proposals) if (result.type === 'accepted') this.#proposedIndex = result.index
    const wasInFlight = this.isInFlight
    this.#committedIndex = apply.at(-1)?.index ?? this.#committedIndex
    if (wasInFlight && !this.isInFlight) this.#countWriters()
  }

  /**
   * Resets the writer estimate after a whole tick without proposals, so that the next writer does not wait for writers
   * that are gone.
   */
  tick(): void {
    if (this.#isIdle) this.#writers = 0
    this.#isIdle = this.isEmpty && !this.isInFlight
  }

  /** Estimates the writers as those just committed plus those waiting. The estimate falls by at most half per batch. */
  #countWriters(): void {
    this.#writers = Math.max(this.#sentCount + this.#waiting.length, this.#writers / 2)
    this.#sentCount = 0
  }
}
