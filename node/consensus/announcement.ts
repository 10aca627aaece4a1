/**
 * Announcements: commits a command without depending on this node's disk, which may be full, broken or slow. The leader
 * and the other voters store the entry, and a peer reports back once it is applied. Older versions never send that
 * report.
 */
import type { Clock } from '../async/clock.ts'
import type { PeerId } from './consensus.ts'
import { isDiskFailure } from './disk-failure.ts'
import type { ProposeReport, ProposeRequest } from './propose.ts'
import { timedOut } from './submit-failures.ts'

export type AnnouncementDeps = {
  readonly clock: Clock
  readonly random: () => number
  /** The nodes that may be the leader or know the leader. */
  readonly peers: () => readonly PeerId[]
  readonly send: (to: PeerId, request: ProposeRequest) => void
}

export type Announcement = {
  readonly requestId: string
  readonly data: Uint8Array
  readonly timeoutMs: number
  /**
   * The same request, submitted through the normal path. Peers are contacted if it fails with a disk error or is slow.
   * Null if the normal path is unavailable.
   */
  readonly own: Promise<unknown> | null
}

export type Announcements = {
  /** Resolves when a node has applied the request. Rejects if no node reports that in time. */
  write(announcement: Announcement): Promise<void>
  reported(report: ProposeReport): void
}

/** How long to wait for the normal path. A write on a healthy disk is faster, except during an election. */
const FALLBACK_MS = 500
/** The retry interval. An entry is usually applied within this time, so the next request gets a positive report. */
const REPEAT_MS = 100
/** Each attempt goes to at most this many peers, and also to the leader once a peer has named it. */
const FAN_OUT_MAX = 8

type Pending = { leader: PeerId | null; readonly resolve: () => void }

export const createAnnouncements = ({ clock, random, peers, send }: AnnouncementDeps): Announcements => {
  const pending = new Map<string, Pending>()

  const targets = (leader: PeerId | null): ReadonlySet<PeerId> => {
    const all = peers()
    const first = Math.floor(random() * all.length)
    const some = [...all.slice(first), ...all.slice(0, first)].slice(0, FAN_OUT_MAX)
    return new Set(leader === null ? some : [leader, ...some])
  }

  return {
    async write({ requestId, data, timeoutMs, own }) {
      const { promise: applied, resolve } = Promise.withResolvers<void>()
      const waiter: Pending = { leader: null, resolve }
      let attempt = 0
      let cancel = (): void => undefined
      const sendToPeers = (): void => {
        cancel()
        if (!pending.has(requestId)) return
        const request = { type: 'ask', requestId, attempt: ++attempt, data, mustReport: true } as const
        for (const peer of targets(waiter.leader)) send(peer, request)
        cancel = clock.after(REPEAT_MS, sendToPeers)
      }
      pending.set(requestId, waiter)
      cancel = clock.after(FALLBACK_MS, sendToPeers)
      const { promise: timeout, reject } = Promise.withResolvers<never>()
      const cancelTimeout = clock.after(timeoutMs, () => reject(timedOut(true)))
      if (own === null) sendToPeers()
      else
        own.then(
          () => resolve(),
          thrown => (isDiskFailure(thrown) ? sendToPeers() : reject(thrown)),
        )
      await Promise.race([applied, timeout]).finally(() => {
        pending.delete(requestId)
        cancel()
        cancelTimeout()
      })
    },
    reported({ requestId, isApplied, leader }) {
      const waiter = pending.get(requestId)
      if (waiter === undefined) return
      if (isApplied) waiter.resolve()
      else waiter.leader = leader ?? waiter.leader
    },
  }
}
