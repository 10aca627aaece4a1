/**
 * The table of cluster objects, with secondary indexes. An index is built at its first use. Each later use catches up with the keys written
 * since, so it also follows rollbacks, and a write runs no index function.
 */

import type { ClusterObject } from '../model/object.ts'
import { objectKey } from '../model/object-key.ts'
import { Table, writtenSince } from './changes.ts'
import { compareObjects } from './order.ts'
import type { IndexFunction, ObjectReader } from './state.ts'

/** The table as `apply` writes it. */
export type WritableObjects = ObjectReader &
  Pick<Map<string, ClusterObject>, 'set' | 'delete'> & {
    /** Restores the order of `compareObjects`. */
    sort(): void
  }

/** `rows`: the cached result of `select`. */
type Bucket = { readonly keys: Set<string>; rows: readonly ClusterObject[] | null }

type Index = {
  version: number
  readonly valueByKey: Map<string, string>
  readonly buckets: Map<string, Bucket>
}

const NONE: readonly ClusterObject[] = []

export class ObjectTable extends Table<string, 'object'> implements WritableObjects {
  readonly #indexes = new Map<IndexFunction, Index>()
  /** Ascending in the order of the table. */
  readonly #positions = new Map<string, number>()
  #nextPosition = 0
  /** The keys appended since the last sort. Null: older rows may be out of order too. */
  #unsorted: Set<string> | null = null
  /** The highest `createdIndex` at the last sort. */
  #sortedIndex = 0

  override set(key: string, row: ClusterObject): this {
    const before = this.get(key)
    if (before === undefined) this.#positions.set(key, this.#nextPosition++)
    if (before === undefined && row.createdIndex > this.#sortedIndex) this.#unsorted?.add(key)
    else if (before?.createdIndex !== row.createdIndex) this.#unsorted = null
    return super.set(key, row)
  }

  override delete(key: string): boolean {
    this.#positions.delete(key)
    this.#unsorted?.delete(key)
    return super.delete(key)
  }

  /** Runs after each group of commands, so it reads only the new rows, unless a rollback has reinserted an old one. */
  override sort(): void {
    const keys = [...(this.#unsorted ?? this.keys())]
    const sorted = keys.toSorted((a, b) => compareObjects(this.get(a)!, this.get(b)!))
    const firstMoved = sorted.findIndex((key, position) => key !== keys[position])
    for (const key of firstMoved < 0 ? [] : sorted.slice(firstMoved)) {
      this.moveToEnd(key)
      this.#positions.set(key, this.#nextPosition++)
    }
    this.#sortedIndex = this.get(sorted.at(-1) ?? '')?.createdIndex ?? this.#sortedIndex
    this.#unsorted = new Set()
  }

  select(index: IndexFunction, value: string): readonly ClusterObject[] {
    const bucket = this.#catchUp(index).get(value)
    return bucket === undefined ? NONE : (bucket.rows ?? this.#fill(bucket))
  }

  indexValues(index: IndexFunction): ReadonlyMap<string, unknown> {
    return this.#catchUp(index)
  }

  #fill(bucket: Bucket): readonly ClusterObject[] {
    const keys = [...bucket.keys].sort((a, b) => this.#positions.get(a)! - this.#positions.get(b)!)
    bucket.rows = keys.map(key => this.get(key)!)
    return bucket.rows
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

/** The whole table. Only snapshots and forks need it; the tidy test keeps other source files from calling this. */
export const allObjects = (state: { readonly objects: ObjectReader }): ReadonlyMap<string, ClusterObject> =>
  state.objects as ObjectTable

/** As `writtenSince`, but a reader that is too far behind gets only the keys that it knows and those of `relevant`. */
export const objectsWrittenSince = (
  objects: ObjectReader,
  version: number,
  known: () => Iterable<string>,
  relevant: () => readonly ClusterObject[],
): Iterable<string> =>
  (objects instanceof ObjectTable ? objects.writtenSince(version) : null) ??
  new Set([...known(), ...relevant().map(({ spec }) => objectKey(spec))])
