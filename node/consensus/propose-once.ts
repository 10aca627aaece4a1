/**
 * Single-flight by request id for proposals to this node's Raft core. A node that waits for a slow commit retries its
 * request. While the first entry is in flight, duplicates are not appended, because they would slow a busy cluster down
 * further.
 */
import type { ActorRef } from '../actor/actor.ts'
import type { ProposeReply, RaftMessage, ReplyTo } from './raft-protocol.ts'
import type { Store } from './store.ts'

export type ProposeOnce = {
  propose(requestId: string, data: Uint8Array, replyTo: ReplyTo<ProposeReply>): void
  /**
   * Clears the requests in flight. Called on a leader change, because the new leader may have overwritten their
   * entries.
   */
  forget(): void
}

type Accepted = Extract<ProposeReply, { type: 'accepted' }>

/** When this many requests are tracked, those that are already applied are evicted. */
const TRACKED_MAX = 4_096

export const createProposeOnce = (
  raft: Pick<ActorRef<RaftMessage>, 'send'>,
  store: Pick<Store, 'state'>,
): ProposeOnce => {
  /** The proposals in flight by request id. The value is null until the core has accepted the proposal. */
  let inFlight = new Map<string, Accepted | null>()

  const forgetApplied = (): void => {
    const { index } = store.state()
    for (const [requestId, accepted] of inFlight)
      if (accepted !== null && accepted.index <= index) inFlight.delete(requestId)
  }

  return {
    propose(requestId, data, replyTo) {
      const known = inFlight.get(requestId)
      if (known === null) return
      if (known !== undefined && known.index > store.state().index) return replyTo(known)
      if (inFlight.size >= TRACKED_MAX) forgetApplied()
      const current = inFlight
      current.set(requestId, null)
      raft.send({
        type: 'raft/Propose',
        data,
        replyTo(reply) {
          if (reply.type === 'accepted') current.set(requestId, reply)
          else current.delete(requestId)
          replyTo(reply)
        },
      })
    },
    forget() {
      inFlight = new Map()
    },
  }
}
