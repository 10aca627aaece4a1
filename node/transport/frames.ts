/** Length-prefixed framing of a byte stream: a 4-byte big-endian length, then the payload. This file does no IO. */

const HEADER_BYTES = 4

/** Prepends the length header. */
export const frameOf = (payload: Uint8Array): Uint8Array => {
  const frame = Buffer.allocUnsafe(HEADER_BYTES + payload.byteLength)
  frame.writeUInt32BE(payload.byteLength, 0)
  frame.set(payload, HEADER_BYTES)
  return frame
}

/**
 * Reassembles frames from chunks of any size. Memory grows only with the bytes actually received, never with the length
 * that a header claims, and stays below `bytesMax` plus one chunk.
 */
export class FrameReader {
  readonly #onFrame: (payload: Uint8Array) => void
  readonly #bytesMax: number
  #chunks: Uint8Array[] = []
  #haveBytes = 0
  /** The bytes needed before parsing can continue: a header, or a whole frame. */
  #needBytes = HEADER_BYTES
  #isStopped = false

  constructor(onFrame: (payload: Uint8Array) => void, bytesMax: number) {
    this.#onFrame = onFrame
    this.#bytesMax = bytesMax
  }

  /** Returns false if a header claims more than `bytesMax`. The stream is unusable then. */
  feed(chunk: Uint8Array): boolean {
    if (this.#isStopped) return true
    this.#chunks.push(chunk)
    this.#haveBytes += chunk.byteLength
    if (this.#haveBytes < this.#needBytes) return true
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks)
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    let at = 0
    this.#needBytes = HEADER_BYTES
    while (bytes.byteLength - at >= HEADER_BYTES) {
      const length = view.getUint32(at)
      if (length > this.#bytesMax) return false
      if (bytes.byteLength - at - HEADER_BYTES < length) {
        this.#needBytes = HEADER_BYTES + length
        break
      }
      this.#onFrame(bytes.subarray(at + HEADER_BYTES, at + HEADER_BYTES + length))
      if (this.#isStopped) return true
      at += HEADER_BYTES + length
    }
    this.#chunks = at < bytes.byteLength ? [bytes.subarray(at)] : []
    this.#haveBytes = bytes.byteLength - at
    return true
  }

  /** Discards buffered bytes and ignores further input. Called when the owner abandons the stream. */
  stop(): void {
    this.#isStopped = true
    this.#chunks = []
    this.#haveBytes = 0
  }
}
