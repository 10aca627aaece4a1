/**
 * Limits V8's heap growth while large requests arrive, more tightly than `cli/bin.mjs` does at all times. Their strings
 * and buffers fill the heap faster than V8 reacts, so a burst of them would multiply the node's memory.
 */
import { constants, type NodeGCPerformanceDetail, PerformanceObserver } from 'node:perf_hooks'
import v8 from 'node:v8'

const LARGE_CHUNK_BYTES = 16 * 1024
/** The limit for both semi-spaces together. With less, too many short-lived objects are promoted. */
const YOUNG_BYTES_MAX = 8 * 1024 * 1024
/**
 * Marking starts after this percentage of the growth that V8's default limit (four times the live size) allows. That
 * roughly equals the growth that the reduced limit allows.
 */
const EARLY_MARKING_PERCENT = 15
const QUIET_MS = 60_000

let restoration: NodeJS.Timeout | null = null

/** V8 reads the flag at each collection. The limit on the old generation stays, because `cli/bin.mjs` sets the same. */
const restore = (): void => {
  restoration = null
  v8.setFlagsFromString('--semi-space-growth-factor=2')
}

/**
 * Triggers one major collection early. V8 recomputes the heap limit only after one, so the first burst would otherwise
 * grow to the old limit.
 */
const collectEarlyOnce = (): void => {
  v8.setFlagsFromString(`--incremental-marking-hard-trigger=${EARLY_MARKING_PERCENT}`)
  new PerformanceObserver((list, observer) => {
    const kinds = list.getEntries().map(entry => (entry.toJSON().detail as NodeGCPerformanceDetail).kind)
    if (!kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) return
    observer.disconnect()
    v8.setFlagsFromString('--incremental-marking-hard-trigger=0')
  }).observe({ type: 'gc' })
}

/** Call this for each chunk of a request body. Small chunks have no effect. */
export const limitHeapGrowth = (chunkBytes: number): void => {
  if (chunkBytes < LARGE_CHUNK_BYTES) return
  const young = v8.getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
  const factor = (young?.space_size ?? 0) < YOUNG_BYTES_MAX ? 2 : 1
  v8.setFlagsFromString(`--semi-space-growth-factor=${factor} --heap-growing-percent=50`)
  if (restoration === null) collectEarlyOnce()
  restoration = restoration?.refresh() ?? setTimeout(restore, QUIET_MS).unref()
}
