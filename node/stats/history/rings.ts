/** Ring buffers with one value per minute, for the last hours. A metric of one series takes 1,440 bytes. */
import {
  type HistoryQuery,
  METRICS,
  type Metric,
  MINUTES_MAX,
  type Series,
  toFloats,
} from '../../peers/history-message.ts'

/** An absent value leaves a gap. */
export type Sample = { readonly [Name in Metric]?: number }

/**
 * Bounds the values at 17 MB. At the limit, a new series evicts the least recently written one if that is idle, and is
 * dropped otherwise. Plain LRU would evict every series in every minute, because all are written in a cycle.
 */
export const SERIES_MAX = 2_000

type Ring = { writtenMinute: number; readonly columns: Map<Metric, Float32Array> }

const gaps = (length: number): Float32Array => new Float32Array(length).fill(Number.NaN)

export class Rings {
  /** In the order of their last write. */
  readonly #rings = new Map<string, Ring>()
  /** The newest minute that the rings cover. */
  lastMinute = 0

  write(minute: number, samples: ReadonlyMap<string, Sample>): void {
    this.#moveTo(minute)
    for (const [key, sample] of samples) {
      if (!this.#admits(key, minute)) continue
      for (const metric of METRICS) {
        const value = sample[metric]
        if (value !== undefined) this.#openColumn(key, metric, minute)[minute % MINUTES_MAX] = value
      }
    }
  }

  /** Returns the requested series that exist. */
  read({ keys, firstMinute, minutes }: HistoryQuery): readonly Series[] {
    const length = Math.min(minutes, MINUTES_MAX)
    const from = Math.max(firstMinute, this.lastMinute - MINUTES_MAX + 1)
    const to = Math.min(firstMinute + length - 1, this.lastMinute)
    const unroll = (column: Float32Array): Uint8Array => {
      const values = gaps(length)
      for (let minute = from; minute <= to; minute++)
        values[minute - firstMinute] = column[minute % MINUTES_MAX]!
      return new Uint8Array(values.buffer)
    }
    return keys.flatMap(key => {
      const columns = [...(this.#rings.get(key)?.columns ?? [])].map(([metric, column]) => [
        metric,
        unroll(column),
      ])
      return columns.length === 0 ? [] : [{ key, columns: Object.fromEntries(columns) }]
    })
  }

  /** Returns all series with their columns in ring order, for `restore`. The bytes are not copied. */
  dump(): readonly Series[] {
    return [...this.#rings].map(([key, { columns }]) => ({
      key,
      columns: Object.fromEntries(
        [...columns].map(([metric, { buffer }]) => [metric, new Uint8Array(buffer)]),
      ),
    }))
  }

  restore(lastMinute: number, all: readonly Series[]): void {
    this.lastMinute = lastMinute
    for (const { key, columns } of all)
      for (const metric of METRICS) {
        const column = columns[metric]
        if (column !== undefined) this.#openColumn(key, metric, lastMinute).set(toFloats(column))
      }
  }

  /** A series is idle if it has no sample in this minute or the previous one. */
  #admits(key: string, minute: number): boolean {
    if (this.#rings.size < SERIES_MAX || this.#rings.has(key)) return true
    return this.#rings.values().next().value!.writtenMinute < minute - 1
  }

  #openColumn(key: string, metric: Metric, minute: number): Float32Array {
    const ring = this.#rings.get(key) ?? { writtenMinute: minute, columns: new Map() }
    ring.writtenMinute = minute
    this.#rings.delete(key)
    this.#rings.set(key, ring)
    if (this.#rings.size > SERIES_MAX) this.#rings.delete(this.#rings.keys().next().value!)
    const column = ring.columns.get(metric) ?? gaps(MINUTES_MAX)
    ring.columns.set(metric, column)
    return column
  }

  /** Clears the positions between the old and the new minute. If the clock was set back, they hold the future. */
  #moveTo(minute: number): void {
    const after = Math.min(minute, this.lastMinute)
    const distance = Math.min(MINUTES_MAX, Math.abs(minute - this.lastMinute))
    this.lastMinute = minute
    for (const [key, { writtenMinute, columns }] of this.#rings) {
      if (distance === MINUTES_MAX || minute - writtenMinute >= MINUTES_MAX) this.#rings.delete(key)
      else
        for (const column of columns.values())
          for (let step = 1; step <= distance; step++) column[(after + step) % MINUTES_MAX] = Number.NaN
    }
  }
}
