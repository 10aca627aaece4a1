/** Metrics about the validity of each hostname's TLS certificate, whether issued through ACME or uploaded. */
import { type State, sitesByHost, sitesOf } from '../../../scheduler/index.ts'
import { findUploadedCertificate } from '../../acme/names.ts'
import { type CertificateReport, createCertificateReporter } from '../../acme/report.ts'
import type { DialectDeps } from '../../api/dialect.ts'
import { type Family, familiesOf } from './text.ts'

const toSeconds = (atMs: number | null): number | null => (atMs === null ? null : atMs / 1_000)

export const certificateFamilies = async (
  state: State,
  { vault, clock }: Pick<DialectDeps, 'vault' | 'clock'>,
): Promise<readonly Family[]> => {
  const describe = createCertificateReporter(state, vault, clock.wallMs())
  const reports: (CertificateReport & { readonly host: string })[] = []
  for (const [host, sites] of sitesByHost(sitesOf(state))) {
    const secured = sites.filter(({ https }) => https !== 'off')
    const uploaded = findUploadedCertificate(state, host)?.spec.name
    const site = secured.find(({ certificate }) => certificate === `config/${uploaded}`) ?? secured[0]
    const report = site === undefined ? null : await describe(site)
    if (report !== null) reports.push({ ...report, host: host || '*' })
  }
  return familiesOf(reports, { host: ({ host }) => host }, [
    [
      'tutti_certificate_expiry_timestamp_seconds',
      'When the certificate of a hostname expires, in Unix time.',
      ({ endsMs }) => toSeconds(endsMs),
    ],
    [
      'tutti_certificate_not_before_timestamp_seconds',
      'When the certificate of a hostname became valid, in Unix time.',
      ({ beganMs }) => toSeconds(beganMs),
    ],
    [
      'tutti_certificate_problem',
      'Whether the last order or renewal for a hostname failed, or its uploaded key pair is invalid.',
      ({ problem }) => problem !== null,
    ],
  ])
}
