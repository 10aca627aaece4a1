/**
 * Frees the buffers of bulk transfers while they are young. Each byte of a stream is copied into several buffers, which
 * are outside V8's heap and so trigger no minor collection. V8 would instead mark the whole heap after every few
 * megabytes, which takes more CPU time than the transfer itself.
 */

/** The buffers for this many bytes stay well below the growth that starts a major collection. */
const COLLECT_EVERY_BYTES = 1024 * 1024
/** Smaller chunks come with enough objects to trigger minor collections. */
const LARGE_CHUNK_BYTES = 4 * 1024

let streamedBytes = 0

/** Call this for each chunk that a stream sends or receives. Does nothing without `--expose-gc`, which `cli/bin.mjs` sets. */
export const collectStreamBuffers = (chunkBytes: number): void => {
  if (chunkBytes < LARGE_CHUNK_BYTES) return
  streamedBytes += chunkBytes
  if (streamedBytes < COLLECT_EVERY_BYTES) return
  streamedBytes = 0
  globalThis.gc?.({ type: 'minor', execution: 'sync' })
}
