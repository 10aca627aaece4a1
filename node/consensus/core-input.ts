/**
 * Converts requests for reads, membership changes and leadership transfers into inputs of the Raft core. Requests that
 * the core cannot serve get an immediate reply.
 */
import type { Input } from '../../raft/index.ts'
import { type PendingReplies, roleChanges } from './pending-replies.ts'
import type { RaftRequest } from './raft-protocol.ts'
import type { RunningCore } from './running-core.ts'

type CoreRequest = Extract<RaftRequest, { type: 'raft/Read' | 'raft/Configure' | 'raft/Transfer' }>

/** Returns null if the request was replied to directly. `idleReason` explains why this node is not the leader. */
export const inputFor = (
  request: CoreRequest,
  running: RunningCore | null,
  replies: PendingReplies,
  idleReason: string,
): Input | null => {
  const isLeader = running?.leaderTerm != null
  switch (request.type) {
    case 'raft/Read':
      if (running !== null) return { type: 'read', key: replies.read(request.replyTo) }
      request.replyTo({ type: 'refused', reason: 'noLeader' })
      return null
    case 'raft/Transfer':
      if (isLeader) {
        replies.transferring(request.replyTo)
        return { type: 'transferLeadership', to: request.to }
      }
      request.replyTo({ type: 'done' })
      return null
    case 'raft/Configure': {
      const { voters, learners, replyTo } = request
      if (running === null || !isLeader) {
        replyTo({ type: 'refused', reason: 'notLeader', detail: idleReason })
        return null
      }
      const changes = roleChanges(running.core.status().configuration, { voters, learners })
      if (changes.length === 0) {
        replyTo({ type: 'done' })
        return null
      }
      const key = replies.configuring({ voters, learners }, replyTo)
      if (key !== null) return { type: 'proposeConfiguration', key, changes, autoLeave: true }
      replyTo({
        type: 'refused',
        reason: 'changeInFlight',
        detail: 'another membership change is in progress',
      })
      return null
    }
  }
}
