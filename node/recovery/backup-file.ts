/**
 * The backup file format: `TUTTIBAK`, a version byte, then frames that each have a length and a CRC. The first frame is
 * a JSON header with the size and digest of the state. The other frames are the encoded state. A backup must be kept
 * secret, because it contains the cluster's private key.
 */
import { crc32 } from 'node:zlib'
import { digestOf, type State } from '../../scheduler/index.ts'
import { decodeState } from '../consensus/store.ts'
import { Failure, messageOf } from '../diagnostics/errors.ts'
import type { BackupHead } from '../dialects/native/schema/api.ts'

export type BackupHeader = Omit<BackupHead, 'type'>

export type Backup = { readonly header: BackupHeader; readonly state: Uint8Array }

const MAGIC = Buffer.from('TUTTIBAK', 'latin1')
const VERSION = 1
const CHUNK_BYTES = 256 * 1024

export const encodeBackup = ({ header, state }: Backup): Uint8Array => {
  const parts: Uint8Array[] = [
    MAGIC,
    Buffer.from([VERSION]),
    ...encodeFrame(Buffer.from(JSON.stringify(header))),
  ]
  for (let offset = 0; offset < state.byteLength; offset += CHUNK_BYTES)
    parts.push(...encodeFrame(state.subarray(offset, offset + CHUNK_BYTES)))
  return Buffer.concat(parts)
}

/**
 * Verifies all checksums and the digest of the state. Throws E_DISK_DAMAGED or E_INVALID. `path` is used only in
 * errors.
 */
export const decodeBackup = (path: string, file: Buffer): Backup & { readonly restored: State } => {
  const body = MAGIC.byteLength + 1
  if (!file.subarray(0, MAGIC.byteLength).equals(MAGIC))
    throw new Failure('E_INVALID', {
      message: `${path} is not a backup of Tutti`,
      why: 'it does not start with the magic bytes of a backup',
      try: 'tutti backup FILE creates one',
    })
  const version = file[MAGIC.byteLength]
  if (version !== VERSION)
    throw new Failure('E_INVALID', {
      message: `${path} is a backup in format ${version ?? 'unknown'}`,
      why: `this version of Tutti reads format ${VERSION}`,
      try: 'restore it with the version of Tutti that created it',
    })
  try {
    const [head, ...chunks] = [...readFrames(file, body)]
    const header: BackupHeader = JSON.parse(String(head))
    const state = Buffer.concat(chunks)
    if (state.byteLength !== header.bytes)
      throw new Error(`it holds ${state.byteLength} bytes of state and should hold ${header.bytes}`)
    const restored = decodeState(state)
    const digest = digestOf(restored)
    if (digest !== header.digest) throw new Error(`its state has the digest ${digest}, not ${header.digest}`)
    return { header, state, restored }
  } catch (thrown) {
    throw new Failure('E_DISK_DAMAGED', {
      message: `the backup ${path} is damaged: ${messageOf(thrown)}`,
      why: 'a cluster restored from it would not be the one that was backed up',
      try: 'take another backup, and check it with: tutti restore --verify FILE',
      cause: thrown,
    })
  }
}

const encodeFrame = (bytes: Uint8Array): readonly Uint8Array[] => {
  const head = Buffer.alloc(8)
  head.writeUInt32BE(bytes.byteLength, 0)
  head.writeUInt32BE(crc32(bytes), 4)
  return [head, bytes]
}

function* readFrames(file: Buffer, from: number): Generator<Buffer> {
  let offset = from
  while (offset < file.byteLength) {
    if (offset + 8 > file.byteLength) throw new Error('it is truncated')
    const end = offset + 8 + file.readUInt32BE(offset)
    const bytes = file.subarray(offset + 8, end)
    if (end > file.byteLength) throw new Error('it is truncated')
    if (crc32(bytes) !== file.readUInt32BE(offset + 4)) throw new Error(`wrong checksum at byte ${offset}`)
    yield bytes
    offset = end
  }
}
