/**
 * Delays death verdicts during a mass failure. A single failed node is declared dead at once. When many nodes become
 * unreachable together, the leader itself may be the cause, so it first verifies that it stays healthy. When a whole
 * zone or region is unreachable, the cluster's policy sets the delay. The timers are only in memory, so a new leader
 * restarts them from almost zero.
 */
import { type LossTiming, LostDomains, waitReason } from './lost-domains.ts'
import { isRecentlyActive, type NodeObservation, type NodeStateChange } from './node-lifecycle.ts'

export type MassFailureInput = LossTiming & {
  /** The leader's id. */
  readonly self: string
  /** All nodes in the replicated state. */
  readonly nodes: readonly NodeObservation[]
  readonly changes: readonly NodeStateChange[]
  /** True if the leader is healthy: it has a quorum, and its event loop has not stalled recently. */
  readonly isSound: boolean
}

export type DelayedChanges = {
  readonly due: readonly NodeStateChange[]
  /** Why each delayed node is not declared dead yet, as a phrase for users, by node id. */
  readonly delayed: ReadonlyMap<string, string>
}

/** A mass failure affects more than this fraction of the live nodes, and at least two. */
const MASS_SHARE = 1 / 3
/**
 * In a mass failure, the leader must stay healthy for this long before any verdict. A fault of its own would show or
 * clear in that time.
 */
export const MASS_DELAY_MS = 5_000
/** A node that was declared dead this recently counts as part of the same failure. */
const RECENT_DEATH_MS = 3_000
/**
 * Nodes that failed together do not recover at the same moment. Once the first is back, the others get this grace
 * period.
 */
export const RETURN_MS = 5_000
/** A node that was delayed for less than this gets no such grace period: the nodes that are back were only slow. */
const SHORT_DELAY_MS = 1_000

export class MassFailureDelay {
  #massSinceMs: number | null = null
  readonly #lostDomains = new LostDomains()
  /** Nodes that have lost Raft contact, and that gossip has suspected at some point since then. */
  #suspected: ReadonlySet<string> = new Set()
  /** Nodes that were declared dead recently, and when. */
  readonly #declared = new Map<string, number>()
  /** Nodes whose death verdict is being delayed, and since when. */
  readonly #delayed = new Map<string, number>()
  /** Delayed nodes that are in their grace period (`RETURN_MS`), with its deadline. */
  readonly #returning = new Map<string, number>()

  check(input: MassFailureInput): DelayedChanges {
    const { nowMs, changes } = input
    // A gracefully stopped node is unreachable for a known reason, so it is no evidence about the leader, a zone or
    // another node.
    const nodes = input.nodes.filter(({ isStopped }) => !isStopped)
    for (const [id, atMs] of this.#declared) if (nowMs - atMs >= RECENT_DEATH_MS) this.#declared.delete(id)
    const recent = nodes.filter(({ id, state }) => state === 'alive' || this.#declared.has(id))
    const unreachable = this.#findUnreachable(recent.filter(({ id }) => id !== input.self))
    this.#lostDomains.check(recent, unreachable, input)
    // A zone or region that has only just failed may be the leader's fault too, so its nodes count towards a mass
    // failure for the first MASS_DELAY_MS.
    const rest = recent.filter(node => {
      const lost = this.#lostDomains.of(node)
      return lost === null || nowMs - lost.sinceMs < MASS_DELAY_MS
    })
    const massReason = this.#massReason(rest, unreachable, input)
    this.#noteReturns(changes, nowMs)
    const due: NodeStateChange[] = []
    const delayed = new Map<string, string>()
    for (const change of changes) {
      const node = nodes.find(({ id }) => id === change.id)
      const lost = node === undefined ? null : this.#lostDomains.of(node)
      const isTogether = lost !== null || this.#massSinceMs !== null
      const reason =
        change.state === 'alive'
          ? null
          : ((lost === null ? massReason : waitReason(lost, nowMs)) ??
            (isTogether ? null : this.#returnReason(change.id, nowMs)))
      if (reason !== null) delayed.set(change.id, reason)
      else due.push(lost === null ? change : { ...change, reason: `${change.reason}; ${lost.name} is down` })
    }
    for (const { id, state } of due) if (state === 'dead') this.#declared.set(id, nowMs)
    this.#remember(delayed, nowMs)
    return { due, delayed }
  }

  /**
   * Returns the unreachable nodes. Raft notices a failure first, and gossip notices a recovery first. A node that
   * gossip sees alive again only lacks a Raft connection, so it is not counted. Otherwise its next outage would be
   * timed from the start of the previous one.
   */
  #findUnreachable(others: readonly NodeObservation[]): ReadonlySet<string> {
    const inactive = others.filter(node => !isRecentlyActive(node))
    const suspected = inactive.filter(({ id, gossip }) => gossip !== 'alive' || this.#suspected.has(id))
    this.#suspected = new Set(suspected.map(({ id }) => id))
    const unreachable = inactive.filter(({ id, gossip }) => gossip !== 'alive' || !this.#suspected.has(id))
    return new Set(unreachable.map(({ id }) => id))
  }

  /** Starts the grace period of the delayed nodes when one of them is reachable again, by gossip or by Raft. */
  #noteReturns(changes: readonly NodeStateChange[], nowMs: number): void {
    const dying = new Set(changes.filter(({ state }) => state === 'dead').map(({ id }) => id))
    if (![...this.#delayed.keys()].some(id => !dying.has(id))) return
    for (const [id, sinceMs] of this.#delayed)
      if (nowMs - sinceMs >= SHORT_DELAY_MS && !this.#returning.has(id))
        this.#returning.set(id, nowMs + RETURN_MS)
  }

  #remember(delayed: ReadonlyMap<string, string>, nowMs: number): void {
    for (const id of delayed.keys()) if (!this.#delayed.has(id)) this.#delayed.set(id, nowMs)
    for (const id of this.#delayed.keys()) if (!delayed.has(id)) this.#delayed.delete(id)
    for (const id of this.#returning.keys()) if (!delayed.has(id)) this.#returning.delete(id)
  }

  /** Explains that the node is in its grace period. Null if it has none, or the period is over. */
  #returnReason(id: string, nowMs: number): string | null {
    const leftMs = (this.#returning.get(id) ?? nowMs) - nowMs
    return leftMs <= 0 ? null : `nodes that failed with it have recovered: waiting ${seconds(leftMs)} more`
  }

  /** Explains that a mass failure is delaying all verdicts. Null if there is no mass failure, or the delay is over. */
  #massReason(
    recent: readonly NodeObservation[],
    unreachable: ReadonlySet<string>,
    { isSound, nowMs }: MassFailureInput,
  ): string | null {
    const count = recent.filter(({ id }) => unreachable.has(id)).length
    if (count < 2 || count <= recent.length * MASS_SHARE) {
      this.#massSinceMs = null
      return null
    }
    if (!isSound || this.#massSinceMs === null) this.#massSinceMs = nowMs
    const leftMs = this.#massSinceMs + MASS_DELAY_MS - nowMs
    return leftMs <= 0
      ? null
      : `${count} of ${recent.length} nodes failed at once, so the leader checks itself first, for ${seconds(leftMs)} more`
  }
}

const seconds = (ms: number): string => `${Math.ceil(ms / 1_000)} s`
