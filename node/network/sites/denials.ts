/**
 * Prevents requests from bypassing a denied site through a neighbouring site of the same host or service. A site is
 * denied (fails closed) when the proxy cannot enforce its settings. Applications disagree about which spellings of a
 * path name the same resource, so a denial covers all spellings. Pure.
 */
import { namespaceOf, type SiteView, wildcardOf } from '../../../scheduler/index.ts'

/** Stacked proxies and frameworks may each decode a path once. */
const DECODINGS_MAX = 3
const ESCAPE = /%([0-9a-f]{2})/gi

const decode = (text: string): string =>
  text.replace(ESCAPE, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))

export const decodePath = (path: string): string => {
  let decoded = path
  for (let count = 0; count < DECODINGS_MAX; count++) decoded = decode(decoded)
  return decoded
}

/**
 * Returns the path percent-decoded, in lowercase, and without empty segments and path parameters: `/admin` for
 * `//%41dmin;x/`, and an empty string for the root. Returns null if the path could resolve to anything, because it has
 * a `..` segment or too many layers of encoding.
 */
export const canonicalize = (path: string): string | null => {
  const decoded = decodePath(path)
  if (decoded !== decode(decoded)) return null
  const segments = decoded
    .toLowerCase()
    .split(/[/\\]/)
    .map(segment => segment.split(/[;#?\0]/, 1)[0]!.trim())
    .filter(segment => segment !== '' && segment !== '.')
  return segments.includes('..') ? null : segments.map(segment => `/${segment}`).join('')
}

/**
 * The canonical form of a site's path. It is converted to Latin-1 first, because Node decodes request lines that way.
 */
export const canonicalPathOf = ({ path = '' }: SiteView): string =>
  canonicalize(Buffer.from(path).toString('latin1')) ?? ''

type Denial = { readonly site: SiteView; readonly path: string }

const specificityOf = ({ site, path }: Denial): number => 2 * path.length + (site.isExact ? 1 : 0)

/** Higher for a more specific host: catch-all, then wildcard, then exact hostname. */
export const hostRankOf = ({ host }: Pick<SiteView, 'host'>): number =>
  host === '' ? 0 : host.startsWith('*.') ? 1 : 2

/**
 * Whether the restrictions of `other` apply to requests that are routed to `open`. They do if both are in the same
 * namespace or, if `other` has a less specific host, if both use the same service.
 */
export const isNeighbour = (other: SiteView, open: SiteView): boolean =>
  hostRankOf(other) < hostRankOf(open)
    ? other.service === open.service
    : namespaceOf(other.service) === namespaceOf(open.service)

export class Denials {
  readonly #byHost = new Map<string, Denial[]>()
  readonly #services = new Set<string>()

  constructor(sites: readonly SiteView[]) {
    for (const site of sites) {
      if (site.problem === undefined || site.yields) continue
      const same = this.#byHost.get(site.host) ?? []
      this.#byHost.set(site.host, same)
      same.push({ site, path: canonicalPathOf(site) })
      this.#services.add(site.service)
    }
  }

  /**
   * Whether requests to this site could reach something that is denied. If so, each request must be checked with
   * `find`.
   */
  isNear({ host, service }: SiteView): boolean {
    return this.#byHost.has(host) || this.#services.has(service)
  }

  /** Returns the denied site that covers a request which was routed to `open`, or null. */
  find(host: string, path: string, open: SiteView): SiteView | null {
    if (this.#byHost.size === 0) return null
    const denials = [host, wildcardOf(host), '']
      .flatMap(name => this.#byHost.get(name) ?? [])
      .filter(({ site }) => isNeighbour(site, open))
    if (denials.length === 0) return null
    const canonical = canonicalize(path)
    if (canonical === null) return denials[0]!.site
    const own = specificityOf({ site: open, path: canonicalPathOf(open) })
    const covers = (denial: Denial): boolean =>
      // Matches by string prefix, because the prefixes of Traefik and nginx are not limited to whole segments.
      (denial.site.isExact ? canonical === denial.path : canonical.startsWith(denial.path)) &&
      (specificityOf(denial) - own || hostRankOf(denial.site) - hostRankOf(open)) >= 0
    return denials.find(covers)?.site ?? null
  }
}
