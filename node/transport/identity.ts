/**
 * A node's identity: an Ed25519 key that is generated once and stored in the data directory. The peer id is derived
 * from it.
 */
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Failure, messageOf } from '../diagnostics/errors.ts'
import { writeDurably } from '../files/atomic-write.ts'
import type { PeerId } from './transport.ts'

export type Identity = {
  readonly peerId: PeerId
  /** libp2p's protobuf form of the private key. Never logged, never sent. */
  readonly privateKey: Uint8Array
}

const FILE = 'identity.key'

const parseIdentity = async (privateKey: Uint8Array): Promise<Identity> => {
  const [{ privateKeyFromProtobuf }, { peerIdFromPrivateKey }] = await Promise.all([
    import('@libp2p/crypto/keys'),
    import('@libp2p/peer-id'),
  ])
  const key = privateKeyFromProtobuf(privateKey)
  // A sign-and-verify self-test. The file stores the private and the public key side by side, so after a bit flip the
  // node would have an id that it cannot prove.
  const sample = Buffer.from('who I am')
  if (!(await key.publicKey.verify(sample, await key.sign(sample))))
    throw new Error('the private key does not match the public key')
  return { peerId: peerIdFromPrivateKey(key).toString(), privateKey }
}

export const generateIdentity = async (): Promise<Identity> => {
  const { generateKeyPair, privateKeyToProtobuf } = await import('@libp2p/crypto/keys')
  return parseIdentity(privateKeyToProtobuf(await generateKeyPair('Ed25519')))
}

/**
 * Returns the signature in base64. `text` must state its purpose (domain separation), so that the signature is useless
 * elsewhere.
 */
export const signedBy = async ({ privateKey }: Identity, text: string): Promise<string> => {
  const { privateKeyFromProtobuf } = await import('@libp2p/crypto/keys')
  return Buffer.from(await privateKeyFromProtobuf(privateKey).sign(Buffer.from(text))).toString('base64')
}

/** Returns false for a malformed peer id or signature too. */
export const isSignedBy = async (peer: PeerId, text: string, signature: string): Promise<boolean> => {
  const { peerIdFromString } = await import('@libp2p/peer-id')
  try {
    const { publicKey } = peerIdFromString(peer)
    return (await publicKey?.verify(Buffer.from(text), Buffer.from(signature, 'base64'))) === true
  } catch {
    return false
  }
}

const isMissing = (thrown: unknown): boolean => (thrown as NodeJS.ErrnoException).code === 'ENOENT'

/**
 * Loads the data directory's identity. At the first start it is generated, and durable before it is returned. Throws
 * E_DISK_DAMAGED for a corrupt key: a new key would make this a different node, so an operator must decide.
 */
export const loadIdentity = async (dataDirectory: string): Promise<Identity> => {
  const path = join(dataDirectory, FILE)
  const saved = await readFile(path).catch((error: unknown) => {
    if (isMissing(error)) return null
    const message = `the node's key ${path} cannot be read`
    throw new Failure('E_DISK_FAILED', { message, why: messageOf(error), cause: error })
  })
  if (saved === null) {
    const identity = await generateIdentity()
    await mkdir(dataDirectory, { recursive: true, mode: 0o700 })
    await writeDurably(dataDirectory, FILE, identity.privateKey)
    return identity
  }
  return parseIdentity(saved).catch((cause: unknown) => {
    throw new Failure('E_DISK_DAMAGED', {
      message: `the node's key ${path} is damaged`,
      why: 'without it this node cannot authenticate to its peers',
      try: `restore the file from a backup, or move ${dataDirectory} away and join as a new node`,
      cause,
    })
  })
}
