/**
 * Public-key encryption to a node, whose peer id contains its public key: an ephemeral X25519 exchange, then
 * AES-256-GCM. The nodes' Ed25519 keys are converted to X25519, as the age tool does with SSH keys.
 */
import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
  randomBytes,
} from 'node:crypto'
import type { Ed25519PrivateKey } from '@libp2p/interface'
import type { Identity } from './identity.ts'

const CIPHER = 'aes-256-gcm'
const KEY_BYTES = 32
const TAG_BYTES = 16
/** Each message has a key of its own, so the nonce may be constant. */
const NONCE = Buffer.alloc(12)

/** Loaded lazily, when the first secret is used. */
const curve = async () => (await import('@noble/curves/ed25519.js')).ed25519.utils

const base64url = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url')

const publicKeyOf = (raw: Uint8Array): KeyObject =>
  createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'X25519', x: base64url(raw) } })

const rawOf = (key: KeyObject): Buffer => Buffer.from(key.export({ format: 'jwk' }).x as string, 'base64url')

const messageKey = (shared: Uint8Array, ephemeral: Uint8Array, recipient: Uint8Array): Uint8Array =>
  new Uint8Array(
    hkdfSync('sha256', shared, Buffer.concat([ephemeral, recipient]), 'tutti keys of secrets', KEY_BYTES),
  )

const openAs = async (own: Ed25519PrivateKey, sealed: Uint8Array): Promise<Uint8Array | null> => {
  if (sealed.byteLength < KEY_BYTES + TAG_BYTES) return null
  const { toMontgomery, toMontgomerySecret } = await curve()
  const recipient = toMontgomery(own.publicKey.raw)
  // libp2p's private key is the seed, then the public key.
  const secret = toMontgomerySecret(own.raw.subarray(0, KEY_BYTES))
  const key = { kty: 'OKP', crv: 'X25519', x: base64url(recipient), d: base64url(secret) }
  const sender = sealed.subarray(0, KEY_BYTES)
  try {
    const shared = diffieHellman({
      privateKey: createPrivateKey({ format: 'jwk', key }),
      publicKey: publicKeyOf(sender),
    })
    const decipher = createDecipheriv(CIPHER, messageKey(shared, sender, recipient), NONCE)
    decipher.setAuthTag(sealed.subarray(-TAG_BYTES))
    return Buffer.concat([decipher.update(sealed.subarray(KEY_BYTES, -TAG_BYTES)), decipher.final()])
  } catch {
    return null
  }
}

const recoveryKeyOf = async (seed: Uint8Array): Promise<Ed25519PrivateKey> =>
  (await import('@libp2p/crypto/keys')).generateKeyPairFromSeed('Ed25519', seed)

/** Implements `NodeKeys` of `node/secrets/`. */
export const createNodeKeys = ({ privateKey }: Pick<Identity, 'privateKey'>) => ({
  async seal(to: string, data: Uint8Array): Promise<Uint8Array> {
    const { peerIdFromString } = await import('@libp2p/peer-id')
    const { publicKey } = peerIdFromString(to)
    if (publicKey?.type !== 'Ed25519') throw new Error(`the id of node ${to} contains no Ed25519 key`)
    const recipient = (await curve()).toMontgomery(publicKey.raw)
    const ephemeral = generateKeyPairSync('x25519')
    const shared = diffieHellman({ privateKey: ephemeral.privateKey, publicKey: publicKeyOf(recipient) })
    const sender = rawOf(ephemeral.publicKey)
    const cipher = createCipheriv(CIPHER, messageKey(shared, sender, recipient), NONCE)
    return Buffer.concat([sender, cipher.update(data), cipher.final(), cipher.getAuthTag()])
  },
  async open(sealed: Uint8Array): Promise<Uint8Array | null> {
    const { privateKeyFromProtobuf } = await import('@libp2p/crypto/keys')
    return openAs(privateKeyFromProtobuf(privateKey) as Ed25519PrivateKey, sealed)
  },
  async createRecoveryKey(): Promise<{ readonly id: string; readonly secret: Uint8Array }> {
    const secret = randomBytes(KEY_BYTES)
    const { peerIdFromPrivateKey } = await import('@libp2p/peer-id')
    return { id: peerIdFromPrivateKey(await recoveryKeyOf(secret)).toString(), secret }
  },
  openWith: async (secret: Uint8Array, sealed: Uint8Array): Promise<Uint8Array | null> =>
    openAs(await recoveryKeyOf(secret), sealed),
  randomBytes: (length: number): Uint8Array => randomBytes(length),
})
