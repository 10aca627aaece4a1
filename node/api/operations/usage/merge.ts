/** Merges the usage histories of several nodes. Pure. */
import { MACHINE_KEY, METRICS, type Metric, type Series, toFloats } from '../../../peers/history-message.ts'

/** One value per minute, oldest first. Null is a gap. */
export type Columns = Readonly<Record<Metric, readonly (number | null)[]>>

const sum = (a: number, b: number): number => a + b

/** Nodes measure their own share of the usage, but each counts the pods of the whole cluster. */
const COMBINE: Readonly<Record<Metric, (a: number, b: number) => number>> = {
  cpuMillis: sum,
  memoryBytes: sum,
  requests: sum,
  errors: sum,
  readyPods: Math.min,
  desiredPods: Math.min,
}

export class MergedHistory {
  readonly #minutes: number
  /** By metric and series key. */
  readonly #columns = new Map<string, Float64Array>()

  constructor(minutes: number) {
    this.#minutes = minutes
  }

  add({ key, columns }: Series): void {
    for (const metric of METRICS) {
      const column = columns[metric]
      if (column === undefined) continue
      const merged = this.#columns.get(`${metric} ${key}`) ?? new Float64Array(this.#minutes).fill(Number.NaN)
      this.#columns.set(`${metric} ${key}`, merged)
      toFloats(column)
        .subarray(0, this.#minutes)
        .forEach((value, at) => {
          if (Number.isFinite(value))
            merged[at] = Number.isNaN(merged[at]) ? value : COMBINE[metric](merged[at]!, value)
        })
    }
  }

  /** Nodes store no zeros for requests. With `isServed`, a minute without requests is 0 if any node took a sample. */
  columnsOf(key: string, { isServed }: { readonly isServed: boolean }): Columns {
    const sampled = this.#columns.get(`requests ${MACHINE_KEY}`)
    const columnOf = (metric: Metric): readonly (number | null)[] => {
      const merged = this.#columns.get(`${metric} ${key}`)
      const isCount = isServed && (metric === 'requests' || metric === 'errors')
      return Array.from({ length: this.#minutes }, (_, at) => {
        const value = merged?.[at] ?? Number.NaN
        if (Number.isNaN(value)) return isCount && Number.isFinite(sampled?.[at]) ? 0 : null
        return metric === 'cpuMillis' ? Math.round(value * 10) / 10 : Math.round(value)
      })
    }
    return Object.fromEntries(METRICS.map(metric => [metric, columnOf(metric)])) as Columns
  }
}
