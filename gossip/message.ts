/** The gossip wire messages and their validation. */
import { isPart, type TreeHash } from './hash-tree.ts'
import { INCARNATION_MAX, type Member, type NodeId } from './member.ts'

/**
 * A claim about a member, with its author `by`: the member itself for `alive` and `left`, an accuser for `suspect`, and
 * the node that declared the death for `dead`. An accusation confirms a suspicion only if the accuser sends it
 * first-hand.
 */
export type Rumor = {
  readonly member: Member
  readonly by: NodeId
  /** True if the accuser got "connection refused", which means that the host is up but the process is not. */
  readonly isRefused?: boolean
}

/** `sequence` is the sender's sequence number for one probe. The ack or nack echoes it. */
export type Message =
  | { readonly type: 'ping'; readonly sequence: number; readonly rumors: readonly Rumor[] }
  | { readonly type: 'ack'; readonly sequence: number; readonly rumors: readonly Rumor[] }
  | {
      readonly type: 'ping-request'
      readonly sequence: number
      readonly target: NodeId
      readonly rumors: readonly Rumor[]
    }
  /**
   * Sent by a helper whose indirect probe got no ack. It shows the requester that its own network works (Lifeguard
   * §IV.A).
   */
  | { readonly type: 'nack'; readonly sequence: number; readonly rumors: readonly Rumor[] }
  | { readonly type: 'gossip'; readonly rumors: readonly Rumor[] }
  /**
   * Anti-entropy (push-pull). `parts` holds hashes of parts of the sender's member list (see hash-tree.ts). `told`
   * holds the hashes of the parts whose members are included in `rumors`. If `parts` is absent, this is a full state
   * transfer: `wantsReply` requests the receiver's full member list, and the reply carries it in `rumors`.
   */
  | {
      readonly type: 'sync'
      readonly wantsReply: boolean
      readonly rumors: readonly Rumor[]
      readonly parts?: readonly TreeHash[]
      readonly told?: readonly TreeHash[]
    }

/** Estimates the encoded size of a rumour, including field names. */
export function estimateBytes({ member, by }: Rumor): number {
  let bytes = 80 + member.id.length + by.length
  for (const address of member.addresses) bytes += 2 + address.length
  for (const [key, text] of Object.entries(member.metadata)) bytes += 4 + key.length + text.length
  return bytes
}

const RUMORS_MAX = 20_000
/** Well above the number of parts in the current hash tree. */
const PARTS_MAX = 1_024
const ADDRESSES_MAX = 32
const METADATA_ENTRIES_MAX = 64
const STRING_LENGTH_MAX = 1_024
const ID_LENGTH_MAX = 128

/** Whether a decoded frame is a valid gossip message within the size limits. */
export function isMessage(value: unknown): value is Message {
  if (!isRecord(value) || !isRumors(value.rumors)) return false
  switch (value.type) {
    case 'ping':
    case 'ack':
    case 'nack':
      return isCount(value.sequence)
    case 'ping-request':
      return isCount(value.sequence) && isId(value.target)
    case 'gossip':
      return true
    case 'sync':
      return typeof value.wantsReply === 'boolean' && isPartsOrNone(value.parts) && isPartsOrNone(value.told)
    default:
      return false
  }
}

export function isRumor(value: unknown): value is Rumor {
  return (
    isRecord(value) &&
    isId(value.by) &&
    isMember(value.member) &&
    (value.isRefused === undefined || typeof value.isRefused === 'boolean')
  )
}

const isPartsOrNone = (value: unknown): boolean =>
  value === undefined || (Array.isArray(value) && value.length <= PARTS_MAX && value.every(isPart))

const isRumors = (value: unknown): boolean =>
  Array.isArray(value) && value.length <= RUMORS_MAX && value.every(isRumor)

const isMember = (value: unknown): value is Member =>
  isRecord(value) &&
  isId(value.id) &&
  isCount(value.incarnation) &&
  value.incarnation < INCARNATION_MAX &&
  (value.state === 'alive' ||
    value.state === 'suspect' ||
    value.state === 'dead' ||
    value.state === 'left') &&
  Array.isArray(value.addresses) &&
  value.addresses.length <= ADDRESSES_MAX &&
  value.addresses.every(isShortString) &&
  isRecord(value.metadata) &&
  Object.keys(value.metadata).length <= METADATA_ENTRIES_MAX &&
  Object.entries(value.metadata).every(([key, text]) => isShortString(key) && isShortString(text))

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const isShortString = (value: unknown): value is string =>
  typeof value === 'string' && value.length <= STRING_LENGTH_MAX

const isId = (value: unknown): value is NodeId =>
  typeof value === 'string' && value.length > 0 && value.length <= ID_LENGTH_MAX

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0
