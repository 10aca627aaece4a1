/**
 * Seeded hashing. The scheduler uses it instead of random numbers, so that equal inputs give equal choices on all
 * nodes.
 */

const mix = (hash: number): number => {
  let h = hash
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b)
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35)
  return (h ^ (h >>> 16)) >>> 0
}

/** FNV-1a over UTF-16 code units, with MurmurHash3's finalizer. Returns an unsigned 32-bit integer. */
export const hashText = (text: string, seed: number): number => new TextHash(seed).add(text).value

/** An incremental `hashText`, for a string that arrives in chunks. */
export class TextHash {
  #hash: number

  constructor(seed: number) {
    this.#hash = (0x811c9dc5 ^ seed) >>> 0
  }

  add(text: string): this {
    let h = this.#hash
    for (let i = 0; i < text.length; i++) h = Math.imul(h ^ text.charCodeAt(i), 0x01000193)
    this.#hash = h
    return this
  }

  get value(): number {
    return mix(this.#hash)
  }
}

/** Hashes two integers. */
export const hashNumbers = (a: number, b: number): number => mix(Math.imul(a ^ 0x9e3779b9, 0x01000193) ^ b)
