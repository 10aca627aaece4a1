/**
 * The names of the objects that hold site certificates and their status, and the rules that select the certificate for
 * a hostname.
 */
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

/** Name of the user's config for the ACME server, with the keys `directory`, `email` and `ca.crt`. */
export const ACME_CONFIG = 'site-authority'
/** Name of the secret that holds the cluster's ACME account key. */
export const ACCOUNT = 'site-account'
export const ACCOUNT_KEY = 'key.pem'

/**
 * Name of the secret with the `tls.crt` and `tls.key` that the cluster has ordered. Names cannot contain `*`, so
 * wildcards use `_`.
 */
export const secretNameOf = (host: string): string => `site.${host.replace(/^\*/, '_')}`

export const STATUS_KIND = defineKind<CertificateStatus>('certificate')
/** Name of the stored object with the hostname's `CertificateStatus`. That object is not encrypted. */
export const statusNameOf = (host: string): string => host.replace(/^\*\./, 'wildcard:')

export type CertificateStatus = {
  /** The validity period of the certificate (notBefore and notAfter). Null if none has been issued yet. */
  readonly beganMs: number | null
  readonly endsMs: number | null
  /** Why the last attempt failed. Null if it succeeded. */
  readonly problem: string | null
  /** The number of consecutive failures. */
  readonly failures: number
  /** The time of the next retry or renewal. */
  readonly nextMs: number
  /** The version of the settings with which the last attempt failed. */
  readonly settingsVersion?: number
  /** A rate limit: the ACME server with this directory URL must not be contacted before `untilMs`. */
  readonly retryAfter?: { readonly directory: string; readonly untilMs: number }
}

export const statusOf = (state: Pick<State, 'objects'>, host: string): CertificateStatus | null =>
  STATUS_KIND.read(state, statusNameOf(host)) ?? null

/** Special-use and private domains, for which no public CA issues certificates (RFC 6761, RFC 6762, RFC 8375). */
const PRIVATE =
  /(?:^|\.)(?:localhost|local|internal|intranet|lan|home|corp|private|test|example|invalid|onion|home\.arpa)$/
const ADDRESS = /^[\d.]+$/
/**
 * Hostnames from workload labels may be any string, so they are validated. The length limit leaves space for the secret
 * name's prefix.
 */
const HOST = /^(?:\*\.)?[a-z0-9][a-z0-9.-]{0,244}[a-z0-9]$/

/**
 * Returns the hostnames and wildcards that need an ACME certificate, because none was uploaded. `isPublic`: the ACME
 * server is a public CA.
 */
export const hostsToCertify = (
  state: State,
  { isPublic }: { readonly isPublic: boolean },
): readonly string[] => {
  const sites = sitesOf(state)
  const hosts = sites
    .filter(({ https, problem }) => https !== 'off' && problem === undefined)
    .map(({ host }) => host)
    .filter(host => {
      if (ADDRESS.test(host) || !host.includes('.') || !HOST.test(host)) return false
      return findUploadedCertificate(state, host) === undefined && !(isPublic && PRIVATE.test(host))
    })
  return [...new Set(hosts)]
}

type GivenCertificates = {
  /** The certificate of a served site in the namespace that owns the hostname. */
  readonly ofOwner: ClusterObject | undefined
  /**
   * The certificate of a served site in any namespace, or of a rejected site of the owner, which needs TLS to return
   * its error.
   */
  readonly fallback: ClusterObject | undefined
}

/**
 * Finds the user-provided secrets that sites with exactly this host reference. References to missing secrets, which
 * clients of the compatibility APIs can write, are ignored.
 */
const findGivenCertificates = (state: State, host: string): GivenCertificates => {
  const sites = sitesByHost(sitesOf(state)).get(host) ?? []
  if (sites.every(({ certificate }) => certificate === null))
    return { ofOwner: undefined, fallback: undefined }
  const [owner] = findHostNamespaces(state, host)
  const shadowed = findShadowingSites(sites)
  const isServed = (site: SiteView): boolean => site.problem === undefined && !shadowed.has(site)
  const isOwners = ({ service }: SiteView): boolean => namespaceOf(service) === owner
  const first = (matches: (site: SiteView) => boolean): ClusterObject | undefined =>
    sites
      .filter(matches)
      .map(({ certificate }) => state.objects.get(certificate ?? ''))
      .find(hasKeyPair)
  return {
    ofOwner: first(site => isServed(site) && isOwners(site)),
    fallback: first(site => isServed(site) || (isOwners(site) && site.problem !== undefined)),
  }
}

const hasKeyPair = (row: ClusterObject | undefined): boolean =>
  row?.spec.type === 'config' && 'tls.crt' in row.spec.data && 'tls.key' in row.spec.data

/** Returns the secret that the hostname's owner has provided. If there is one, the cluster orders no certificate. */
export const findUploadedCertificate = (state: State, host: string): ClusterObject | undefined =>
  findGivenCertificates(state, host).ofOwner

const findOrderedCertificate = (state: State, host: string): ClusterObject | undefined => {
  const row = state.objects.get(`config/${secretNameOf(host)}`)
  return hasKeyPair(row) ? row : undefined
}

/**
 * Returns the secret that a node presents for a TLS server name (SNI). A namespace can never replace the certificate of
 * a hostname that another namespace owns.
 */
export const findCertificate = (state: State, host: string): ClusterObject | null => {
  const own = findGivenCertificates(state, host)
  const preferred = own.ofOwner ?? findOrderedCertificate(state, host)
  if (preferred !== undefined) return preferred
  const wildcard = findGivenCertificates(state, wildcardOf(host))
  // An ordered wildcard certificate is used only while its site exists. The secret outlives the site, but is then no
  // longer renewed.
  const hasWildcardSite = sitesByHost(sitesOf(state)).has(wildcardOf(host))
  const ofWildcard =
    wildcard.ofOwner ?? (hasWildcardSite ? findOrderedCertificate(state, wildcardOf(host)) : undefined)
  return ofWildcard ?? findCatchAllCertificate(state, host) ?? own.fallback ?? wildcard.fallback ?? null
}

/**
 * Any namespace may claim the catch-all site, so its certificate serves other namespaces only if an admin has shared
 * the host `*` with them.
 */
const findCatchAllCertificate = (state: State, host: string): ClusterObject | undefined => {
  const { ofOwner, fallback } = findGivenCertificates(state, '')
  const row = ofOwner ?? fallback
  if (row === undefined) return undefined
  const owner = findHostNamespaces(state, host)[0] ?? findHostNamespaces(state, wildcardOf(host))[0]
  const isAllowed =
    owner === undefined || owner === namespaceOf(row.spec.name) || isHostSharedWith(state, '', owner)
  return isAllowed ? row : undefined
}
