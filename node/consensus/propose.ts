/**
 * The `propose` channel, on which a follower forwards commands to the leader. The leader responds only to reject a
 * command: accepted commands appear in the follower's own log. The submit actor retries lost requests under the same
 * request id. Each request is a one-way message, because opening a stream costs more than the rest of a write.
 */
import type { PeerId } from './consensus.ts'
import type { ProposeOnce } from './propose-once.ts'
import type { ProposeRefusalReason, ProposeReply } from './raft-protocol.ts'
import { examineRequest, mayPropose } from './request.ts'
import type { Store } from './store.ts'

/** A forwarded proposal. A rejection echoes `requestId` and `attempt`. */
export type ProposeRequest = {
  readonly type: 'ask'
  readonly requestId: string
  readonly attempt: number
  readonly data: Uint8Array
  /**
   * Set if the sender may be unable to store the entry in its own log. Any node then responds with a `ProposeReport`.
   */
  readonly mustReport?: true
}

export type ProposeReport = {
  readonly type: 'report'
  readonly requestId: string
  /** True if the reporting node has applied the request. */
  readonly isApplied: boolean
  /** The leader as known to the reporting node. */
  readonly leader: PeerId | null
}

export type ProposeRefusal = {
  readonly type: 'refused'
  readonly requestId: string
  readonly attempt: number
  readonly reason: ProposeRefusalReason
  readonly detail: string
}

const REASONS: ReadonlySet<string> = new Set<ProposeRefusalReason>([
  'notLeader',
  'busy',
  'transferring',
  'tooLarge',
  'notReady',
  'changeInFlight',
  'invalid',
  'forbidden',
])

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null

/** Parses a `ProposeReport`. Returns null for any other message. */
export const parseReport = (value: unknown): ProposeReport | null => {
  if (!isRecord(value) || value.type !== 'report' || typeof value.requestId !== 'string') return null
  const leader = typeof value.leader === 'string' ? value.leader : null
  return { type: 'report', requestId: value.requestId, isApplied: value.isApplied === true, leader }
}

/** Returns null if the message is invalid. */
const parse = (value: unknown): ProposeRequest | ProposeRefusal | ProposeReport | null => {
  if (!isRecord(value) || typeof value.requestId !== 'string') return null
  const { requestId } = value
  if (value.type === 'report') return parseReport(value)
  if (!Number.isSafeInteger(value.attempt)) return null
  const known = { requestId, attempt: value.attempt as number }
  if (value.type === 'ask' && value.data instanceof Uint8Array)
    return {
      type: 'ask',
      ...known,
      data: value.data,
      ...(value.mustReport === true ? { mustReport: true } : {}),
    }
  if (value.type === 'refused' && typeof value.reason === 'string' && REASONS.has(value.reason)) {
    const reason = value.reason as ProposeRefusalReason
    return { type: 'refused', ...known, reason, detail: String(value.detail ?? '') }
  }
  return null
}

export type ProposeDeps = {
  readonly once: ProposeOnce
  readonly store: Pick<Store, 'state'>
  readonly entryBytesMax: number
  readonly leader: () => PeerId | null
  readonly send: (to: PeerId, message: ProposeRefusal | ProposeReport) => void
  /** Called when the leader has rejected a request from this node. */
  readonly onRefused: (refused: ProposeRefusal) => void
  readonly onReported: (report: ProposeReport) => void
}

/**
 * The handler of `transport.onMessage('propose', …)`. Commands that are invalid, too large or forbidden to the sender
 * never reach the log.
 */
export const proposeHandler =
  ({ once, store, entryBytesMax, leader, send, onRefused, onReported }: ProposeDeps) =>
  (from: PeerId, value: unknown): void => {
    const message = parse(value)
    if (message === null) return
    if (message.type === 'refused') return onRefused(message)
    if (message.type === 'report') return onReported(message)
    const { requestId, attempt, data } = message
    const respond = (reply: ProposeReply): void => {
      if (reply.type === 'accepted') return
      send(from, { type: 'refused', requestId, attempt, reason: reply.reason, detail: reply.detail })
    }
    if (data.byteLength > entryBytesMax)
      return respond({ type: 'refused', reason: 'tooLarge', detail: `at most ${entryBytesMax} bytes` })
    const request = examineRequest(data)
    if (request === null)
      return respond({ type: 'refused', reason: 'invalid', detail: 'the proposal is not a known command' })
    if (!mayPropose(from, request)) {
      const detail = `this node may not propose ${request.command.type}`
      return respond({ type: 'refused', reason: 'forbidden', detail })
    }
    const isApplied = store.state().requests.has(request.requestId)
    if (message.mustReport) send(from, { type: 'report', requestId, isApplied, leader: leader() })
    // No response is needed, because the sender will see the entry in its own log.
    if (isApplied) return
    once.propose(request.requestId, data, respond)
  }
