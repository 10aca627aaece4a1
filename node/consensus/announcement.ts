/**
 * Writes a command to the log without the disk of this node, which may be full, broken or slow. The leader and the other voters hold the
 * entry, and one of them reports that it is applied. Nodes of older versions never report that.
 */
import type { Clock } from '../async/clock.ts'
import type { PeerId } from './consensus.ts'
import { isOfDisk } from './disk-failure.ts'
import type { ProposeReport, ProposeRequest } from './propose.ts'
import { timedOut } from './submit-failures.ts'

export type AnnouncementDeps = {
  readonly clock: Clock
  readonly random: () => number
  /** The nodes that may lead or know the leader. */
  readonly peers: () => readonly PeerId[]
  readonly send: (to: PeerId, ask: ProposeRequest) => void
}

export type Announcement = {
  readonly requestId: string
  readonly data: Uint8Array
  readonly timeoutMs: number
  /** The same request on the usual way. The others are asked when it fails or takes long. Null: there is no such way. */
  readonly own: Promise<unknown> | null
}

export type Announcements = {
  /** Resolves when a node has applied the request. Rejects if no node reports that in time. */
  write(announcement: Announcement): Promise<void>
  reported(report: ProposeReport): void
}

/** A write takes less on a healthy disk, unless there is an election. */
const PATIENCE_MS = 500
/** An entry is usually applied within this time. The next question finds it. */
const REPEAT_MS = 100
/** Each question goes to so many nodes, and to the leader once one of them has named it. */
const PEERS_ASKED_MAX = 8

type Pending = { leader: PeerId | null; readonly resolve: () => void }

export const createAnnouncements = ({ clock, random, peers, send }: AnnouncementDeps): Announcements => {
  const pending = new Map<string, Pending>()

  const targets = (leader: PeerId | null): ReadonlySet<PeerId> => {
    const all = peers()
    const first = Math.floor(random() * all.length)
    const some = [...all.slice(first), ...all.slice(0, first)].slice(0, PEERS_ASKED_MAX)
    return new Set(leader === null ? some : [leader, ...some])
  }

  return {
    async write({ requestId, data, timeoutMs, own }) {
      const { promise: applied, resolve } = Promise.withResolvers<void>()
      const one: Pending = { leader: null, resolve }
      let attempt = 0
      let cancel = (): void => undefined
      const ask = (): void => {
        cancel()
        if (!pending.has(requestId)) return
        const request = { type: 'ask', requestId, attempt: ++attempt, data, mustReport: true } as const
        for (const peer of targets(one.leader)) send(peer, request)
        cancel = clock.after(REPEAT_MS, ask)
      }
      pending.set(requestId, one)
      cancel = clock.after(PATIENCE_MS, ask)
      const { promise: late, reject } = Promise.withResolvers<never>()
      const endWait = clock.after(timeoutMs, () => reject(timedOut(true)))
      if (own === null) ask()
      else
        own.then(
          () => resolve(),
          thrown => (isOfDisk(thrown) ? ask() : reject(thrown)),
        )
      await Promise.race([applied, late]).finally(() => {
        pending.delete(requestId)
        cancel()
        endWait()
      })
    },
    reported({ requestId, isApplied, leader }) {
      const one = pending.get(requestId)
      if (one === undefined) return
      if (isApplied) one.resolve()
      else one.leader = leader ?? one.leader
    },
  }
}
