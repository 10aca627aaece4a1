/**
 * The file `raft.tail` holds the sequence number of the last committed SQLite transaction, which distinguishes a torn
 * write from a lost one. It is written after each commit, before the commit is acknowledged. It is exact as long as the
 * machine stays up, even if the process is killed. After a power loss it may be too low, because it is synced only when
 * the log is idle.
 */
import { closeSync, fdatasyncSync, openSync, readSync, writeFileSync, writeSync } from 'node:fs'
import { crc32 } from 'node:zlib'

export type LastWriteFile = {
  /** Returns the sequence number, or null if the file is corrupt and so proves nothing. */
  read(): number | null
  write(sequence: number): void
  /** Syncs the file if it has changed. Called when the log is idle. */
  sync(): void
  /** Copies the content to a new file and syncs it. The caller syncs the directory. */
  copyTo(path: string): void
  close(): void
}

const FORMAT = 2
/** The layout: format version, sequence number, and a CRC of both. */
const BYTES = 1 + 8 + 4
/** The size of format 1, which has only the sequence number and a CRC. */
const V1_BYTES = 8 + 4

export const openLastWriteFile = (path: string): LastWriteFile => {
  closeSync(openSync(path, 'a', 0o600))
  const file = openSync(path, 'r+')
  let isSynced = true
  return {
    read() {
      const bytes = Buffer.alloc(BYTES)
      return decodeLastWrite(bytes.subarray(0, readSync(file, bytes, 0, BYTES, 0)))
    },
    write(sequence) {
      writeSync(file, encodeLastWrite(sequence), 0, BYTES, 0)
      isSynced = false
    },
    sync() {
      if (!isSynced) fdatasyncSync(file)
      isSynced = true
    },
    copyTo(path) {
      const bytes = Buffer.alloc(BYTES)
      writeFileSync(path, bytes.subarray(0, readSync(file, bytes, 0, BYTES, 0)), { mode: 0o600, flush: true })
    },
    close: () => closeSync(file),
  }
}

const encodeLastWrite = (sequence: number): Buffer => {
  const bytes = Buffer.alloc(BYTES)
  bytes.writeUInt8(FORMAT, 0)
  bytes.writeDoubleBE(sequence, 1)
  bytes.writeUInt32BE(crc32(bytes.subarray(0, 9)), 9)
  return bytes
}

/** A new file is empty, and decodes as 0 (no transaction yet). */
const decodeLastWrite = (bytes: Buffer): number | null => {
  if (bytes.byteLength === 0) return 0
  if (bytes.byteLength === V1_BYTES)
    return crc32(bytes.subarray(0, 8)) === bytes.readUInt32BE(8) ? bytes.readDoubleBE(0) : null
  if (bytes.byteLength !== BYTES || bytes[0] !== FORMAT) return null
  return crc32(bytes.subarray(0, 9)) === bytes.readUInt32BE(9) ? bytes.readDoubleBE(1) : null
}
