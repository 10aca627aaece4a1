/** The wire and disk encoding: msgpack, inside size limits. The only file that imports msgpackr. */
import assert from 'node:assert'
import { Packr } from 'msgpackr'
import { Failure } from '../diagnostics/errors.ts'

/** No frame between nodes is larger. Larger values are sent in chunks. */
export const FRAME_BYTES_MAX = 4 * 1024 * 1024

const packr = new Packr({
  useRecords: false,
  variableMapSize: true,
  mapsAsObjects: true,
  int64AsType: 'number',
})

/** Results are slices of one buffer, which msgpackr grows to twelve times the longest text and never shrinks. Each result keeps it alive. */
const BUFFER_BYTES_MAX = 2 * 1024 * 1024
const BUFFER_BYTES_MIN = 8 * 1024

/** Only for plain data: no Map, Set or class instance. */
export const encode = (value: unknown): Uint8Array => {
  const bytes = packr.pack(value)
  if (bytes.buffer.byteLength <= BUFFER_BYTES_MAX) return bytes
  packr.useBuffer(Buffer.allocUnsafeSlow(BUFFER_BYTES_MIN))
  return Buffer.from(bytes)
}

const ITEMS_PER_STEP = 100

/** The same bytes in short steps, for a record with long lists. Nothing in it may change meanwhile. */
export function* encodeSteps(
  record: Readonly<Record<string, unknown>>,
): Generator<undefined, Uint8Array, undefined> {
  const fields = Object.entries(record)
  assert(fields.length < 16, 'a longer record has another head')
  const parts: Uint8Array[] = [Uint8Array.of(0x80 | fields.length)]
  for (const [name, value] of fields) {
    parts.push(encode(name))
    if (!Array.isArray(value)) parts.push(encode(value))
    else {
      parts.push(encode(new Array(value.length).fill(0)).subarray(0, listHeadBytes(value.length)))
      for (let from = 0; from < value.length; from += ITEMS_PER_STEP) {
        const items = value.slice(from, from + ITEMS_PER_STEP)
        parts.push(encode(items).subarray(listHeadBytes(items.length)))
        yield
      }
    }
    yield
  }
  const whole = Buffer.allocUnsafeSlow(parts.reduce((sum, { byteLength }) => sum + byteLength, 0))
  let length = 0
  for (const part of parts) {
    whole.set(part, length)
    length += part.byteLength
    yield
  }
  return whole
}

/** Of msgpack: the length of a list comes before its items. */
const listHeadBytes = (length: number): number => (length < 16 ? 1 : length < 2 ** 16 ? 3 : 5)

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
