/**
 * The token format: `tutti1_<id>_<pin>_<secret>`. The pin is a prefix of the hash of the cluster's public key, so that
 * a client can authenticate the cluster before it uses the secret. Secret scanners can find a leaked token by its
 * prefix.
 */
import { createHash, hash, randomBytes } from 'node:crypto'
import { Failure } from '../diagnostics/errors.ts'
import { joinHashOf } from './join-proof.ts'

export type ParsedToken = { readonly id: string; readonly pin: string; readonly secret: string }

const PREFIX = 'tutti1'
const ID_BYTES = 5
/** 26 characters of base32: 130 bits of the SHA-256. */
const PIN_LENGTH = 26
/** 160 bits. */
const SECRET_BYTES = 20
const PATTERN = /^tutti1_([a-z2-7]{8})_([a-z2-7]{26})_([a-z2-7]{32})$/
const ALPHABET = 'abcdefghijklmnopqrstuvwxyz234567'

/** RFC 4648 base32 in lower case without padding. */
const base32 = (bytes: Uint8Array): string => {
  let text = ''
  let bits = 0
  let held = 0
  for (const byte of bytes) {
    held = (held << 8) | byte
    bits += 8
    while (bits >= 5) {
      bits -= 5
      text += ALPHABET[(held >>> bits) & 31]
      held &= (1 << bits) - 1
    }
  }
  return bits === 0 ? text : text + ALPHABET[(held << (5 - bits)) & 31]
}

/** `publicKey` is the cluster's raw Ed25519 key in base64, as in the replicated state. */
export const pinOf = (publicKey: string): string =>
  base32(createHash('sha256').update(Buffer.from(publicKey, 'base64')).digest()).slice(0, PIN_LENGTH)

/** Returns the stored hash of an API token's secret, in hex. A secret of 160 random bits needs no slow hash. */
export const hashSecret = (secret: string): string => hash('sha256', secret)

export type NewToken = {
  readonly id: string
  /** The full token. It contains the secret, and is displayed only once. */
  readonly text: string
  /** The hash to store if this is an API token. */
  readonly secretHash: string
  /** The hash to store if this is a join token. A token is only ever one of the two. */
  readonly joinHash: string
}

/** Generates a token for the cluster with this public key. */
export const createToken = (publicKey: string): NewToken => {
  const id = base32(randomBytes(ID_BYTES))
  const secret = base32(randomBytes(SECRET_BYTES))
  const text = [PREFIX, id, pinOf(publicKey), secret].join('_')
  return { id, text, secretHash: hashSecret(secret), joinHash: joinHashOf(secret) }
}

/** Throws E_JOIN_TOKEN_MALFORMED. The error does not echo the input, which may be a secret. */
export const parseToken = (text: string): ParsedToken => {
  const match = PATTERN.exec(text)
  if (match === null) {
    throw new Failure('E_JOIN_TOKEN_MALFORMED', {
      message: 'that is not a join token',
      why: 'a token has the form tutti1_<id>_<cluster>_<secret>; this value is incomplete, mistyped or something else',
      try: 'on any member: tutti token create',
    })
  }
  return { id: match[1] as string, pin: match[2] as string, secret: match[3] as string }
}
