/**
 * Turns reads, membership changes and transfers into inputs of the core. Requests that it cannot serve are refused at
 * once.
 */
import type { Input } from '../../raft/index.ts'
import { type PendingReplies, roleChanges } from './pending-replies.ts'
import type { RaftRequest } from './raft-protocol.ts'
import type { RunningCore } from './running-core.ts'

type CoreRequest = Extract<RaftRequest, { type: 'raft/Read' | 'raft/Configure' | 'raft/Transfer' }>

/** Null: the core has nothing to do. `idleReason`: why this node does not lead. */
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
