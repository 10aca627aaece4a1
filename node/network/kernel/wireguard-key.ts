/** This node's key for WireGuard, made at the first start and kept in the data directory. */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { writeDurably } from '../../files/atomic-write.ts'

/** Both in base64, as `wg` has them. */
export type WireguardKey = { readonly privateKey: string; readonly publicKey: string }

const FILE = 'wireguard.key'

/** A damaged file is replaced: the others learn the new public key from this node's row. */
export const loadWireguardKey = async (directory: string): Promise<WireguardKey> => {
  const saved = await readFile(join(directory, FILE), 'utf8').catch(() => '')
  const known = keyOf(saved.trim())
  if (known !== null) return known
  const made = rawOf(generateKeyPairSync('x25519').privateKey)
  await writeDurably(directory, FILE, `${made.privateKey}\n`)
  return made
}

/** What stands before the 32 bytes of an X25519 key in PKCS #8 (RFC 8410). */
const PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex')

const keyOf = (privateKey: string): WireguardKey | null => {
  const bytes = Buffer.from(privateKey, 'base64')
  if (bytes.length !== 32) return null
  const key = Buffer.concat([PREFIX, bytes])
  return rawOf(createPrivateKey({ key, format: 'der', type: 'pkcs8' }))
}

const rawOf = (privateKey: KeyObject): WireguardKey => {
  const { d = '' } = privateKey.export({ format: 'jwk' })
  const { x = '' } = createPublicKey(privateKey).export({ format: 'jwk' })
  const base64 = (text: string) => Buffer.from(text, 'base64url').toString('base64')
  return { privateKey: base64(d), publicKey: base64(x) }
}
