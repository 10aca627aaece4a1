/**
 * Selects the peers to which a node stays connected: all of them (a full mesh) in a small cluster, or else its gossip
 * neighbours and the Raft voters.
 */
import { FULL_MESH_MAX } from '../../gossip/index.ts'
import type { GossipView } from './swim.actor.ts'

export type PeerSelection = {
  readonly self: string
  /** All peers that may connect to this node. */
  readonly peers: Iterable<string>
  /** Null before gossip has started. */
  readonly membership: Pick<GossipView, 'members' | 'neighbours'> | null
  readonly voters: readonly string[]
  /**
   * Whether the peer is a member in the replicated state. A member that gossip does not know yet has just joined. It
   * gets no persistent connection until gossip makes it a neighbour.
   */
  readonly isInLog?: (peer: string) => boolean
}

/**
 * Returns the persistent peers, or null for all. A voter connects to all, because it may become the leader: if it had
 * to dial everyone first, another election would start meanwhile. Connections to peers that neither gossip nor the
 * replicated state knows are kept too, because both local views may be stale.
 */
export const persistentPeersOf = ({
  self,
  peers,
  membership,
  voters,
  isInLog = () => false,
}: PeerSelection): ReadonlySet<string> | null => {
  const all = [...peers]
  if (all.length < FULL_MESH_MAX || voters.includes(self)) return null
  if (membership === null) return new Set(voters)
  const { members, neighbours } = membership
  if (neighbours === null) return null
  const known = new Set(members.map(({ id }) => id))
  const isNeeded = (peer: string): boolean => neighbours.has(peer) || voters.includes(peer)
  return new Set(all.filter(peer => isNeeded(peer) || !(known.has(peer) || isInLog(peer))))
}

export const isSame = (one: ReadonlySet<string> | null, other: ReadonlySet<string> | null): boolean =>
  one === other || (one !== null && other !== null && one.size === other.size && one.isSubsetOf(other))
