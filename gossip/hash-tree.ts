/**
 * A hash tree over the member list, for anti-entropy: two nodes compare hashes to find the members on which they
 * disagree. Members are grouped into buckets ("parts") by the leading hex digits of the hash of their id. A part's hash
 * is the sum of its members' hashes.
 */
import { hashString, mixBits } from './hash.ts'
import { contentOf, type Member, type NodeId } from './member.ts'

/**
 * The hash of one part. `path` has up to DEPTH_MAX hex digits. The empty path is the root, which covers all members.
 */
export type TreeHash = readonly [path: string, hash: number]

/** Gives 256 leaves, with about four members each in a cluster of a thousand. */
export const DEPTH_MAX = 2
const DIGITS = '0123456789abcdef'
/** The index in `#sums` of the first part at each depth. */
const STARTS = [0, 1, 17] as const
const PARTS = 273

export class HashTree {
  readonly #sums = new Uint32Array(PARTS)

  add(member: Member): void {
    this.#change(member, hashMember(member))
  }

  remove(member: Member): void {
    this.#change(member, -hashMember(member))
  }

  /** Returns 0 for a part without members. */
  hash(path: string): number {
    return this.#sums[indexOf(path)] as number
  }

  #change(member: Member, hash: number): void {
    const path = pathOf(member.id)
    for (let depth = 0; depth <= DEPTH_MAX; depth++) {
      const index = indexOf(path.slice(0, depth))
      this.#sums[index] = (this.#sums[index] as number) + hash
    }
  }
}

/** The path of the leaf that contains a node. */
export const pathOf = (id: NodeId): string =>
  (mixBits(hashString(id)) >>> 24).toString(16).padStart(DEPTH_MAX, '0')

/** A member's contribution to the hash of a part, or 0 if the member is not in that part. */
export const partHash = (member: Member, path: string): number =>
  pathOf(member.id).startsWith(path) ? hashMember(member) : 0

export const childrenOf = (path: string): readonly string[] => [...DIGITS].map(digit => path + digit)

const indexOf = (path: string): number =>
  (STARTS[path.length] as number) + (path === '' ? 0 : Number.parseInt(path, 16))

/** Memoizes `hashMember`. That is safe because members are immutable. */
const hashes = new WeakMap<Member, number>()

/** Hashes all fields of a member. */
const hashMember = (member: Member): number => {
  const cached = hashes.get(member)
  if (cached !== undefined) return cached
  const { id, incarnation, state } = member
  // The hashes are summed. Without `mixBits`, similar changes to two members could cancel out.
  const hash = mixBits(hashString(`${id} ${incarnation} ${state} ${contentOf(member)}`))
  hashes.set(member, hash)
  return hash
}

export const isPart = (value: unknown): value is TreeHash =>
  Array.isArray(value) &&
  value.length === 2 &&
  typeof value[0] === 'string' &&
  /^[0-9a-f]{0,2}$/.test(value[0]) &&
  Number.isSafeInteger(value[1]) &&
  value[1] >= 0
