/**
 * The format of an encrypted value: `TS1`, the key id, a nonce, then the AES-256-GCM ciphertext and tag. The names of
 * the secret and of its entry are authenticated data, so a value cannot be moved to another secret.
 */
import { createCipheriv, createDecipheriv, createHash } from 'node:crypto'

export type Key = {
  /** 16 hex digits, derived from a hash of `bytes`. */
  readonly id: string
  readonly bytes: Uint8Array
}

/** Identifies one entry of a secret. */
export type ValueName = {
  /** The name of the config (secret) object, including its namespace. */
  readonly name: string
  /** The entry's key within that object. */
  readonly key: string
}

const CIPHER = 'aes-256-gcm'
const MAGIC = Buffer.from('TS1')
export const KEY_BYTES = 32
const ID_BYTES = 8
export const NONCE_BYTES = 12
const TAG_BYTES = 16
const HEAD_BYTES = MAGIC.byteLength + ID_BYTES + NONCE_BYTES

export const keyOf = (bytes: Uint8Array): Key => ({
  id: createHash('sha256')
    .update('tutti key of secrets')
    .update(bytes)
    .digest('hex')
    .slice(0, 2 * ID_BYTES),
  bytes,
})

const associatedData = ({ name, key }: ValueName): Buffer => Buffer.from(JSON.stringify([name, key]))

/** `nonce` must be random, and never reused with the same key. */
export const sealValue = (value: Uint8Array, entry: ValueName, key: Key, nonce: Uint8Array): string => {
  const cipher = createCipheriv(CIPHER, key.bytes, nonce)
  cipher.setAAD(associatedData(entry))
  const head = Buffer.concat([MAGIC, Buffer.from(key.id, 'hex'), nonce])
  return Buffer.concat([head, cipher.update(value), cipher.final(), cipher.getAuthTag()]).toString('base64')
}

/** Returns the id of the key that decrypts a value. Null if the string is not an encrypted value. */
export const keyIdOf = (sealed: string): string | null => {
  const bytes = Buffer.from(sealed, 'base64')
  if (bytes.byteLength < HEAD_BYTES + TAG_BYTES || !bytes.subarray(0, MAGIC.byteLength).equals(MAGIC))
    return null
  return bytes.toString('hex', MAGIC.byteLength, MAGIC.byteLength + ID_BYTES)
}

/** Decrypts a value. Null if it was tampered with, moved to another entry, or encrypted with another key. */
export const openValue = (sealed: string, entry: ValueName, key: Key): Uint8Array | null => {
  const bytes = Buffer.from(sealed, 'base64')
  if (keyIdOf(sealed) !== key.id) return null
  const decipher = createDecipheriv(CIPHER, key.bytes, bytes.subarray(HEAD_BYTES - NONCE_BYTES, HEAD_BYTES))
  decipher.setAAD(associatedData(entry))
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES))
  try {
    return Buffer.concat([decipher.update(bytes.subarray(HEAD_BYTES, -TAG_BYTES)), decipher.final()])
  } catch {
    return null
  }
}
