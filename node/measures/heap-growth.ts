/**
 * Limits the garbage that V8 keeps while large requests arrive. On a large machine V8 lets the young generation grow to 190 MB, and the heap to
 * four times its live size. That makes many small requests faster, but a burst of large ones would triple the node's memory.
 */
import { constants, type NodeGCPerformanceDetail, PerformanceObserver } from 'node:perf_hooks'
import v8 from 'node:v8'

const LARGE_CHUNK_BYTES = 16 * 1024
/** Both semi-spaces. With less, too many short-lived objects are promoted. */
const YOUNG_BYTES_MAX = 8 * 1024 * 1024
/** Of the distance to a heap limit of four times the live size. That is about as much growth as the limited heap is allowed. */
const EARLY_MARKING_PERCENT = 15
const QUIET_MS = 60_000

let restoration: NodeJS.Timeout | null = null

/** V8 reads both flags at each collection. These are their defaults. */
const restore = (): void => {
  restoration = null
  v8.setFlagsFromString('--semi-space-growth-factor=2 --heap-growing-percent=0')
}

/** V8 computes the heap limit only after a major collection, so the first burst would still grow to the old one. This starts that collection early. */
const collectEarlyOnce = (): void => {
  v8.setFlagsFromString(`--incremental-marking-hard-trigger=${EARLY_MARKING_PERCENT}`)
  new PerformanceObserver((list, observer) => {
    const kinds = list.getEntries().map(entry => (entry.toJSON().detail as NodeGCPerformanceDetail).kind)
    if (!kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) return
    observer.disconnect()
    v8.setFlagsFromString('--incremental-marking-hard-trigger=0')
  }).observe({ type: 'gc' })
}

/** Call it for each chunk of a request's body. Small chunks change nothing. */
export const limitHeapGrowth = (chunkBytes: number): void => {
  if (chunkBytes < LARGE_CHUNK_BYTES) return
  const young = v8.getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
  const factor = (young?.space_size ?? 0) < YOUNG_BYTES_MAX ? 2 : 1
  v8.setFlagsFromString(`--semi-space-growth-factor=${factor} --heap-growing-percent=50`)
  if (restoration === null) collectEarlyOnce()
  restoration = restoration?.refresh() ?? setTimeout(restore, QUIET_MS).unref()
}
