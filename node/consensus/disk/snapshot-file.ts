/**
 * The snapshot file format: an 8-byte magic number, a header, then chunks. The header and each chunk are framed by a
 * length and a CRC. Each CRC is seeded with the previous one, which detects swapped chunks. Because the previous CRC is
 * stored in the file, each chunk can be read and verified on its own.
 */
import { type FileHandle, open } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import type { SnapshotMetadata } from '../../../raft/index.ts'
import type { SnapshotBytes, StoredSnapshot } from '../storage.ts'

const MAGIC = Buffer.from('TUTTISN2', 'latin1')
/** Format 1 has unchained CRCs. It can still be read. */
const V1_MAGIC = Buffer.from('TUTTISN1', 'latin1')
const CHUNK_BYTES = 256 * 1024
const FRAME_HEAD_BYTES = 8
/** The header size limit, well above what the largest Raft configuration needs. */
const HEADER_BYTES_MAX = 16 * 1024 * 1024

type Header = { readonly meta: SnapshotMetadata; readonly bytes: number }

export type SnapshotFile = {
  readonly meta: SnapshotMetadata
  readonly bytes: number
  /** Reads at most `bytesMax` bytes from `offset`, up to the end of the chunk. Throws if the chunk is corrupt. */
  read(offset: number, bytesMax: number): Promise<SnapshotBytes>
  close(): Promise<void>
}

/** Creates and syncs the file. The caller syncs the directory. */
export const writeSnapshotFile = async (path: string, { meta, data }: StoredSnapshot): Promise<void> => {
  const file = await open(path, 'w', 0o600)
  try {
    const header: Header = { meta, bytes: data.byteLength }
    const [head, ...rest] = framed(Buffer.from(JSON.stringify(header)), 0)
    await file.writeFile(Buffer.concat([MAGIC, head, ...rest]))
    let crc = head.readUInt32BE(4)
    for (let offset = 0; offset < data.byteLength; offset += CHUNK_BYTES) {
      const [chunkHead, chunk] = framed(data.subarray(offset, offset + CHUNK_BYTES), crc)
      crc = chunkHead.readUInt32BE(4)
      await file.writeFile(Buffer.concat([chunkHead, chunk]))
    }
    await file.sync()
  } finally {
    await file.close()
  }
}

/** Throws if the header or the length is wrong. Chunks are checked when they are read. */
export const openSnapshotFile = async (path: string): Promise<SnapshotFile> => {
  const file = await open(path, 'r')
  try {
    return await readHeader(file)
  } catch (thrown) {
    await file.close()
    throw thrown
  }
}

/** Reads and checks the whole snapshot. */
export const readSnapshotFile = async (path: string): Promise<StoredSnapshot> => {
  const file = await openSnapshotFile(path)
  try {
    const data = new Uint8Array(file.bytes)
    for (let offset = 0; offset < file.bytes; ) {
      const read = await file.read(offset, CHUNK_BYTES)
      data.set(read.data, offset)
      offset += read.data.byteLength
    }
    return { meta: file.meta, data }
  } finally {
    await file.close()
  }
}

const readHeader = async (file: FileHandle): Promise<SnapshotFile> => {
  const start = await bytesAt(file, 0, MAGIC.byteLength + FRAME_HEAD_BYTES)
  const magic = start.subarray(0, MAGIC.byteLength)
  const isChained = magic.equals(MAGIC)
  if (!isChained && !magic.equals(V1_MAGIC)) throw new Error('the file is not a snapshot')
  const length = start.readUInt32BE(MAGIC.byteLength)
  if (length > HEADER_BYTES_MAX) throw new Error('the header has an invalid length')
  const first = MAGIC.byteLength + FRAME_HEAD_BYTES + length
  const text = await frameAt(file, MAGIC.byteLength, length, 0)
  const { meta, bytes }: Header = JSON.parse(String(text))
  const { size } = await file.stat()
  const chunks = Math.ceil(bytes / CHUNK_BYTES)
  const expectedSize = first + bytes + chunks * FRAME_HEAD_BYTES
  if (size !== expectedSize) throw new Error(`the file has ${size} bytes instead of ${expectedSize}`)

  const startOf = (chunk: number): number => first + chunk * (FRAME_HEAD_BYTES + CHUNK_BYTES)
  const priorFrameAt = (chunk: number): number => (chunk === 0 ? MAGIC.byteLength : startOf(chunk - 1))
  const read = async (offset: number, bytesMax: number): Promise<SnapshotBytes> => {
    if (offset >= bytes) return { data: new Uint8Array(0), isLast: true }
    const chunk = Math.floor(offset / CHUNK_BYTES)
    const begin = chunk * CHUNK_BYTES
    const seed = isChained ? (await bytesAt(file, priorFrameAt(chunk) + 4, 4)).readUInt32BE(0) : 0
    const whole = await frameAt(file, startOf(chunk), Math.min(CHUNK_BYTES, bytes - begin), seed)
    const data = whole.subarray(offset - begin, offset - begin + bytesMax)
    return { data, isLast: offset + data.byteLength >= bytes }
  }
  return { meta, bytes, read, close: () => file.close() }
}

const framed = (bytes: Uint8Array, seed: number): readonly [Buffer, Uint8Array] => {
  const head = Buffer.alloc(FRAME_HEAD_BYTES)
  head.writeUInt32BE(bytes.byteLength, 0)
  head.writeUInt32BE(crc32(bytes, seed), 4)
  return [head, bytes]
}

const frameAt = async (file: FileHandle, at: number, length: number, seed: number): Promise<Buffer> => {
  const frame = await bytesAt(file, at, FRAME_HEAD_BYTES + length)
  const bytes = frame.subarray(FRAME_HEAD_BYTES)
  if (frame.readUInt32BE(0) !== length || crc32(bytes, seed) !== frame.readUInt32BE(4))
    throw new Error(`wrong checksum at byte ${at}`)
  return bytes
}

const bytesAt = async (file: FileHandle, at: number, length: number): Promise<Buffer> => {
  const bytes = Buffer.alloc(length)
  const { bytesRead } = await file.read(bytes, 0, length, at)
  if (bytesRead < length) throw new Error('the file is truncated')
  return bytes
}
