/** The wire and disk encoding, MessagePack, and its size limits. This is the only file that imports msgpackr. */
import assert from 'node:assert'
import { Packr } from 'msgpackr'
import { Failure } from '../diagnostics/errors.ts'

/** The largest frame between nodes. Larger values are sent in chunks. */
export const FRAME_BYTES_MAX = 4 * 1024 * 1024

const packr = new Packr({
  useRecords: false,
  variableMapSize: true,
  mapsAsObjects: true,
  int64AsType: 'number',
})

/**
 * msgpackr returns slices of one shared buffer, which it grows to twelve times the longest string and never shrinks.
 * Every slice keeps that buffer alive, so `encode` replaces it above this size.
 */
const BUFFER_BYTES_MAX = 2 * 1024 * 1024
const BUFFER_BYTES_MIN = 8 * 1024

/** Accepts only plain data: no Map, Set or class instance. */
export const encode = (value: unknown): Uint8Array => {
  const bytes = packr.pack(value)
  if (bytes.buffer.byteLength <= BUFFER_BYTES_MAX) return bytes
  packr.useBuffer(Buffer.allocUnsafeSlow(BUFFER_BYTES_MIN))
  return Buffer.from(bytes)
}

const ITEMS_PER_STEP = 100

/**
 * Produces the same bytes as `encode`, but yields often, so that a record with long arrays does not block the event
 * loop. The record must not change meanwhile.
 */
export function* encodeSteps(
  record: Readonly<Record<string, unknown>>,
): Generator<undefined, Uint8Array, undefined> {
  const fields = Object.entries(record)
  assert(fields.length < 16, 'a fixmap holds at most 15 fields')
  const parts: Uint8Array[] = [Uint8Array.of(0x80 | fields.length)]
  for (const [name, value] of fields) {
    parts.push(encode(name))
    if (!Array.isArray(value)) parts.push(encode(value))
    else {
      parts.push(encode(new Array(value.length).fill(0)).subarray(0, arrayHeaderBytes(value.length)))
      for (let from = 0; from < value.length; from += ITEMS_PER_STEP) {
        const items = value.slice(from, from + ITEMS_PER_STEP)
        parts.push(encode(items).subarray(arrayHeaderBytes(items.length)))
        yield
      }
    }
    yield
  }
  const result = Buffer.allocUnsafeSlow(parts.reduce((sum, { byteLength }) => sum + byteLength, 0))
  let length = 0
  for (const part of parts) {
    result.set(part, length)
    length += part.byteLength
    yield
  }
  return result
}

/** The size of the MessagePack header that precedes an array of this length. */
const arrayHeaderBytes = (length: number): number => (length < 16 ? 1 : length < 2 ** 16 ? 3 : 5)

/**
 * Throws `E_INVALID` for bytes that are not msgpack. Msgpackr never allocates more than the bytes can fill, and refuses nesting that
 * exceeds the stack. The result is untrusted: check its shape. Byte arrays in it share the memory of `bytes`.
 */
export const decode = (bytes: Uint8Array): unknown => {
  try {
    return packr.unpack(bytes)
  } catch (cause) {
    throw new Failure('E_INVALID', 'the bytes are not a valid message', { cause })
  }
}
