/** The state of certificates, for `tutti sites`, `tutti doctor` and the metrics. */
import { type ClusterObject, findHostNamespaces, type SiteView, type State } from '../../scheduler/index.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Vault } from '../secrets/vault.ts'
import { chooseChallenge, type DnsProvider, readDnsProviders } from './dns/providers.ts'
import { coversHost, findDefect, formatTime, formatWrongHost, loadKeyPair } from './key-pair.ts'
import { findUploadedCertificate, secretNameOf, statusOf } from './names.ts'

export type CertificateReport = {
  /** The validity of the certificate. Null: there is none yet. */
  readonly beganMs: number | null
  readonly endsMs: number | null
  /** The cluster orders and renews it. */
  readonly isOrdered: boolean
  /** Why there is none or no newer one, or why clients reject it. Null: nothing is wrong. */
  readonly problem: string | null
}

type Described = Omit<CertificateReport, 'isOrdered'>

const NONE: Described = { beganMs: null, endsMs: null, problem: null }

/** The returned function describes the certificate of a site. Null: the site has none, and needs none. */
export const createCertificateReporter = (
  state: State,
  vault: Pick<Vault, 'open'>,
  nowMs: number,
): ((site: Pick<SiteView, 'host' | 'certificate' | 'https'>) => Promise<CertificateReport | null>) => {
  let providers: Promise<readonly DnsProvider[]> | null = null

  /** `subject`: how the secret is called in a problem. */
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
    // Another site of the hostname may bring the certificate, and that site may be of another namespace.
    const row = named ?? (host === '' ? undefined : findUploadedCertificate(state, host))
    if (row === undefined) return host === '' ? null : describeOrdered(host)
    const subject = named === undefined ? "the secret of the hostname's owner" : `the secret ${row.spec.name}`
    return { ...(await describe(row, host, subject)), isOrdered: false }
  }
}
