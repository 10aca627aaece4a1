/**
 * Checks SQLite's write-ahead log before SQLite opens it. SQLite reads up to the first bad frame and drops the rest
 * silently. That is right for an interrupted write, and wrong for damage. With `synchronous = FULL`, a transaction
 * starts only after the fsync of the one before it. So a bad frame followed by a later transaction was durable once,
 * and may have been acknowledged. Format: sqlite.org/fileformat2.html, "The Write-Ahead Log".
 */

/** What follows the last complete transaction in the file. */
export type WalTail =
  /** The file ends with a complete transaction, or is empty. */
  | { readonly type: 'clean' }
  /** A torn write: an incomplete transaction. `raft.tail` shows whether it was acknowledged. */
  | { readonly type: 'torn'; readonly atByte: number }
  /** A durable transaction is corrupt at frame `frame` of `frames`, counted from 1. Frame 0 is the header. */
  | { readonly type: 'damaged'; readonly frame: number; readonly frames: number }

const HEADER_BYTES = 32
const FRAME_HEADER_BYTES = 24
const MAGIC = 0x377f0682
/** The lowest bit of the magic number gives the byte order of the checksum. */
const BIG_ENDIAN_BIT = 1

type Sum = readonly [number, number]

type File = {
  readonly bytes: Buffer
  readonly isBigEndian: boolean
  readonly frameBytes: number
  readonly frames: number
}

export const inspectWal = (bytes: Buffer, pageBytes: number): WalTail => {
  if (bytes.byteLength === 0) return { type: 'clean' }
  if (bytes.byteLength < HEADER_BYTES) return { type: 'torn', atByte: 0 }
  const frameBytes = FRAME_HEADER_BYTES + pageBytes
  const frames = Math.floor((bytes.byteLength - HEADER_BYTES) / frameBytes)
  const isBigEndian = (bytes.readUInt32BE(0) & BIG_ENDIAN_BIT) === BIG_ENDIAN_BIT
  const file = { bytes, isBigEndian, frameBytes, frames }
  if (!isHeaderValid(file, pageBytes)) return classify(file, 0, 0)
  let sum = sumAt(bytes, 24)
  let end = 0
  for (let frame = 1; frame <= frames; frame++) {
    const next = sumOfFrame(file, frame, sum)
    if (!hasSalt(file, frame, 0) || !isSame(next, storedSum(file, frame))) return classify(file, frame, end)
    sum = next
    if (isCommit(file, frame)) end = frame
  }
  const endByte = startOf(file, end + 1)
  return bytes.byteLength === endByte ? { type: 'clean' } : { type: 'torn', atByte: endByte }
}

const isHeaderValid = ({ bytes, isBigEndian }: File, pageBytes: number): boolean =>
  (bytes.readUInt32BE(0) & ~BIG_ENDIAN_BIT) === MAGIC &&
  bytes.readUInt32BE(8) === pageBytes &&
  isSame(checksum(bytes, 0, 24, isBigEndian, [0, 0]), sumAt(bytes, 24))

/**
 * Classifies a break of the checksum chain at frame `broken`. Later frames can still be verified on their own, because
 * each is seeded with the checksum stored in the previous frame. A valid frame after the broken transaction proves
 * corruption.
 */
const classify = (file: File, broken: number, end: number): WalTail => {
  const first = Math.max(1, broken)
  // If the header is broken, frames can only be compared with each other.
  const salted = broken === 0 ? 1 : 0
  let hasSeenCommit = false
  for (let frame = first; frame <= file.frames; frame++) {
    if (!hasSalt(file, frame, salted)) continue
    const before = frame === 1 ? null : storedSum(file, frame - 1)
    if (hasSeenCommit && before !== null && isSame(sumOfFrame(file, frame, before), storedSum(file, frame)))
      return { type: 'damaged', frame: broken, frames: file.frames }
    if (isCommit(file, frame)) hasSeenCommit = true
  }
  return { type: 'torn', atByte: startOf(file, end + 1) }
}

const startOf = ({ frameBytes }: File, frame: number): number => HEADER_BYTES + (frame - 1) * frameBytes

/** Whether `frame` has the same salt as frame `other`. Frame 0 is the header. */
const hasSalt = (file: File, frame: number, other: number): boolean => {
  const at = startOf(file, frame) + 8
  const otherAt = other === 0 ? 16 : startOf(file, other) + 8
  return file.bytes.compare(file.bytes, otherAt, otherAt + 8, at, at + 8) === 0
}

/** Whether the frame is a commit frame. Only the last frame of a transaction records the database size. */
const isCommit = (file: File, frame: number): boolean =>
  file.bytes.readUInt32BE(startOf(file, frame) + 4) !== 0

const storedSum = (file: File, frame: number): Sum => sumAt(file.bytes, startOf(file, frame) + 16)

const sumAt = (bytes: Buffer, at: number): Sum => [bytes.readUInt32BE(at), bytes.readUInt32BE(at + 4)]

const sumOfFrame = (file: File, frame: number, before: Sum): Sum => {
  const { bytes, isBigEndian, frameBytes } = file
  const at = startOf(file, frame)
  const headerSum = checksum(bytes, at, at + 8, isBigEndian, before)
  return checksum(bytes, at + FRAME_HEADER_BYTES, at + frameBytes, isBigEndian, headerSum)
}

/** SQLite's checksum: two running sums over pairs of words. */
const checksum = (bytes: Buffer, from: number, to: number, isBigEndian: boolean, before: Sum): Sum => {
  const view = new DataView(bytes.buffer, bytes.byteOffset + from, to - from)
  let [first, second] = before
  for (let at = 0; at < to - from; at += 8) {
    first = (first + view.getUint32(at, !isBigEndian) + second) >>> 0
    second = (second + view.getUint32(at + 4, !isBigEndian) + first) >>> 0
  }
  return [first, second]
}

const isSame = (left: Sum, right: Sum): boolean => left[0] === right[0] && left[1] === right[1]
