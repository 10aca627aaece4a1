/**
 * Prevents requests from bypassing a protected site through a neighbouring site of the same host or service. The
 * routing table treats `/ADMIN` and `//admin` as different from `/admin`, but the application may not. Such a request
 * must therefore also pass the protections of `/admin`, such as authentication and IP filters. Pure.
 */
import { type SiteRule, type SiteView, wildcardOf } from '../../../../scheduler/index.ts'
import type { Budget } from '../budget.ts'
import { canonicalize, canonicalPathOf, decodePath, hostRankOf, isNeighbour } from '../denials.ts'
import { filterHeaders, withDashes } from '../headers.ts'
import { HttpError } from '../responses.ts'
import { isProtected, rankOf } from '../table.ts'
import { Pattern } from './patterns.ts'

/** A site's path match in canonical form, which covers all spellings of the path. */
type PathMatch = { readonly path: string; readonly rank: number; readonly pattern: Pattern | null }

/** The maximum number of other sites whose protections apply to one request. */
const COVERING_MAX = 8

const matches = new WeakMap<SiteView, PathMatch>()

const matchOf = (site: SiteView): PathMatch => {
  const known = matches.get(site)
  if (known !== undefined) return known
  const path = canonicalPathOf(site)
  const pattern = site.pathPattern === undefined ? null : new Pattern(site.pathPattern, { ignoresCase: true })
  const match = { path, pattern, rank: rankOf(site, path.length) }
  matches.set(site, match)
  return match
}

const coversPath = (site: SiteView, canonical: string): boolean => {
  const { path } = matchOf(site)
  if (site.isExact) return canonical === path
  if (!canonical.startsWith(path)) return false
  // A dot also ends the prefix, because Rails and other frameworks treat `/admin.json` as `/admin` in another format.
  return (site.isStringPrefix && !site.path?.endsWith('/')) || '/.'.includes(canonical[path.length] ?? '/')
}

const matchesAny = (site: SiteView, spellings: readonly string[], budget: Budget): boolean => {
  const { pattern } = matchOf(site)
  return pattern === null || [...new Set(spellings)].some(spelling => pattern.test(spelling, budget))
}

const encodePath = (path: string): string =>
  path.replace(/[^!-~]/g, character => `%${character.charCodeAt(0).toString(16).padStart(2, '0')}`)

/**
 * Headers that are never removed as identity headers: clients of an unprotected site need to send them, or the proxy
 * has set them.
 */
const EXEMPT = /^(?:authorization|cookie|host|content-.*|x-forwarded-(?:for|host|proto|prefix)|x-real-ip)$/

const identityHeadersOf = (rule: SiteRule): readonly string[] => {
  if (rule.type === 'basic-auth') return rule.userHeader === undefined ? [] : [rule.userHeader]
  return rule.type === 'forward-auth' ? (rule.responseHeaders ?? []) : []
}

export class Neighbours {
  /** Both indexes contain only protected sites. */
  readonly #byHost: ReadonlyMap<string, readonly SiteView[]>
  readonly #byService: ReadonlyMap<string, readonly SiteView[]>
  readonly #identityHeaders = new Map<string, ReadonlySet<string>>()

  constructor(sites: readonly SiteView[]) {
    const guarded = sites.filter(isProtected)
    this.#byHost = Map.groupBy(guarded, ({ host }) => host)
    this.#byService = Map.groupBy(guarded, ({ service }) => service)
    for (const [service, same] of this.#byService) {
      const names = same.flatMap(({ rules = [] }) => rules.flatMap(identityHeadersOf))
      const unsafe = names.map(name => withDashes(name.toLowerCase())).filter(name => !EXEMPT.test(name))
      this.#identityHeaders.set(service, new Set(unsafe))
    }
  }

  /** Whether another site of the same host or service is protected. */
  isNear(site: SiteView): boolean {
    return hasOther(this.#byHost.get(site.host), site) || hasOther(this.#byService.get(site.service), site)
  }

  /**
   * Removes the headers in which any authentication rule passes the user's identity to this service. A client could
   * otherwise forge them through an unprotected site, because the pods cannot see which site a request came through.
   */
  removeIdentity({ service }: SiteView, headers: readonly string[]): string[] {
    const names = this.#identityHeaders.get(service)
    return filterHeaders(headers, name => names?.has(withDashes(name)) !== true)
  }

  /**
   * Returns the other sites whose protections apply to a request that was routed to `found`. Throws an `HttpError` for
   * an ambiguous path.
   */
  find(found: SiteView, host: string, path: string, budget: Budget): readonly SiteView[] {
    const others = [...new Set([host, wildcardOf(host), ''])]
      .flatMap(name => this.#byHost.get(name) ?? [])
      .filter(site => site !== found && isNeighbour(site, found))
    if (others.length === 0) return others
    const canonical = canonicalize(path)
    if (canonical === null) throw new HttpError(400, 'The path has an encoded dot segment.')
    const plain = [canonical, `${canonical}/`].flatMap(spelling => [spelling, encodePath(spelling)])
    // An unprotected pattern such as `\.css$` matches `/admin;.css`, which the application may treat as `/admin`. So
    // `found` keeps its rank only if it also matches the canonical path.
    const ownRank = matchesAny(found, plain, budget) ? matchOf(found).rank : -1
    const covering = others.filter(
      site =>
        (matchOf(site).rank - ownRank || hostRankOf(site) - hostRankOf(found)) >= 0 &&
        coversPath(site, canonical) &&
        matchesAny(site, [...plain, decodePath(path)], budget),
    )
    if (covering.length > COVERING_MAX) throw new HttpError(400, 'The path matches too many protected sites.')
    return covering
  }
}

const hasOther = (sites: readonly SiteView[] | undefined, site: SiteView): boolean =>
  sites !== undefined && (sites.length > 1 || sites[0] !== site)
