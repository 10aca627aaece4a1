/**
 * Crypto for the Noise protocol that caches one KeyObject per session key. The default implementation passes raw key
 * bytes to node:crypto for every record, and importing them takes longer than encrypting 10 KB.
 */
import { createCipheriv, createDecipheriv, createSecretKey, type KeyObject } from 'node:crypto'
import type { ICryptoInterface } from '@libp2p/noise'
import { defaultCrypto } from '@libp2p/noise/crypto'

const CIPHER = 'chacha20-poly1305'
const TAG_BYTES = 16
/** Below this size the default implementation, which then uses WebAssembly, is faster. */
const NATIVE_BYTES_MIN = 512

/** Keyed by the key's byte array, which a Noise session retains for its whole life and never mutates. */
const prepared = new WeakMap<Uint8Array, KeyObject>()

const keyOf = (bytes: Uint8Array): KeyObject => {
  const known = prepared.get(bytes)
  if (known !== undefined) return known
  const key = createSecretKey(bytes)
  prepared.set(bytes, key)
  return key
}

export const noiseCrypto: ICryptoInterface = {
  ...defaultCrypto,
  chaCha20Poly1305Encrypt(plaintext, nonce, ad, k) {
    if (plaintext.byteLength < NATIVE_BYTES_MIN)
      return defaultCrypto.chaCha20Poly1305Encrypt(plaintext, nonce, ad, k)
    const cipher = createCipheriv(CIPHER, keyOf(k), nonce, { authTagLength: TAG_BYTES })
    cipher.setAAD(ad, { plaintextLength: plaintext.byteLength })
    const sealed = cipher.update(plaintext.subarray())
    return Buffer.concat([sealed, cipher.final(), cipher.getAuthTag()])
  },
  chaCha20Poly1305Decrypt(ciphertext, nonce, ad, k, dst) {
    if (ciphertext.byteLength < NATIVE_BYTES_MIN)
      return defaultCrypto.chaCha20Poly1305Decrypt(ciphertext, nonce, ad, k, dst)
    const bytes = ciphertext.subarray()
    const length = bytes.byteLength - TAG_BYTES
    const decipher = createDecipheriv(CIPHER, keyOf(k), nonce, { authTagLength: TAG_BYTES })
    decipher.setAAD(ad, { plaintextLength: length })
    decipher.setAuthTag(bytes.subarray(length))
    const opened = decipher.update(bytes.subarray(0, length))
    // Throws if the authentication tag is wrong. A stream cipher buffers nothing, so `final` returns no data.
    decipher.final()
    return opened
  },
}
