/** The gossip record of a member, and the total order that resolves conflicting claims about a member. */

/** A node's identity: its libp2p peer id. It is not an address, and survives restarts and address changes. */
export type NodeId = string

/** A `suspect` member still counts as running. */
export type MemberState = 'alive' | 'suspect' | 'dead' | 'left'

/**
 * One claim about the state of one node. Only the node itself sets `incarnation`, `addresses` and `metadata`. Any
 * member may claim another `state` for an incarnation that it has seen. Plain data, safe for msgpackr.
 */
export type Member = {
  readonly id: NodeId
  /** SWIM's incarnation number. Only the node itself raises it, so its newest claim overrides all older ones. */
  readonly incarnation: number
  readonly state: MemberState
  /** The node's `host:port` addresses, most preferred first. */
  readonly addresses: readonly string[]
  /** Must stay small, because every rumour about the node includes the metadata. */
  readonly metadata: Readonly<Record<string, string>>
}

const RANK: Readonly<Record<MemberState, number>> = { alive: 0, suspect: 1, dead: 2, left: 3 }

/**
 * Incarnations from this value on are rejected as malformed, because the node could not exceed them to refute a claim.
 */
export const INCARNATION_MAX = 2 ** 48

/**
 * The largest increase of an incarnation that is accepted from a third party. A member needs years to use up that many,
 * and a false claim cannot jump to INCARNATION_MAX.
 */
export const INCARNATION_LEAP_MAX = 2 ** 24

/** Suspects count as running: they are still probed, receive gossip and may refute. */
export const isRunning = (member: Member): boolean => member.state === 'alive' || member.state === 'suspect'

/**
 * Returns a positive number if claim `a` overrides claim `b` about the same node, and 0 if they are equal. The higher
 * incarnation wins, then the worse state (SWIM §4.2). Addresses and metadata break a tie, which occurs only after a
 * node restarts with an old incarnation and new addresses. All nodes must then choose the same claim until that node
 * refutes it.
 */
export function compareClaims(a: Member, b: Member): number {
  if (a.incarnation !== b.incarnation) return a.incarnation - b.incarnation
  if (a.state !== b.state) return RANK[a.state] - RANK[b.state]
  const contentA = contentOf(a)
  const contentB = contentOf(b)
  return contentA === contentB ? 0 : contentA > contentB ? 1 : -1
}

/** Commutative, associative and idempotent: the order in which claims arrive does not matter. */
export function mergeClaims(a: Member, b: Member): Member {
  return compareClaims(a, b) >= 0 ? a : b
}

type Content = { readonly addresses: readonly string[]; readonly text: string }

/** Memoizes `contentOf`: most claims about one incarnation share their content, and it is compared often. */
const contents = new WeakMap<Member['metadata'], Content>()

/** Serializes a member's addresses and metadata to a canonical string for comparison. */
export function contentOf({ addresses, metadata }: Member): string {
  const cached = contents.get(metadata)
  if (cached?.addresses === addresses) return cached.text
  const entries = Object.entries(metadata).sort(([a], [b]) => (a < b ? -1 : 1))
  const text = JSON.stringify([addresses, entries])
  contents.set(metadata, { addresses, text })
  return text
}
