/**
 * Detects log lines that were lost to Docker's rotation. The `json-file` driver keeps two files of 10 MB, and does not
 * report that it dropped one, or how many lines it held. The heuristic: the remaining log is at least one file long,
 * and starts too long after the container did.
 */
import type { LogLine } from '../runtime.ts'

/** Slightly under 10 MB, because a file is rotated before the record that would not fit. */
const FILE_BYTES = 0.95 * 10_000_000
/**
 * The JSON overhead of a record, `{"log":"…","stream":"stdout","time":"…"}`. The payload already includes the
 * timestamp.
 */
const RECORD_BYTES = 40
/**
 * A dropped file would have taken about as long to fill as the first remaining one. The initial gap must exceed this
 * share of that time.
 */
const SHARE_OF_FILE_TIME = 0.5

export type StampedRecord = { readonly atMs: number; readonly payload: Buffer }

/** Reads at most one file's worth of records. `startedAtMs` is the container's start time. */
export const lacksBeginning = async (
  records: AsyncIterable<StampedRecord>,
  startedAtMs: number,
): Promise<boolean> => {
  let bytes = 0
  let firstAtMs: number | null = null
  for await (const { atMs, payload } of records) {
    firstAtMs ??= atMs
    bytes += RECORD_BYTES + encodedBytes(payload)
    if (bytes >= FILE_BYTES) return firstAtMs - startedAtMs > SHARE_OF_FILE_TIME * (atMs - firstAtMs)
  }
  return false
}

/**
 * The extra bytes that JSON escaping adds for each byte value. The engine escapes `<`, `>` and `&` like control
 * characters.
 */
const GROWTH = Uint8Array.from({ length: 256 }, (_, byte) => {
  const character = String.fromCharCode(byte)
  if ('"\\\n\r'.includes(character)) return 1
  return byte < 0x20 || '<>&'.includes(character) ? 5 : 0
})

const encodedBytes = (payload: Buffer): number => {
  let bytes = payload.length
  for (let at = 0; at < payload.length; at++) bytes += GROWTH[payload[at] ?? 0] ?? 0
  return bytes
}

export const unknownLoss = (atMs: number): LogLine => ({
  atMs,
  stream: 'gap',
  line: 'earlier lines are missing: the engine keeps 10 to 20 MB, and does not count what it drops',
})
