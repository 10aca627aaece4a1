/**
 * Keeps requests from getting around a protected site through an open one beside it. The routing table takes `/ADMIN` or `//admin` for
 * another path than `/admin`, but the application may not. Such a request must also pass the protections of `/admin`. Pure.
 */
import { type SiteRule, type SiteView, wildcardOf } from '../../../../scheduler/index.ts'
import type { Budget } from '../budget.ts'
import { canonicalize, canonicalPathOf, decodePath, hostRankOf, isNeighbour } from '../denials.ts'
import { filterHeaders, withDashes } from '../headers.ts'
import { Refusal } from '../refusal.ts'
import { isProtected, rankOf } from '../table.ts'
import { Pattern } from './patterns.ts'

/** What a site matches, for any spelling. */
type Place = { readonly path: string; readonly rank: number; readonly pattern: Pattern | null }

/** A request passes the protections of so many other sites at most. */
const COVERING_MAX = 8

const places = new WeakMap<SiteView, Place>()

const placeOf = (site: SiteView): Place => {
  const known = places.get(site)
  if (known !== undefined) return known
  const path = canonicalPathOf(site)
  const pattern = site.pathPattern === undefined ? null : new Pattern(site.pathPattern, { ignoresCase: true })
  const place = { path, pattern, rank: rankOf(site, path.length) }
  places.set(site, place)
  return place
}

const coversPath = (site: SiteView, canonical: string): boolean => {
  const { path } = placeOf(site)
  if (site.isExact) return canonical === path
  if (!canonical.startsWith(path)) return false
  // Rails and others take `/admin.json` for `/admin` in another format.
  return (site.isStringPrefix && !site.path?.endsWith('/')) || '/.'.includes(canonical[path.length] ?? '/')
}

const matchesAny = (site: SiteView, spellings: readonly string[], budget: Budget): boolean => {
  const { pattern } = placeOf(site)
  return pattern === null || [...new Set(spellings)].some(spelling => pattern.test(spelling, budget))
}

const encodePath = (path: string): string =>
  path.replace(/[^!-~]/g, character => `%${character.charCodeAt(0).toString(16).padStart(2, '0')}`)

/** Clients of an open site need to send these themselves, or the proxy has set them. */
const KEPT = /^(?:authorization|cookie|host|content-.*|x-forwarded-(?:for|host|proto|prefix)|x-real-ip)$/

const identityHeadersOf = (rule: SiteRule): readonly string[] => {
  if (rule.type === 'basic-auth') return rule.userHeader === undefined ? [] : [rule.userHeader]
  return rule.type === 'forward-auth' ? (rule.responseHeaders ?? []) : []
}

export class Neighbours {
  /** Both have only the protected sites. */
  readonly #byHost: ReadonlyMap<string, readonly SiteView[]>
  readonly #byService: ReadonlyMap<string, readonly SiteView[]>
  readonly #identityHeaders = new Map<string, ReadonlySet<string>>()

  constructor(sites: readonly SiteView[]) {
    const guarded = sites.filter(isProtected)
    this.#byHost = Map.groupBy(guarded, ({ host }) => host)
    this.#byService = Map.groupBy(guarded, ({ service }) => service)
    for (const [service, same] of this.#byService) {
      const names = same.flatMap(({ rules = [] }) => rules.flatMap(identityHeadersOf))
      const forgeable = names.map(name => withDashes(name.toLowerCase())).filter(name => !KEPT.test(name))
      this.#identityHeaders.set(service, new Set(forgeable))
    }
  }

  /** Whether another site of the same host or service is protected. */
  isNear(site: SiteView): boolean {
    return hasOther(this.#byHost.get(site.host), site) || hasOther(this.#byService.get(site.service), site)
  }

  /** Without the headers in which authentication names the user to this service. Its pods cannot tell through which site a request has come. */
  removeIdentity({ service }: SiteView, headers: readonly string[]): string[] {
    const names = this.#identityHeaders.get(service)
    return filterHeaders(headers, name => names?.has(withDashes(name)) !== true)
  }

  /** The other sites whose protections apply to a request that the table gives to `found`. Throws a `Refusal` for an ambiguous path. */
  find(found: SiteView, host: string, path: string, budget: Budget): readonly SiteView[] {
    const others = [...new Set([host, wildcardOf(host), ''])]
      .flatMap(name => this.#byHost.get(name) ?? [])
      .filter(site => site !== found && isNeighbour(site, found))
    if (others.length === 0) return others
    const canonical = canonicalize(path)
    if (canonical === null) throw new Refusal(400, 'The path has an encoded dot segment.')
    const plain = [canonical, `${canonical}/`].flatMap(spelling => [spelling, encodePath(spelling)])
    // An open `\.css$` matches `/admin;.css`, but has no say about what the application takes for `/admin`.
    const ownRank = matchesAny(found, plain, budget) ? placeOf(found).rank : -1
    const covering = others.filter(
      site =>
        (placeOf(site).rank - ownRank || hostRankOf(site) - hostRankOf(found)) >= 0 &&
        coversPath(site, canonical) &&
        matchesAny(site, [...plain, decodePath(path)], budget),
    )
    if (covering.length > COVERING_MAX) throw new Refusal(400, 'The path matches too many protected sites.')
    return covering
  }
}

const hasOther = (sites: readonly SiteView[] | undefined, site: SiteView): boolean =>
  sites !== undefined && (sites.length > 1 || sites[0] !== site)
