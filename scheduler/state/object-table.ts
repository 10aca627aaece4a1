/**
 * The table of cluster objects, with lazy secondary indexes. An index is built at its first use. Each later use catches
 * up with the keys written since, so indexes also follow rollbacks, and a write runs no index function.
 *
 * The underlying map stays in insertion order. `select` sorts only the rows that it returns, so reinserting an old row
 * in a rollback moves no other row.
 */

import type { ClusterObject } from '../model/object.ts'
import { objectKey } from '../model/object-key.ts'
import { Table, writtenSince } from './changes.ts'
import { compareObjects } from './order.ts'
import type { IndexFunction, ObjectReader } from './state.ts'

/** The writable interface of the table, for `apply`. */
export type WritableObjects = ObjectReader &
  Pick<Map<string, ClusterObject>, 'set' | 'delete'> & {
    /**
     * Makes `select` order all existing rows by `compareObjects`. Until then, a row that was inserted out of order is
     * listed last.
     */
    sort(): void
  }

/** The keys that have one index value. `rows` caches the result of `select`. */
type Bucket = { readonly keys: Set<string>; rows: readonly ClusterObject[] | null }

type Index = {
  version: number
  readonly valueByKey: Map<string, string>
  readonly buckets: Map<string, Bucket>
}

const NONE: readonly ClusterObject[] = []

export class ObjectTable extends Table<string, 'object'> implements WritableObjects {
  readonly #indexes = new Map<IndexFunction, Index>()
  /**
   * The insertion sequence number of each key. It breaks ties of `compareObjects`, as the stable sort of a snapshot
   * does.
   */
  readonly #positions = new Map<string, number>()
  #nextPosition = 0
  /**
   * The keys inserted out of order since the last `sort`, and all keys inserted after them. They are listed last, in
   * insertion order.
   */
  readonly #unsorted = new Set<string>()
  /** The greatest row ever written, by `compareObjects`. */
  #greatest: ClusterObject | null = null

  override set(key: string, row: ClusterObject): this {
    const isInOrder = this.#greatest === null || compareObjects(this.#greatest, row) <= 0
    if (isInOrder) this.#greatest = row
    if (!this.has(key)) {
      this.#positions.set(key, this.#nextPosition++)
      if (!isInOrder || this.#unsorted.size > 0) this.#unsorted.add(key)
    }
    return super.set(key, row)
  }

  override delete(key: string): boolean {
    this.#positions.delete(key)
    this.#unsorted.delete(key)
    return super.delete(key)
  }

  /** Visits only the unsorted keys, to invalidate the cached selections that contain them. */
  override sort(): void {
    for (const key of this.#unsorted) this.noteWrite(key)
    this.#unsorted.clear()
  }

  select(index: IndexFunction, value: string): readonly ClusterObject[] {
    const bucket = this.#catchUp(index).get(value)
    return bucket === undefined ? NONE : (bucket.rows ?? this.#fill(bucket))
  }

  indexValues(index: IndexFunction): ReadonlyMap<string, unknown> {
    return this.#catchUp(index)
  }

  #fill(bucket: Bucket): readonly ClusterObject[] {
    bucket.rows = [...bucket.keys].sort((a, b) => this.#compare(a, b)).map(key => this.get(key)!)
    return bucket.rows
  }

  #compare(a: string, b: string): number {
    const isLast = this.#unsorted.has(a)
    if (isLast !== this.#unsorted.has(b)) return isLast ? 1 : -1
    const order = isLast ? 0 : compareObjects(this.get(a)!, this.get(b)!)
    return order || this.#positions.get(a)! - this.#positions.get(b)!
  }

  #catchUp(valueOfRow: IndexFunction): ReadonlyMap<string, Bucket> {
    const index = this.#indexes.get(valueOfRow) ?? { version: -1, valueByKey: new Map(), buckets: new Map() }
    if (index.version === this.version) return index.buckets
    for (const key of writtenSince(this, index.version, () => index.valueByKey.keys())) {
      const row = this.get(key)
      reindex(index, key, row && valueOfRow(row))
    }
    index.version = this.version
    this.#indexes.set(valueOfRow, index)
    return index.buckets
  }
}

const reindex = ({ valueByKey, buckets }: Index, key: string, value: string | undefined): void => {
  const previous = valueByKey.get(key)
  if (previous !== undefined) {
    const bucket = buckets.get(previous)!
    bucket.rows = null
    if (previous === value) return
    valueByKey.delete(key)
    bucket.keys.delete(key)
    if (bucket.keys.size === 0) buckets.delete(previous)
  }
  if (value === undefined) return
  valueByKey.set(key, value)
  buckets.set(value, { keys: (buckets.get(value)?.keys ?? new Set<string>()).add(key), rows: null })
}

/**
 * Returns the whole table, in insertion order. Only snapshots and forks need it, and a tidy test keeps other source
 * files from calling it.
 */
export const allObjects = (state: { readonly objects: ObjectReader }): ReadonlyMap<string, ClusterObject> =>
  state.objects as ObjectTable

/**
 * Like `writtenSince`, but a reader that is too far behind gets only the keys from `known` and `relevant`, instead of
 * all keys.
 */
export const objectsWrittenSince = (
  objects: ObjectReader,
  version: number,
  known: () => Iterable<string>,
  relevant: () => readonly ClusterObject[],
): Iterable<string> =>
  (objects instanceof ObjectTable ? objects.writtenSince(version) : null) ??
  new Set([...known(), ...relevant().map(({ spec }) => objectKey(spec))])
