/** Where the cluster keeps the certificates of its web sites, and what it knows of them. */
import {
  type ClusterObject,
  defineKind,
  findHostNamespaces,
  findShadowingSites,
  isHostSharedWith,
  namespaceOf,
  type SiteView,
  type State,
  sitesByHost,
  sitesOf,
  wildcardOf,
} from '../../scheduler/index.ts'

/** A config of the user: `directory`, `email` and `ca.crt` of the ACME server. */
export const AUTHORITY = 'site-authority'
/** A secret: the cluster's ACME account key. */
export const ACCOUNT = 'site-account'
export const ACCOUNT_KEY = 'key.pem'

/** The secret with `tls.crt` and `tls.key` that the cluster has ordered. Names cannot contain `*`, so a wildcard has `_`. */
export const secretNameOf = (host: string): string => `site.${host.replace(/^\*/, '_')}`

export const STATUS_KIND = defineKind<CertificateStatus>('certificate')
/** The stored object with the hostname's `CertificateStatus`. It is not encrypted. */
export const statusNameOf = (host: string): string => host.replace(/^\*\./, 'wildcard:')

export type CertificateStatus = {
  /** Null: there is none yet. */
  readonly beganMs: number | null
  readonly endsMs: number | null
  /** Why there is no new one. Null: nothing is wrong. */
  readonly problem: string | null
  /** Failures in a row. */
  readonly failures: number
  /** When the cluster tries again, or renews it. */
  readonly nextMs: number
  /** The version of the settings with which the last attempt failed. */
  readonly settingsVersion?: number
  /** The ACME server with this directory has asked for no request before that time. */
  readonly retryAfter?: { readonly directory: string; readonly untilMs: number }
}

export const statusOf = (state: Pick<State, 'objects'>, host: string): CertificateStatus | null =>
  STATUS_KIND.read(state, statusNameOf(host)) ?? null

/** Names that no public CA certifies (RFC 6761, RFC 6762, RFC 8375). */
const PRIVATE =
  /(?:^|\.)(?:localhost|local|internal|intranet|lan|home|corp|private|test|example|invalid|onion|home\.arpa)$/
const ADDRESS = /^[\d.]+$/
/** Labels hold any text. The name of the secret, which is longer, must be valid too. */
const HOST = /^(?:\*\.)?[a-z0-9][a-z0-9.-]{0,244}[a-z0-9]$/

/** The hostnames and wildcards without an uploaded certificate. `isPublic`: the ACME server is a public CA. */
export const hostsToCertify = (
  state: State,
  { isPublic }: { readonly isPublic: boolean },
): readonly string[] => {
  const sites = sitesOf(state)
  const wanted = sites
    .filter(({ https, problem }) => https !== 'off' && problem === undefined)
    .map(({ host }) => host)
    .filter(host => {
      if (ADDRESS.test(host) || !host.includes('.') || !HOST.test(host)) return false
      return findUploadedCertificate(state, host) === undefined && !(isPublic && PRIVATE.test(host))
    })
  return [...new Set(wanted)]
}

type GivenCertificates = {
  /** Of a served site of the hostname's owner. */
  readonly ofOwner: ClusterObject | undefined
  /** Of a served site of another namespace, or of a denied site of the owner, which needs TLS to say so. */
  readonly fallback: ClusterObject | undefined
}

/** The secrets that sites of exactly this host name. A site whose secret is missing, as clients of other APIs may write it, names none. */
const findGivenCertificates = (state: State, host: string): GivenCertificates => {
  const sites = sitesByHost(sitesOf(state)).get(host) ?? []
  if (sites.every(({ certificate }) => certificate === null))
    return { ofOwner: undefined, fallback: undefined }
  const [owner] = findHostNamespaces(state, host)
  const shadowed = findShadowingSites(sites)
  const isServed = (site: SiteView): boolean => site.problem === undefined && !shadowed.has(site)
  const isOwners = ({ service }: SiteView): boolean => namespaceOf(service) === owner
  const first = (counts: (site: SiteView) => boolean): ClusterObject | undefined =>
    sites
      .filter(counts)
      .map(({ certificate }) => state.objects.get(certificate ?? ''))
      .find(hasKeyPair)
  return {
    ofOwner: first(site => isServed(site) && isOwners(site)),
    fallback: first(site => isServed(site) || (isOwners(site) && site.problem !== undefined)),
  }
}

const hasKeyPair = (row: ClusterObject | undefined): boolean =>
  row?.spec.type === 'config' && 'tls.crt' in row.spec.data && 'tls.key' in row.spec.data

/** The secret that the owner of a hostname has named for it. The cluster then orders none. */
export const findUploadedCertificate = (state: State, host: string): ClusterObject | undefined =>
  findGivenCertificates(state, host).ofOwner

const findOrderedCertificate = (state: State, host: string): ClusterObject | undefined => {
  const row = state.objects.get(`config/${secretNameOf(host)}`)
  return hasKeyPair(row) ? row : undefined
}

/** The secret that a node presents for a server name. No namespace can replace the certificate of another one's hostname. */
export const findCertificate = (state: State, host: string): ClusterObject | null => {
  const own = findGivenCertificates(state, host)
  const preferred = own.ofOwner ?? findOrderedCertificate(state, host)
  if (preferred !== undefined) return preferred
  const wildcard = findGivenCertificates(state, wildcardOf(host))
  // The secret outlasts its site, and is then no longer renewed.
  const hasWildcardSite = sitesByHost(sitesOf(state)).has(wildcardOf(host))
  const ofWildcard =
    wildcard.ofOwner ?? (hasWildcardSite ? findOrderedCertificate(state, wildcardOf(host)) : undefined)
  return ofWildcard ?? findCatchAllCertificate(state, host) ?? own.fallback ?? wildcard.fallback ?? null
}

/** Any namespace may take the catch-all, so its certificate serves other namespaces only if an admin has shared `*` with them. */
const findCatchAllCertificate = (state: State, host: string): ClusterObject | undefined => {
  const { ofOwner, fallback } = findGivenCertificates(state, '')
  const row = ofOwner ?? fallback
  if (row === undefined) return undefined
  const owner = findHostNamespaces(state, host)[0] ?? findHostNamespaces(state, wildcardOf(host))[0]
  const isAllowed =
    owner === undefined || owner === namespaceOf(row.spec.name) || isHostSharedWith(state, '', owner)
  return isAllowed ? row : undefined
}
