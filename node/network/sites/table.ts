/** The routing table of the reverse proxy: matches a request to a site by hostname and path. Pure. */
import {
  findShadowingSites,
  namespaceOf,
  type SiteRule,
  type SiteView,
  sitesByHost,
  wildcardOf,
} from '../../../scheduler/index.ts'
import type { Balancer } from '../proxy/balancer.ts'
import { Budget } from './budget.ts'
import { Denials } from './denials.ts'

export type SiteRoute = { readonly site: SiteView; readonly route: Balancer }
/**
 * A site without a route denies requests if it has a `problem`. Otherwise its service is missing, and the site only
 * reserves its hostname.
 */
export type SiteEntry = SiteRoute | { readonly site: SiteView; readonly route: null }

export type PathPattern = { test(path: string, budget: Budget): boolean }

type Paths = {
  readonly exact: Map<string, SiteEntry>
  /** All sites that are not plain exact matches, the most specific first. */
  readonly prefixes: SiteEntry[]
  /** The namespaces that have a site on this host. */
  readonly namespaces: Set<string>
}

export class SiteTable {
  /** Excludes sites that are shadowed by another site with the same host and path. */
  readonly entries: readonly SiteEntry[]
  readonly denials: Denials
  /** The sites with access control rules, including shadowed ones. */
  readonly protectedSites: readonly SiteView[]
  readonly #hosts = new Map<string, Paths>()
  readonly #patternOf: (site: SiteView) => PathPattern | undefined
  readonly #budget = new Budget()

  /**
   * `all` must be ordered oldest first. A site whose `pathPattern` is not compiled denies requests, and matches by its
   * path alone.
   */
  constructor(
    all: readonly SiteEntry[],
    patternOf: (site: SiteView) => PathPattern | undefined = () => undefined,
  ) {
    this.#patternOf = patternOf
    const sites = all.map(({ site }) => site)
    const byHost = sitesByHost(sites)
    const holders = new Set([...byHost.values()].flat())
    const shadowed = findShadowingSites(all.filter(isServing).map(({ site }) => site))
    for (const [host, same] of byHost) {
      const namespaces = new Set(same.map(({ service }) => namespaceOf(service)))
      this.#hosts.set(host, { exact: new Map(), prefixes: [], namespaces })
    }
    this.entries = all.filter(({ site }) => holders.has(site) && !shadowed.has(site))
    this.denials = new Denials(sites)
    this.protectedSites = sites.filter(isProtected)
    for (const entry of this.entries.filter(isServing)) {
      const { host, path = '/', isExact, pathPattern } = entry.site
      const paths = this.#hosts.get(host)!
      if (isExact && pathPattern === undefined) paths.exact.set(path, entry)
      else paths.prefixes.push(entry)
    }
    for (const { prefixes } of this.#hosts.values()) prefixes.sort((a, b) => rankOf(b.site) - rankOf(a.site))
  }

  /**
   * Returns the matching site with the most specific hostname. An entry without a route means that the request is
   * denied. Throws an `HttpError` if the patterns exceed their CPU budget.
   */
  find(host: string, path: string): SiteEntry | null {
    this.#budget.reset()
    const found =
      this.#match(host, path) ?? this.#match(wildcardOf(host), path) ?? this.#matchCatchAll(host, path)
    if (found === null || found.route === null) return found
    const denied = this.denials.find(host, path, found.site)
    return denied === null ? found : { site: denied, route: null }
  }

  #match(name: string, path: string): SiteEntry | null {
    const paths = this.#hosts.get(name)
    if (paths === undefined) return null
    const exact = paths.exact.get(path)
    if (exact !== undefined) return exact
    for (const entry of paths.prefixes) {
      const { site } = entry
      if (!hasPath(site, path)) continue
      if (site.pathPattern === undefined || this.#patternOf(site)?.test(path, this.#budget) !== false)
        return entry
    }
    return null
  }

  /**
   * Whether the site's namespace may act for `host`. False if the site matches only as a wildcard, and the exact
   * hostname belongs to other namespaces.
   */
  holds({ service }: SiteView, host: string): boolean {
    return this.#hosts.get(host)?.namespaces.has(namespaceOf(service)) !== false
  }

  /**
   * Matches the catch-all site, which has no hostname. Any namespace may create it, so it gets no requests for the
   * hostnames of other namespaces.
   */
  #matchCatchAll(host: string, path: string): SiteEntry | null {
    const found = this.#match('', path)
    const holders = (this.#hosts.get(host) ?? this.#hosts.get(wildcardOf(host)))?.namespaces
    return found === null || holders?.has(namespaceOf(found.site.service)) === false ? null : found
  }
}

/** Whether the rule controls access, and therefore also applies to alternative spellings of its site's path. */
export const isProtection = ({ type }: SiteRule): boolean =>
  ['basic-auth', 'forward-auth', 'ip-filter', 'rate-limit', 'body-limit'].includes(type)

export const isProtected = ({ problem, rules }: SiteView): boolean =>
  problem === undefined && rules?.some(isProtection) === true

const isServing = ({ site, route }: SiteEntry): boolean => route !== null || site.problem !== undefined

/** Higher for a more specific site. Path length ranks first, then an exact match, then having a pattern. */
export const rankOf = ({ path, isExact, pathPattern }: SiteView, length = path?.length ?? 0): number =>
  4 * length + (isExact ? 2 : 0) + (pathPattern === undefined ? 0 : 1)

const hasPath = ({ path: own, isExact, isStringPrefix }: SiteView, path: string): boolean => {
  if (isExact) return path === (own ?? '/')
  if (own === undefined) return true
  return path.startsWith(own) && (isStringPrefix || path.length === own.length || path[own.length] === '/')
}

/** Strips the query string from a request target. */
export const pathOf = (url: string): string => {
  const end = url.indexOf('?')
  return end < 0 ? url : url.slice(0, end)
}

const DOT_SEGMENT = /\/(?:\.|%2e)/i

/**
 * Resolves dot segments such as `/a/../b`, which could escape a site's path. Reduces an absolute URL, as clients send
 * it to a forward proxy, to its path and query.
 */
export const plainUrl = (url: string): string => {
  if (url.startsWith('/') && !DOT_SEGMENT.test(url)) return url
  const parsed = URL.parse(url.startsWith('/') ? `http://site${url}` : url)
  return parsed === null ? '/' : parsed.pathname + parsed.search
}

/** The request target for the pod, with the site's path prefix stripped if the site is configured so. */
export const pathFor = ({ stripsPath, path }: SiteView, url: string): string => {
  if (!stripsPath || path === undefined || !url.startsWith(path)) return url
  const rest = url.slice(path.length)
  // Normalise again: stripping the string prefix `/files` from `/files../key` leaves a dot segment.
  return rest.startsWith('/') ? rest : plainUrl(`/${rest}`)
}

/** Normalises a host for table lookups: lowercase, without the port and trailing dots. */
export const hostOf = (authority: string): string => {
  const host = authority.toLowerCase()
  const colon = host.indexOf(':', host.indexOf(']') + 1)
  let end = colon < 0 ? host.length : colon
  while (host[end - 1] === '.') end--
  return host.slice(0, end)
}
