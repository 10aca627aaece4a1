/** A buffered reader for framed protocols: returns the requested number of bytes, however the stream is chunked. */

export type ByteReader = {
  /** Returns null if the stream ends before `count` bytes. */
  exactly(count: number): Promise<Buffer | null>
  /** Returns the available bytes: at least one and at most `countMax`. Returns null if the stream has ended. */
  some(countMax: number): Promise<Buffer | null>
}

export const createByteReader = (source: AsyncIterable<Uint8Array>): ByteReader => {
  const chunks = source[Symbol.asyncIterator]()
  let rest: Buffer = Buffer.alloc(0)

  const more = async (): Promise<boolean> => {
    const next = await chunks.next()
    if (next.done === true) return false
    const chunk = Buffer.from(next.value.buffer, next.value.byteOffset, next.value.byteLength)
    rest = rest.byteLength === 0 ? chunk : Buffer.concat([rest, chunk])
    return true
  }
  const take = (count: number): Buffer => {
    const taken = rest.subarray(0, count)
    rest = rest.subarray(count)
    return taken
  }

  return {
    async exactly(count) {
      while (rest.byteLength < count) if (!(await more())) return null
      return take(count)
    },
    async some(countMax) {
      while (rest.byteLength === 0) if (!(await more())) return null
      return take(countMax)
    },
  }
}
