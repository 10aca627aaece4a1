/** The format of usage history, as nodes store it and send it to each other. */
import { bytes, count, fields, list, only, type ShapeOf, table, text } from './shape.ts'

/** One sample covers a minute of wall time. Minutes are numbered from the Unix epoch. */
export const MINUTE_MS = 60_000
/** The number of minutes that a node retains. */
export const MINUTES_MAX = 360
/** The number of series that one query may name. */
export const SERIES_PER_QUERY_MAX = 50

export const METRICS = ['cpuMillis', 'memoryBytes', 'requests', 'errors', 'readyPods', 'desiredPods'] as const
export type Metric = (typeof METRICS)[number]

/** The series of the whole machine. Its `requests` has a value for every minute in which the node took a sample. */
export const MACHINE_KEY = 'machine'
export const workloadKey = (name: string): string => `workload ${name}`

type Site = { readonly host: string; readonly path?: string }
/** The name of a site in the API, such as `shop.example.com/api`. */
export const siteName = ({ host, path = '/' }: Site): string => `${host || '*'}${path}`
/** The key includes the namespace, so that a hostname's next owner does not see the traffic of the previous one. */
export const siteKey = (namespace: string, site: Site): string => `site ${namespace} ${siteName(site)}`

export const historyQuery = fields({
  keys: list(text, SERIES_PER_QUERY_MAX + 1),
  firstMinute: count,
  minutes: count,
})

/** Each column is a Float32Array with one value per minute, oldest first. NaN is a gap. */
export const series = fields({ key: text, columns: table(bytes) })

/** The content of the cache file. Its columns are in ring order, and end with `lastMinute`. */
export const historyFile = fields({ format: only('1'), lastMinute: count, series: list(series) })

export type HistoryQuery = ShapeOf<typeof historyQuery>
export type Series = ShapeOf<typeof series>

/** Copies the bytes, because a decoded message does not align them. */
export const toFloats = (column: Uint8Array): Float32Array => {
  const length = Math.min(MINUTES_MAX, Math.floor(column.byteLength / Float32Array.BYTES_PER_ELEMENT))
  return new Float32Array(new Uint8Array(column.subarray(0, length * Float32Array.BYTES_PER_ELEMENT)).buffer)
}
