/**
 * Non-cryptographic hashes that are identical on all nodes. Collisions are easy to construct, so do not use them for
 * security.
 */

/** FNV-1a, 32 bits. */
export const hashString = (text: string): number => {
  let hash = 0x811c9dc5
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  return hash
}

/** An avalanche finalizer: flipping one input bit flips each output bit with probability 1/2. */
export const mixBits = (hash: number): number => {
  let bits = Math.imul(hash ^ (hash >>> 16), 0x21f0aaad)
  bits = Math.imul(bits ^ (bits >>> 15), 0x735a2d97)
  return (bits ^ (bits >>> 15)) >>> 0
}
