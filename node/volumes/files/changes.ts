/**
 * Decides which files have changed since they were last copied. rsync compares only size and mtime, and so misses a
 * write in the same timestamp tick, a write through mmap, and a file with a fixed mtime that replaces another.
 *
 * A stamp is a hash of a file's path, inode, size and ctime. It is remembered only if any later write must change it:
 * the ctime is not recent (git's "racily clean" rule), and the file's pages have been written back, after which a write
 * through mmap faults and updates the ctime. Files without a remembered stamp are compared by content.
 */
import { hash } from 'node:crypto'
import { stat, statfs } from 'node:fs/promises'
import type { ListedFile } from './listing.ts'

/** Covers the coarsest timestamps, and a write that is still in progress. */
const SETTLED_SECONDS = 5
/** Linux writes a dirty page back after about 30 s (vm.dirty_expire_centisecs). */
const WRITTEN_BACK_SECONDS = 600
/** tmpfs never writes back, so writes through mmap may never update the ctime. */
const TMPFS_MAGIC = 0x01021994
/** Smaller files may be stored inline, without any block. */
const HOLE_BYTES_MIN = 4_096
/** Beyond this, the least recently updated copy loses its stamps, and is compared by content. */
const COPIES_MAX = 256

/** A set of strings that takes 8 bytes for each, because a volume may have millions of files. */
export class HashSet {
  readonly #sorted: BigUint64Array

  constructor(hashes: readonly bigint[] = []) {
    this.#sorted = BigUint64Array.from(hashes).sort()
  }

  get size(): number {
    return this.#sorted.length
  }

  has(value: bigint): boolean {
    let [low, high] = [0, this.#sorted.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#sorted[middle] ?? 0n) < value) low = middle + 1
      else high = middle
    }
    return this.#sorted[low] === value
  }
}

export const hashText = (text: string): bigint => hash('sha256', text, 'buffer').readBigUInt64LE()

export const hashStamp = ({ path, version }: ListedFile): bigint => hashText(`${version} ${path}`)

/** Stamps with an earlier ctime, in seconds, may be remembered: `afterSync` only if the file is flushed before it is read. */
export type Horizon = { readonly always: number; readonly afterSync: number }

/** Call it before listing `root`. It reads the system's clock, which is the one that sets ctimes. */
export const findHorizon = async (root: string): Promise<Horizon> => {
  const nowSeconds = Date.now() / 1_000
  if ((await statfs(root)).type === TMPFS_MAGIC) return { always: 0, afterSync: 0 }
  return { always: nowSeconds - WRITTEN_BACK_SECONDS, afterSync: nowSeconds - SETTLED_SECONDS }
}

export type Changes = {
  /** The stamps to remember once the copy is complete. */
  readonly stamps: HashSet
  /** The hashes of the paths that need no comparison. */
  readonly unchanged: HashSet
  /** Equal for two listings with the same stamps. */
  readonly digest: bigint
  readonly totalBytes: number
  readonly allocatedBytes: number
  readonly largestBytes: number
  /** Whether any file is sparse. If none is, zeros stay allocated, as a database expects of its preallocated log. */
  readonly hasHoles: boolean
}

export const findChanges = async (
  listing: AsyncIterable<readonly ListedFile[]>,
  known: HashSet,
  { horizon, onChanged }: { readonly horizon: number; onChanged?(file: ListedFile): void },
): Promise<Changes> => {
  const stamps: bigint[] = []
  const unchanged: bigint[] = []
  const sums = { digest: 0n, totalBytes: 0, allocatedBytes: 0, largestBytes: 0, hasHoles: false }
  for await (const files of listing)
    for (const file of files) {
      const stamp = hashStamp(file)
      const isKnown = known.has(stamp)
      if (isKnown) unchanged.push(hashText(file.path))
      else onChanged?.(file)
      if (isKnown || file.ctimeSeconds < horizon) stamps.push(stamp)
      sums.hasHoles ||= file.bytes - file.allocatedBytes >= HOLE_BYTES_MIN
      sums.digest ^= stamp
      sums.totalBytes += file.bytes
      sums.allocatedBytes += file.allocatedBytes / file.links
      sums.largestBytes = Math.max(sums.largestBytes, file.bytes)
    }
  return { ...sums, stamps: new HashSet(stamps), unchanged: new HashSet(unchanged) }
}

/** The stamps of the source files that each copy holds. They are in memory, so a restart costs one full comparison. */
export class StampMemory {
  readonly #byPath = new Map<string, { readonly identity: string; readonly stamps: HashSet }>()

  /** Forgets the stamps too, so that an interrupted update leaves none. */
  async take(copy: string, source: string): Promise<HashSet> {
    const entry = this.#byPath.get(copy)
    this.#byPath.delete(copy)
    return entry?.identity === (await identify(copy, source)) ? entry.stamps : new HashSet()
  }

  async put(copy: string, source: string, stamps: HashSet): Promise<void> {
    this.#byPath.set(copy, { identity: await identify(copy, source), stamps })
    const [oldest = copy] = this.#byPath.keys()
    if (this.#byPath.size > COPIES_MAX) this.#byPath.delete(oldest)
  }
}

/** Changes when the copy is recreated or renamed, as by an activation. */
const identify = async (copy: string, source: string): Promise<string> => {
  const { ino, ctimeNs } = await stat(copy, { bigint: true })
  return `${ino} ${ctimeNs} ${source}`
}
