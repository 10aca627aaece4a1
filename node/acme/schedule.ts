/**
 * Computes when the cluster orders the certificate for a hostname. Each hostname has its own backoff and its own
 * `Retry-After`. Pure.
 */
import { backoffMs, type State } from '../../scheduler/index.ts'
import { type CertificateStatus, secretNameOf, statusOf } from './names.ts'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
/** Let's Encrypt allows five failed validations per hostname per hour. */
const REFUSED_BACKOFF = { firstMs: 15 * MINUTE_MS, maxMs: 24 * HOUR_MS }
const TRANSIENT_BACKOFF = { firstMs: MINUTE_MS, maxMs: HOUR_MS }
/** A failed preflight check has not contacted the ACME server, so it can be retried often. */
const PREFLIGHT_RETRY_MS = MINUTE_MS
/** Fractions of the certificate's lifetime after which it is renewed. The remainder leaves time for retries. */
const RENEW_AFTER = 2 / 3
const RENEW_AFTER_MAX = 3 / 4
/**
 * The minimum delay before a renewal, as a fraction of the lifetime. Prevents a loop of orders if a new certificate
 * already looks old, as with a wrong clock.
 */
const RENEWAL_GAP = 0.05

/** Identifies the settings with which an attempt is made. */
export type SettingsVersion = {
  readonly directory: string
  /** Changes whenever the settings of the ACME server or of a DNS provider change. */
  readonly version: number
}

export type Outcome =
  | { readonly type: 'ordered'; readonly beganMs: number; readonly endsMs: number }
  | { readonly type: 'preflight'; readonly problem: string }
  | { readonly type: 'refused' | 'transient'; readonly problem: string; readonly retryAtMs?: number }

/** Returns the time of the next order. 0 means immediately. */
export const computeDueMs = (state: State, host: string, { directory, version }: SettingsVersion): number => {
  const status = statusOf(state, host)
  if (status === null) return 0
  // If a user has removed the certificate's secret, order a new certificate immediately.
  if (status.problem === null) return state.objects.has(`config/${secretNameOf(host)}`) ? status.nextMs : 0
  if (status.settingsVersion === version) return status.nextMs
  // Changed settings trigger an immediate retry. A rate limit still applies, unless the ACME server has changed.
  return status.retryAfter?.directory === directory ? status.retryAfter.untilMs : 0
}

export const statusAfter = (
  before: CertificateStatus | null,
  outcome: Outcome,
  nowMs: number,
  { directory, version }: SettingsVersion,
): CertificateStatus => {
  if (outcome.type === 'ordered') {
    const { beganMs, endsMs } = outcome
    const lifetimeMs = endsMs - beganMs
    const nextMs = Math.max(beganMs + lifetimeMs * RENEW_AFTER, nowMs + lifetimeMs * RENEWAL_GAP)
    return { beganMs, endsMs, problem: null, failures: 0, nextMs }
  }
  const { beganMs = null, endsMs = null, failures = 0 } = before ?? {}
  const failed = { beganMs, endsMs, problem: outcome.problem, settingsVersion: version }
  if (outcome.type === 'preflight') return { ...failed, failures, nextMs: nowMs + PREFLIGHT_RETRY_MS }
  const { firstMs, maxMs } = outcome.type === 'refused' ? REFUSED_BACKOFF : TRANSIENT_BACKOFF
  const { retryAtMs } = outcome
  return {
    ...failed,
    failures: failures + 1,
    nextMs: Math.max(nowMs + backoffMs(firstMs, maxMs, failures), retryAtMs ?? 0),
    ...(retryAtMs === undefined ? {} : { retryAfter: { directory, untilMs: retryAtMs } }),
  }
}

type Window = { readonly startMs: number; readonly endMs: number }

/**
 * Moves the renewal to a random time in the server's suggested window (RFC 9773 §4.2). `random` is between 0 and 1.
 * Returns the same object if nothing changes.
 */
export const statusInWindow = (
  status: CertificateStatus,
  { startMs, endMs }: Window,
  random: number,
): CertificateStatus => {
  const { beganMs, endsMs, problem } = status
  if (problem !== null || beganMs === null || endsMs === null) return status
  if (status.nextMs >= startMs && status.nextMs <= endMs) return status
  const nextMs = Math.min(
    startMs + random * (endMs - startMs),
    beganMs + (endsMs - beganMs) * RENEW_AFTER_MAX,
  )
  return nextMs === status.nextMs ? status : { ...status, nextMs }
}
