/**
 * Anti-entropy (push-pull) between the member lists ("views") of two nodes. It runs on joining, periodically with a
 * live member, and with a dead member to heal partitions. Only a joining node gets a full view. Other nodes compare the
 * root hash of their hash trees, descend into the parts (buckets) that differ, and exchange only the members of those
 * parts.
 */
import { mergeRumor } from './claims.ts'
import { type Core, rumorAbout } from './core.ts'
import { childrenOf, DEPTH_MAX, partHash, pathOf, type TreeHash } from './hash-tree.ts'
import type { Member, NodeId } from './member.ts'
import { estimateBytes, type Message, type Rumor } from './message.ts'

type Sync = Message & { readonly type: 'sync' }

/** A joining node contacts this many members in parallel, so that a dead one causes no delay. */
const JOIN_PARTNERS = 3
/**
 * The size limit of one message. A full view is split into several messages. Differences that do not fit wait for the
 * next sync.
 */
const SYNC_BYTES_MAX = 64 * 1_024
const PARTS_MAX = 256
/** A differing part with at most this many members is sent as it is. A larger part is split into its children. */
const SENT_MEMBERS_MAX = 8

/** Requests the full view from a few members. */
export function requestJoin(core: Core): void {
  for (const { id } of core.peers.pickNear(JOIN_PARTNERS, () => true)) requestFullView(core, id)
}

/**
 * Handles a new connection. A joining node requests the full view. A peer that is considered suspect or dead is
 * notified, so that it can refute.
 */
export function onConnect(core: Core, partner: NodeId, hasJoined: boolean): void {
  const known = core.peers.get(partner)
  if (known === undefined) return
  if (!hasJoined) requestFullView(core, partner)
  else if (known.state !== 'alive') compareWith(core, partner)
}

function requestFullView(core: Core, partner: NodeId): void {
  core.out.send(partner, { type: 'sync', wantsReply: true, rumors: greeting(core, partner) })
}

/** Sends the root hash of this node's view. An older version without hash trees responds with its full view. */
function compareWith(core: Core, partner: NodeId): void {
  const parts: TreeHash[] = [['', hashOfView(core, '')]]
  core.out.send(partner, { type: 'sync', wantsReply: true, rumors: greeting(core, partner), parts })
}

/** Syncs with a random live neighbour, to repair lost rumours. */
export function syncWithLive(core: Core): void {
  for (const { id } of core.peers.pickNear(1, member => member.state === 'alive')) compareWith(core, id)
}

/**
 * Syncs with a random dead member. After a partition each side considers the other dead, and dead members are not
 * probed.
 */
export function syncWithDead(core: Core): void {
  if (core.peers.deadCount === 0) return
  for (const { id } of core.peers.pick(1, member => member.state === 'dead')) compareWith(core, id)
}

export function receiveSync(core: Core, from: NodeId, sync: Sync): void {
  for (const rumor of sync.rumors) mergeRumor(core, rumor, from)
  if (sync.parts !== undefined) replyWithDiff(core, from, { parts: sync.parts, told: sync.told ?? [] })
  else if (sync.wantsReply) sendFullView(core, from)
}

/**
 * The rumours that open a sync: this node's own state, and its claim about the partner, which the partner may refute.
 */
function greeting(core: Core, partner: NodeId): Rumor[] {
  const known = core.peers.get(partner)
  const self: Rumor = { member: core.self, by: core.self.id }
  return known === undefined ? [self] : [rumorAbout(core, known), self]
}

function sendFullView(core: Core, partner: NodeId): void {
  const rest = core.peers.all().filter(({ id }) => id !== partner)
  const rumors = [...greeting(core, partner), ...rest.map(member => rumorAbout(core, member))]
  let chunk: Rumor[] = []
  let bytes = 0
  for (const rumor of rumors) {
    if (bytes > SYNC_BYTES_MAX) {
      core.out.send(partner, { type: 'sync', wantsReply: false, rumors: chunk })
      chunk = []
      bytes = 0
    }
    chunk.push(rumor)
    bytes += estimateBytes(rumor)
  }
  core.out.send(partner, { type: 'sync', wantsReply: false, rumors: chunk })
}

/**
 * Responds for the parts that differ: with the members of small parts, and the child hashes of large ones. For parts
 * whose members the peer has just sent (`told`), it responds once if they still differ. That bounds the exchange,
 * because some differences persist for a while: a stale roster, or a death that one side has not confirmed yet.
 */
function replyWithDiff(
  core: Core,
  from: NodeId,
  theirs: { readonly parts: readonly TreeHash[]; readonly told: readonly TreeHash[] },
): void {
  const isDifferent = ([path, hash]: TreeHash): boolean => hashOfView(core, path) !== hash
  const received = theirs.told.filter(isDifferent)
  const requested = theirs.parts.filter(isDifferent)
  if (received.length === 0 && requested.length === 0) return
  const view = new View(core)
  const parts: TreeHash[] = []
  const told: TreeHash[] = []
  for (const [path] of received) view.add(path)
  for (const [path] of requested) {
    const isSmall = path.length === DEPTH_MAX || view.count(path) <= SENT_MEMBERS_MAX
    if (isSmall && view.add(path)) told.push([path, hashOfView(core, path)])
    if (!isSmall && parts.length < PARTS_MAX)
      for (const child of childrenOf(path)) parts.push([child, hashOfView(core, child)])
  }
  core.out.send(from, { type: 'sync', wantsReply: false, rumors: view.rumors, parts, told })
}

/** Builds the rumours of one sync message from all members, including this node, grouped by leaf. */
class View {
  readonly rumors: Rumor[] = []
  readonly #core: Core
  readonly #members: Map<string, Member[]>
  #bytes = 0

  constructor(core: Core) {
    this.#core = core
    this.#members = Map.groupBy([core.self, ...core.peers.all()], ({ id }) => pathOf(id))
  }

  count(path: string): number {
    return this.#in(path).length
  }

  /** Adds the members of a part. Returns false if the message is full. */
  add(path: string): boolean {
    if (this.#bytes >= SYNC_BYTES_MAX) return false
    for (const member of this.#in(path)) {
      const rumor = rumorAbout(this.#core, member)
      this.rumors.push(rumor)
      this.#bytes += estimateBytes(rumor)
    }
    return true
  }

  #in(path: string): Member[] {
    if (path.length === DEPTH_MAX) return this.#members.get(path) ?? []
    return [...this.#members].flatMap(([leaf, members]) => (leaf.startsWith(path) ? members : []))
  }
}

/** The hash of one part of the view, including this node's own entry. */
const hashOfView = (core: Core, path: string): number =>
  (core.peers.digest.hash(path) + partHash(core.self, path)) >>> 0
