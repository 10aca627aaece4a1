/** Detects outages of a whole zone or region, and determines how long the failover of its pods is delayed. */
import { type DomainMember, regionName, zoneName } from './failure-domains.ts'

/**
 * The cluster's policy: how long to wait before failing over the pods of a lost zone or region. Null means wait until
 * it recovers.
 */
type LossWaits = { readonly zoneLossMs: number | null; readonly regionLossMs: number | null }

export type LossTiming = LossWaits & {
  /** How much the stalls of overloaded nodes may have delayed this leader's election. */
  readonly electionDelayMs: number
  readonly nowMs: number
}

export type LostDomain = {
  /** For example `region eu` or `zone 1`. */
  readonly name: string
  /** The time since which all nodes of the domain have been unreachable. */
  readonly sinceMs: number
  readonly waitMs: number | null
}

type Observation = DomainMember & {
  /** Milliseconds since gossip began to suspect the node. Null if it is not suspected. */
  readonly suspectedMs: number | null
}

/** A domain needs this many nodes to count as lost. The loss of a single node is an ordinary node failure. */
const NODES_MIN = 2

export class LostDomains {
  /** The lost domains by name. */
  #lost: ReadonlyMap<string, LostDomain> = new Map()

  /**
   * Recomputes the lost domains. `nodes` are those that are alive or died recently. They include the leader, which is
   * never unreachable, so its own domains are never lost.
   */
  check(
    nodes: readonly Observation[],
    unreachable: ReadonlySet<string>,
    { zoneLossMs, regionLossMs, electionDelayMs, nowMs }: LossTiming,
  ): void {
    const lost = new Map<string, LostDomain>()
    const add = (nameOf: (one: DomainMember) => string | null, waitMs: number | null): void => {
      for (const [name, own] of Map.groupBy(nodes, nameOf))
        if (name !== null && own.length >= NODES_MIN && own.every(({ id }) => unreachable.has(id)))
          lost.set(name, {
            name,
            sinceMs: this.#lost.get(name)?.sinceMs ?? nowMs - suspectedMsOf(own, electionDelayMs),
            waitMs,
          })
    }
    add(zoneName, zoneLossMs)
    add(regionName, regionLossMs)
    this.#lost = lost
  }

  /** Returns the lost domain that contains the node, or null. A lost region takes precedence over its zones. */
  of(node: Omit<DomainMember, 'id'>): LostDomain | null {
    return this.#lost.get(regionName(node) ?? '') ?? this.#lost.get(zoneName(node) ?? '') ?? null
  }
}

/** An upper bound for the duration of an election on healthy machines. */
const ELECTION_MS_MAX = 3_000

/**
 * Returns how far to backdate an outage: a new leader counts from when its own gossip began to suspect the last of the
 * nodes. If that was long before its election, the whole network may have failed. These nodes are then likely to return
 * like the others, so they get the full wait.
 */
const suspectedMsOf = (nodes: readonly Observation[], electionDelayMs: number): number => {
  const ms = Math.min(...nodes.map(({ suspectedMs }) => suspectedMs ?? 0))
  return ms > ELECTION_MS_MAX + electionDelayMs ? 0 : ms
}

/** Explains why the domain's nodes are not declared dead yet. Null once the wait is over. */
export const waitReason = ({ name, sinceMs, waitMs }: LostDomain, nowMs: number): string | null => {
  if (waitMs === null) return `${name} is down: its pods wait until it recovers`
  const leftMs = sinceMs + waitMs - nowMs
  return leftMs <= 0
    ? null
    : `${name} is down: its pods fail over in ${Math.ceil(leftMs / 1_000)} s unless it recovers`
}
