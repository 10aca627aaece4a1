/** Splits a byte stream into lines, and takes the tail of a sequence. */

/**
 * Longer lines are split. In JSON a control character takes six bytes, and the encoded line must still fit the CLI's
 * line limit (4 Mi characters) and a frame between two nodes.
 */
export const LINE_BYTES_MAX = 512 * 1024

const LINE_FEED = 10

export class LineCutter {
  readonly #bytesMax: number
  /** The start of an incomplete line. */
  #open: Buffer[] = []
  #openBytes = 0

  constructor(bytesMax = LINE_BYTES_MAX) {
    this.#bytesMax = bytesMax
  }

  /** Yields the lines that these bytes complete. The bytes are copied, so the caller may reuse the buffer. */
  *feed(bytes: Buffer): Generator<string> {
    let at = 0
    while (at < bytes.length) {
      const free = this.#bytesMax - this.#openBytes
      const end = bytes.indexOf(LINE_FEED, at)
      const isWhole = end >= 0 && end - at <= free
      const stop = isWhole ? end : Math.min(bytes.length, at + free)
      this.#open.push(Buffer.from(bytes.subarray(at, stop)))
      this.#openBytes += stop - at
      at = isWhole ? stop + 1 : stop
      if (isWhole || (this.#openBytes === this.#bytesMax && at < bytes.length)) yield this.#take()
    }
  }

  /** Yields the final unterminated line, if there is one. */
  *end(): Generator<string> {
    if (this.#openBytes > 0) yield this.#take()
  }

  get isOpen(): boolean {
    return this.#openBytes > 0
  }

  #take(): string {
    const line = Buffer.concat(this.#open).toString('utf8')
    this.#open = []
    this.#openBytes = 0
    return line
  }
}

/** The last `count` values, held in memory until the end is reached. */
export async function* lastOf<T>(values: AsyncIterable<T>, count: number): AsyncGenerator<T> {
  const ring: T[] = []
  let total = 0
  for await (const value of values) if (count > 0) ring[total++ % count] = value
  for (let at = Math.max(0, total - count); at < total; at++) yield ring[at % count] as T
}
