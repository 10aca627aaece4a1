/**
 * Tells a stalled daemon from a dead machine. While gossip suspects a node, the leader probes its machine with TCP
 * handshakes (`transport/host-probe.ts`). As long as the machine accepts them, the node's death is delayed, up to the
 * cluster's stall timeout. The probes run during the suspicion, so they do not delay the death of a killed daemon or of
 * an unplugged machine. Pure; `node-lifecycle.actor.ts` sends the probes.
 */
import { backoffMs } from '../../scheduler/index.ts'
import type { HostResponse } from '../transport/transport.ts'
import { isRecentlyActive, type NodeObservation } from './node-lifecycle.ts'

export type Stall =
  /** The first probe has no result yet. */
  | { readonly type: 'unknown' }
  /** Nothing shows that the machine is up. */
  | { readonly type: 'none' }
  /** The stall timeout has expired when `leftMs` is 0. */
  | { readonly type: 'stalled'; readonly leftMs: number }

/** `number` identifies the outage, so that a late response from an earlier one is ignored. */
export type HostProbe = { readonly id: string; readonly number: number }

type Outage = {
  readonly number: number
  readonly sinceMs: number
  machine: 'unknown' | 'up' | 'down'
  /** Consecutive probes that were not accepted. */
  failedCount: number
  /** When the next probe is due. Infinity while one is in flight, so each node has at most one. */
  dueMs: number
}

/** Each accepted probe stays in the listen backlog of a stalled daemon, so they are rare. */
export const PROBE_INTERVAL_MS = 1_000
/** The backoff after failed probes. The first retry is quick, because a single packet may have been lost. */
const RETRY_MS_MIN = 50
const RETRY_MS_MAX = 10_000
/** A machine that was up counts as down after this many silent probes in a row, or after one refusal. */
export const SILENT_PROBES_MAX = 3

/** The most probes in flight. Each holds a socket, and its response a place in the actor's mailbox. */
export const PROBES_MAX = 512

export class Stalls {
  readonly #outages = new Map<string, Outage>()
  #outageCount = 0
  #timeoutMs = 0
  #inFlightCount = 0

  /** Follows the unreachable nodes, and returns the probes to send now. */
  check(
    nodes: readonly NodeObservation[],
    { timeoutMs, nowMs }: { readonly timeoutMs: number; readonly nowMs: number },
  ): readonly HostProbe[] {
    this.#timeoutMs = timeoutMs
    const unreachable = timeoutMs === 0 ? [] : nodes.filter(isUnreachable)
    const ids = new Set(unreachable.map(({ id }) => id))
    for (const id of this.#outages.keys()) if (!ids.has(id)) this.#outages.delete(id)
    for (const node of unreachable) if (!this.#outages.has(node.id)) this.#begin(node, nowMs)
    const due = [...this.#outages]
      .filter(([, { dueMs }]) => dueMs <= nowMs)
      .sort(([, a], [, b]) => a.dueMs - b.dueMs)
      .slice(0, PROBES_MAX - this.#inFlightCount)
    for (const [, outage] of due) outage.dueMs = Number.POSITIVE_INFINITY
    this.#inFlightCount += due.length
    return due.map(([id, { number }]) => ({ id, number }))
  }

  /** Records the response to a probe. Returns true if that changes what is known about the machine. */
  noteResponse({ id, number }: HostProbe, response: HostResponse, nowMs: number): boolean {
    this.#inFlightCount--
    const outage = this.#outages.get(id)
    if (outage?.number !== number) return false
    const before = outage.machine
    if (response === 'accepted') {
      outage.machine = 'up'
      outage.failedCount = 0
      outage.dueMs = nowMs + PROBE_INTERVAL_MS
    } else {
      outage.dueMs = nowMs + backoffMs(RETRY_MS_MIN, RETRY_MS_MAX, outage.failedCount++)
      const isTolerated = before === 'up' && response === 'silent' && outage.failedCount < SILENT_PROBES_MAX
      if (!isTolerated) outage.machine = 'down'
    }
    return outage.machine !== before
  }

  of(id: string, nowMs: number): Stall {
    const outage = this.#outages.get(id)
    if (outage === undefined || outage.machine === 'down') return { type: 'none' }
    if (outage.machine === 'unknown') return { type: 'unknown' }
    return { type: 'stalled', leftMs: Math.max(0, outage.sinceMs + this.#timeoutMs - nowMs) }
  }

  /**
   * A leader that has never heard from the node counts from the start of its own suspicion. Otherwise frequent elections
   * could keep a hung daemon alive forever.
   */
  #begin({ id, contactMs, suspectedMs }: NodeObservation, nowMs: number): void {
    const sinceMs = nowMs - (contactMs === null ? (suspectedMs ?? 0) : 0)
    this.#outages.set(id, {
      number: ++this.#outageCount,
      sinceMs,
      machine: 'unknown',
      failedCount: 0,
      dueMs: nowMs,
    })
  }
}

const isUnreachable = (node: NodeObservation): boolean =>
  node.state === 'alive' &&
  node.gossip !== 'alive' &&
  node.gossip !== 'left' &&
  !node.isStopped &&
  !isRecentlyActive(node)

/** Explains why a stalled node is not declared dead yet. */
export const formatStall = (leftMs: number): string =>
  `stalled: its machine responds, so its pods are kept for ${Math.ceil(leftMs / 1_000)} s more`
