/**
 * SWIM's dissemination buffer (§4.1). Selects the rumours to piggyback on each message, within a byte limit: least
 * often sent first, then newest first.
 */
import type { NodeId } from './member.ts'
import { estimateBytes, type Rumor } from './message.ts'

/**
 * The retransmit limit for a rumour that pub/sub has already broadcast. Retransmits serve the few members that missed
 * it.
 */
const PIGGYBACKS_MAX = 3

type Queued = {
  readonly rumor: Rumor
  readonly bytes: number
  /** True if the rumour is sent in dedicated gossip rounds, and not only piggybacked. */
  readonly needsRounds: boolean
  sentCount: number
}

export class Rumors {
  /** At most one rumour about each node: a newer one replaces the older. */
  readonly #queue = new Map<NodeId, Queued>()
  /** The rumours, bucketed by how often they were sent. Entries that are no longer in `#queue` are skipped. */
  readonly #levels: Queued[][] = []
  #roundsCount = 0

  get size(): number {
    return this.#queue.size
  }

  /** Whether a round of gossip is needed. */
  get needsRounds(): boolean {
    return this.#roundsCount > 0
  }

  add(rumor: Rumor, needsRounds: boolean): void {
    this.forget(rumor.member.id)
    const queued = { rumor, bytes: estimateBytes(rumor), needsRounds, sentCount: 0 }
    if (needsRounds) this.#roundsCount++
    this.#queue.set(rumor.member.id, queued)
    this.#level(0).unshift(queued)
  }

  forget(id: NodeId): void {
    const queued = this.#queue.get(id)
    if (queued === undefined) return
    this.#queue.delete(id)
    if (queued.needsRounds) this.#roundsCount--
  }

  clear(): void {
    this.#queue.clear()
    this.#levels.length = 0
    this.#roundsCount = 0
  }

  /** Takes the rumours that fit, except the one about `to`. A rumour is dropped once it was sent `repeatMax` times. */
  take(to: NodeId, limits: { readonly bytesMax: number; readonly repeatMax: number }): Rumor[] {
    if (this.#queue.size === 0) return []
    const taken: Queued[] = []
    let bytesLeft = limits.bytesMax
    for (const [sentCount, level] of this.#levels.entries()) {
      const remaining: Queued[] = []
      for (const queued of level) {
        const { id } = queued.rumor.member
        if (this.#queue.get(id) !== queued) continue
        if (id === to || queued.bytes > bytesLeft) {
          remaining.push(queued)
          continue
        }
        bytesLeft -= queued.bytes
        taken.push(queued)
      }
      this.#levels[sentCount] = remaining
    }
    for (const queued of taken) {
      queued.sentCount++
      const repeatMax = queued.needsRounds ? limits.repeatMax : Math.min(PIGGYBACKS_MAX, limits.repeatMax)
      if (queued.sentCount >= repeatMax) this.forget(queued.rumor.member.id)
      else this.#level(queued.sentCount).push(queued)
    }
    return taken.map(({ rumor }) => rumor)
  }

  #level(sentCount: number): Queued[] {
    const level = this.#levels[sentCount] ?? []
    this.#levels[sentCount] = level
    return level
  }
}
