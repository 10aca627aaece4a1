/**
 * Detects another process that runs with a copy of this data directory. Both would vote as the same Raft node, so a
 * restarting node runs this check before anything else.
 *
 * The check uses a temporary identity. A member keeps only one connection per key, so connecting with this node's key
 * would close the other process's connection.
 */
import { type Identity, signedBy } from '../transport/identity.ts'
import { callAt, freshNonce, type ProvenCaller } from './join.ts'
import { helloReply, ownerStatement, standingReply } from './join-messages.ts'
import type { PeerAddresses } from './roster.ts'

/** Peers are queried in parallel and the first response wins, so nodes that are down cost no time. */
const FANOUT_MAX = 5
/**
 * A busy machine may need seconds for a handshake. The full timeout is spent only if no peer responds, or if the node
 * has a new address and the old one is unresponsive.
 */
const TIMEOUT_MS = 5_000

export type DuplicateCheck = {
  readonly identity: Identity
  readonly peers: PeerAddresses
  /** This node's `HOST:PORT` addresses for the new run. */
  readonly addresses: readonly string[]
  /** This node's address during its previous run. Null if unknown. */
  readonly formerAddress: string | null
  /** Opens a transport with a throwaway identity. */
  openTemporary(): Promise<ProvenCaller & { stop(): Promise<void> }>
}

/** Returns the address of another process with this node's key, or null if none was found. */
export const findDuplicate = async (check: DuplicateCheck): Promise<string | null> => {
  const { identity, peers, addresses, formerAddress, openTemporary } = check
  const isElsewhere = (address: string | null): address is string =>
    address !== null && !addresses.includes(address)
  if (peers.size === 0 && !isElsewhere(formerAddress)) return null
  const temporary = await openTemporary()
  try {
    const known = new Set([formerAddress, await fetchOwnAddress(temporary, identity, peers)])
    const found = await Promise.all(
      [...known]
        .filter(isElsewhere)
        .map(async address => ((await isRunningAt(temporary, address, identity.peerId)) ? address : null)),
    )
    return found.find(address => address !== null) ?? null
  } finally {
    // Not awaited: closing a connection to an unresponsive peer may take long, and nothing depends on it.
    void temporary.stop().catch(() => undefined)
  }
}

/**
 * Fetches this node's address as the peers' replicated state records it. Null if no peer responds, or the peer is too
 * old to send it.
 */
const fetchOwnAddress = async (
  temporary: ProvenCaller,
  identity: Identity,
  peers: PeerAddresses,
): Promise<string | null> => {
  const targets = [...peers.values()].flatMap(list => list.slice(0, 1)).slice(0, FANOUT_MAX)
  const replies = targets.map(async address => {
    const nonce = freshNonce()
    const signature = await signedBy(identity, ownerStatement({ nonce, asker: temporary.self }))
    const request = { type: 'standing', nonce, owner: { id: identity.peerId, signature } }
    const { answer } = await callAt(temporary, address, request, TIMEOUT_MS)
    return standingReply(answer)?.address ?? null
  })
  return Promise.any(replies).catch(() => null)
}

/**
 * Whether a node with the id `self` is running at the address. Only a started node responds to `hello`, so this process
 * never finds itself.
 */
const isRunningAt = async (temporary: ProvenCaller, address: string, self: string): Promise<boolean> => {
  try {
    const hello = { type: 'hello', nonce: freshNonce() }
    const { member, answer } = await callAt(temporary, address, hello, TIMEOUT_MS)
    return member === self && helloReply(answer) !== undefined
  } catch {
    return false
  }
}
