/** ACME Renewal Information (ARI, RFC 9773): the server suggests when to renew, for example before it revokes a certificate. */
import type { X509Certificate } from 'node:crypto'
import type { Clock } from '../async/clock.ts'
import { transientError } from './order-error.ts'
import { openSession, parseJson, parseRetryAfterMs } from './session.ts'
import type { AcmeServer } from './settings.ts'

export type RenewalInfo = {
  readonly startMs: number
  readonly endMs: number
  /** When to ask again. Null: the server does not say. */
  readonly retryAfterMs: number | null
}

/** Null: the server does not support ARI. Throws OrderError. */
export type FetchRenewalInfo = (
  server: AcmeServer,
  certificateId: string,
  signal: AbortSignal,
) => Promise<RenewalInfo | null>

export const createRenewalInfoClient =
  (clock: Clock): FetchRenewalInfo =>
  async (server, certificateId, signal) => {
    const session = await openSession({ server, clock, signal })
    const { renewalInfo } = session.directory
    if (renewalInfo === undefined) return null
    const response = await session.get(`${renewalInfo.replace(/\/$/, '')}/${certificateId}`)
    const { start = '', end = '' } =
      parseJson<{ suggestedWindow?: { start?: string; end?: string } }>(response).suggestedWindow ?? {}
    const [startMs, endMs] = [Date.parse(start), Date.parse(end)]
    if (!(startMs < endMs)) throw transientError('the ACME server suggests an invalid renewal window')
    return { startMs, endMs, retryAfterMs: parseRetryAfterMs(response, clock.wallMs()) }
  }

type DerValue = { readonly tag: number; readonly content: Buffer }

/** Splits concatenated DER values (X.690 §8.1). OpenSSL has already parsed the bytes. */
const splitDer = (bytes: Buffer = Buffer.alloc(0)): readonly DerValue[] => {
  const values: DerValue[] = []
  for (let at = 0; at < bytes.length; ) {
    const first = bytes.readUInt8(at + 1)
    const lengthBytes = first < 0x80 ? 0 : first & 0x7f
    const start = at + 2 + lengthBytes
    const end = start + (lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes))
    values.push({ tag: bytes.readUInt8(at), content: bytes.subarray(start, end) })
    at = end
  }
  return values
}

const INTEGER = 0x02
const EXTENSIONS = 0xa3
const KEY_IDENTIFIER = 0x80
/** 2.5.29.35 */
const AUTHORITY_KEY_IDENTIFIER = Buffer.from([0x55, 0x1d, 0x23])

/** The authority key identifier and the serial number (RFC 9773 §4.1). Null: the certificate has no such identifier. */
export const buildCertificateId = ({ raw }: X509Certificate): string | null => {
  const inside = (value: DerValue | undefined): readonly DerValue[] => splitDer(value?.content)
  const fields = inside(inside(splitDer(raw)[0])[0])
  const serial = fields.find(({ tag }) => tag === INTEGER)
  const extension = inside(inside(fields.find(({ tag }) => tag === EXTENSIONS))[0])
    .map(inside)
    .find(([id]) => id?.content.equals(AUTHORITY_KEY_IDENTIFIER))
  const keyId = inside(inside(extension?.at(-1))[0]).find(({ tag }) => tag === KEY_IDENTIFIER)
  return keyId && serial
    ? `${keyId.content.toString('base64url')}.${serial.content.toString('base64url')}`
    : null
}
