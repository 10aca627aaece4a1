/** The gossip status of one node, for operators and for the Raft leader. */
import type { Core } from './core.ts'
import type { Member, NodeId } from './member.ts'

/**
 * The evidence that a member is suspect or dead. The leader may require several accusers before it marks the node dead
 * in the log.
 */
export type SuspicionStatus = {
  readonly id: NodeId
  readonly state: 'suspect' | 'dead'
  /** When the suspicion began, on this node's monotonic clock. */
  readonly sinceMs: number
  /** The nodes that reported first-hand that their probe failed. May include this node. */
  readonly confirmedBy: readonly NodeId[]
}

export type SwimStatus = {
  readonly phase: 'new' | 'running' | 'left' | 'expelled'
  readonly self: Member
  /** True once another member has sent its full member list, or if there is no other member. */
  readonly hasJoined: boolean
  /** Lifeguard's local health score. 0 is healthy, and each point lengthens this node's timeouts. */
  readonly awareness: number
  readonly suspicions: readonly SuspicionStatus[]
  /** The numbers of queued rumours and of probes in flight. */
  readonly rumorCount: number
  readonly probeCount: number
}

export function listSuspicions(core: Core): SuspicionStatus[] {
  const found: SuspicionStatus[] = []
  for (const { id, state } of core.peers.all()) {
    const suspicion = core.suspicions.get(id)
    if (suspicion === undefined || !(state === 'suspect' || state === 'dead')) continue
    found.push({ id, state, sinceMs: suspicion.sinceMs, confirmedBy: [...suspicion.accusers] })
  }
  return found
}
