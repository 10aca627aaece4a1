/**
 * Docker keeps the last two files of 10 MB of what a container prints (`json-file`), and tells neither that it dropped one nor how
 * many lines were in it. What is left shows it: it is at least one file long, and begins too late.
 */
import type { LogLine } from '../runtime.ts'

/** A file is closed before the record that would not fit. */
const FILE_BYTES = 0.95 * 10_000_000
/** What `{"log":"…","stream":"stdout","time":"…"}` adds to a record, whose payload has the time in it. */
const RECORD_BYTES = 40
/** A whole file was printed before, so it took about as long as the first that is left. */
const SHARE_OF_FILE_TIME = 0.5

export type StampedRecord = { readonly atMs: number; readonly payload: Buffer }

/** Reads no more than one file. `startedAtMs`: of the container. */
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

/** What each byte grows by in JSON, in which the engine writes `<`, `>` and `&` like control characters. */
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
