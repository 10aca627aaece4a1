/** ACME Renewal Information (ARI, RFC 9773): the server suggests when to renew, for example before it revokes a certificate. */
import type { X509Certificate } from 'node:crypto'
import type { Clock } from '../async/clock.ts'
import { parseIdentifiers } from '../ca/certificate.ts'
import { transientError } from './order-error.ts'
import { openSession, parseJson, parseRetryAfterMs } from './session.ts'
import type { AcmeServer } from './settings.ts'

export type RenewalInfo = {
  readonly startMs: number
  readonly endMs: number
  /** The delay before the next poll. Null if the server sends no `Retry-After`. */
  readonly retryAfterMs: number | null
}

/** Returns null if the server does not support ARI. Throws OrderError. */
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

/**
 * Builds the ARI identifier from the authority key identifier and the serial number (RFC 9773 §4.1). Null if the
 * certificate lacks the former.
 */
export const buildCertificateId = ({ raw }: X509Certificate): string | null => {
  const { authorityKeyId, serial } = parseIdentifiers(raw)
  return authorityKeyId && `${authorityKeyId.toString('base64url')}.${serial.toString('base64url')}`
}
