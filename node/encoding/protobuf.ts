/**
 * Encodes and decodes Protocol Buffers messages field by field, without a schema. This is the only file that imports
 * protons-runtime.
 */
import { type Reader, reader, writer } from 'protons-runtime'

/** One decoded field. Its value is a number for wire types 0, 1 and 5, and bytes for wire type 2. */
export type Part = { readonly field: number; readonly value: number | Buffer }

/**
 * Counts the values of one untrusted message, including nested ones. Throws once there are too many, before they are
 * decoded.
 */
export type CountValue = () => void

export const createValueCounter = (valuesMax: number, tooMany: () => Error): CountValue => {
  let count = 0
  return () => {
    if (++count > valuesMax) throw tooMany()
  }
}

/** Decodes one level of a message. The fields share the memory of `bytes`. Throws an Error for malformed input. */
export const partsOf = (bytes: Uint8Array, countValue?: CountValue): readonly Part[] => {
  const source = reader(bytes)
  const parts: Part[] = []
  while (source.pos < source.len) {
    countValue?.()
    const tag = source.uint32()
    parts.push({ field: tag >>> 3, value: readValue(source, tag & 7) })
  }
  return parts
}

const viewOf = ({ buffer, byteOffset, length }: Uint8Array): Buffer => Buffer.from(buffer, byteOffset, length)

const readValue = (source: Reader, wireType: number): number | Buffer => {
  if (wireType === 0) return source.int64Number()
  if (wireType === 1) return source.double()
  if (wireType === 2) return viewOf(source.bytes())
  if (wireType === 5) return source.float()
  throw new Error(`proto: illegal wireType ${wireType}`)
}

export const bytesAt = (parts: readonly Part[], field: number): Buffer => {
  const value = parts.findLast(part => part.field === field)?.value
  return value instanceof Buffer ? value : Buffer.alloc(0)
}

export const numberAt = (parts: readonly Part[], field: number): number => {
  const value = parts.findLast(part => part.field === field)?.value
  return typeof value === 'number' ? value : 0
}

/** Decodes a packed repeated field of varints (wire type 0). */
export const decodeVarints = (bytes: Uint8Array, countValue: CountValue): readonly number[] => {
  const source = reader(bytes)
  const numbers: number[] = []
  while (source.pos < source.len) {
    countValue()
    numbers.push(source.int64Number())
  }
  return numbers
}

/**
 * A field to encode. A number in `value` must be a non-negative integer. A bigint may be negative, and has up to 64
 * bits.
 */
export type WrittenPart =
  | { readonly field: number; readonly value: number | bigint | Uint8Array }
  | { readonly field: number; readonly double: number }

export const messageOf = (parts: readonly WrittenPart[]): Uint8Array => {
  const target = writer()
  for (const part of parts)
    if ('double' in part) target.uint32((part.field << 3) | 1).double(part.double)
    else if (typeof part.value === 'number') target.uint32(part.field << 3).uint64Number(part.value)
    else if (typeof part.value === 'bigint')
      target.uint32(part.field << 3).uint64(BigInt.asUintN(64, part.value))
    else target.uint32((part.field << 3) | 2).bytes(part.value)
  return target.finish()
}
