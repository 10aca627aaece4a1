/** Reports the state of certificates, for `tutti sites`, `tutti doctor` and the metrics. */
import { type ClusterObject, findHostNamespaces, type SiteView, type State } from '../../scheduler/index.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Vault } from '../secrets/vault.ts'
import { chooseChallenge, type DnsProvider, readDnsProviders } from './dns/providers.ts'
import { coversHost, findDefect, formatTime, formatWrongHost, loadKeyPair } from './key-pair.ts'
import { findUploadedCertificate, secretNameOf, statusOf } from './names.ts'

export type CertificateReport = {
  /** The validity period of the certificate. Null if there is no certificate yet. */
  readonly beganMs: number | null
  readonly endsMs: number | null
  /** Whether the cluster orders and renews the certificate through ACME. */
  readonly isOrdered: boolean
  /**
   * Why the certificate is missing, cannot be renewed, or would be rejected by clients. Null if there is no problem.
   */
  readonly problem: string | null
}

type Described = Omit<CertificateReport, 'isOrdered'>

const NONE: Described = { beganMs: null, endsMs: null, problem: null }

/**
 * Returns a function that describes a site's certificate. That function returns null if the site has no certificate and
 * needs none.
 */
export const createCertificateReporter = (
  state: State,
  vault: Pick<Vault, 'open'>,
  nowMs: number,
): ((site: Pick<SiteView, 'host' | 'certificate' | 'https'>) => Promise<CertificateReport | null>) => {
  let providers: Promise<readonly DnsProvider[]> | null = null

  /** `subject` names the secret in error messages. */
  const describe = async (row: ClusterObject, host: string, subject: string): Promise<Described> => {
    const { pair, problem } = await loadKeyPair(row, vault).catch(thrown => ({
      pair: null,
      problem: messageOf(thrown),
    }))
    if (pair === null) return { ...NONE, problem: `${subject} is not usable: ${problem}` }
    const validity = { beganMs: pair.leaf.validFromDate.getTime(), endsMs: pair.leaf.validToDate.getTime() }
    if (problem !== null)
      return { ...validity, problem: `${subject} is not usable, so an earlier version is served: ${problem}` }
    return {
      ...validity,
      problem: coversHost(pair, host) ? findDefect(pair, nowMs) : formatWrongHost(pair, host),
    }
  }

  const describeOrdered = async (host: string): Promise<CertificateReport> => {
    const row = state.objects.get(`config/${secretNameOf(host)}`)
    const described = row === undefined ? NONE : await describe(row, host, `the secret ${row.spec.name}`)
    if (host.startsWith('*.')) {
      providers ??= readDnsProviders(state, vault)
      const challenge = chooseChallenge(await providers, host, findHostNamespaces(state, host)[0] ?? '')
      if (challenge.type === 'none') return { ...described, isOrdered: false, problem: challenge.reason }
    }
    const status = statusOf(state, host)
    if (status === null || status.problem === null) return { ...described, isOrdered: true }
    const failed = described.endsMs === null ? '' : 'the renewal failed: '
    const problem = `${failed}${status.problem}; next attempt at ${formatTime(status.nextMs)}`
    return { ...described, isOrdered: true, problem }
  }

  return async ({ host, certificate, https }) => {
    if (https === 'off') return null
    const named = state.objects.get(certificate ?? '')
    // The certificate may come from another site with the same hostname. That site may be in another namespace, so
    // its secret is not named.
    const row = named ?? (host === '' ? undefined : findUploadedCertificate(state, host))
    if (row === undefined) return host === '' ? null : describeOrdered(host)
    const subject = named === undefined ? "the secret of the hostname's owner" : `the secret ${row.spec.name}`
    return { ...(await describe(row, host, subject)), isOrdered: false }
  }
}
