/** Finds the site that answers a request, by host name and path. Pure. */
import {
  findShadowingSites,
  namespaceOf,
  type SiteView,
  sitesByHost,
  wildcardOf,
} from '../../../scheduler/index.ts'
import type { Route } from '../proxy/route.ts'
import { Denials } from './denials.ts'

export type SiteRoute = { readonly site: SiteView; readonly route: Route }
/** Without a route, the site denies requests if it has a problem. Otherwise its service is missing, and it only holds its hostname. */
export type SiteEntry = SiteRoute | { readonly site: SiteView; readonly route: null }

type Paths = {
  readonly exact: Map<string, SiteEntry>
  /** The longest first. */
  readonly prefixes: SiteEntry[]
  /** With a site for this host. */
  readonly namespaces: Set<string>
}

export class SiteTable {
  /** Without those that another site with the same host and path shadows. */
  readonly entries: readonly SiteEntry[]
  readonly denials: Denials
  readonly #hosts = new Map<string, Paths>()

  /** `all`: the oldest first. */
  constructor(all: readonly SiteEntry[]) {
    const sites = all.map(({ site }) => site)
    const byHost = sitesByHost(sites)
    const holders = new Set([...byHost.values()].flat())
    const shadowed = findShadowingSites(all.filter(isAnswering).map(({ site }) => site))
    for (const [host, same] of byHost) {
      const namespaces = new Set(same.map(({ service }) => namespaceOf(service)))
      this.#hosts.set(host, { exact: new Map(), prefixes: [], namespaces })
    }
    this.entries = all.filter(({ site }) => holders.has(site) && !shadowed.has(site))
    this.denials = new Denials(sites)
    for (const entry of this.entries.filter(isAnswering)) {
      const { host, path = '/', isExact } = entry.site
      const paths = this.#hosts.get(host)!
      if (isExact) paths.exact.set(path, entry)
      else paths.prefixes.push(entry)
    }
    for (const { prefixes } of this.#hosts.values()) prefixes.sort((a, b) => lengthOf(b) - lengthOf(a))
  }

  /** The site with the most exact host name that has the path. Without a route, the request is denied. */
  find(host: string, path: string): SiteEntry | null {
    const found =
      this.#match(host, path) ?? this.#match(wildcardOf(host), path) ?? this.#matchRest(host, path)
    if (found === null || found.route === null) return found
    const denied = this.denials.find(host, path, found.site)
    return denied === null ? found : { site: denied, route: null }
  }

  #match(name: string, path: string): SiteEntry | null {
    const paths = this.#hosts.get(name)
    return paths?.exact.get(path) ?? paths?.prefixes.find(({ site }) => isBelow(path, site.path)) ?? null
  }

  /** Any namespace may take the catch-all, so it gets no requests for the hostnames of other namespaces. */
  #matchRest(host: string, path: string): SiteEntry | null {
    const found = this.#match('', path)
    const holders = (this.#hosts.get(host) ?? this.#hosts.get(wildcardOf(host)))?.namespaces
    return found === null || holders?.has(namespaceOf(found.site.service)) === false ? null : found
  }
}

const isAnswering = ({ site, route }: SiteEntry): boolean => route !== null || site.problem !== undefined

const lengthOf = ({ site }: SiteEntry): number => site.path?.length ?? 0

const isBelow = (path: string, prefix: string | undefined): boolean =>
  prefix === undefined ||
  (path.startsWith(prefix) && (path.length === prefix.length || path[prefix.length] === '/'))

const DETOUR = /\/(?:\.|%2e)/i

/**
 * Without detours such as `/a/../b`, which would lead out of a site. Clients that take this node for a proxy send a whole address, of which the
 * path counts.
 */
export const plainUrl = (url: string): string => {
  if (url.startsWith('/') && !DETOUR.test(url)) return url
  const parsed = URL.parse(url.startsWith('/') ? `http://site${url}` : url)
  return parsed === null ? '/' : parsed.pathname + parsed.search
}

/** What the pod is asked for. */
export const pathFor = ({ stripsPath, path }: SiteView, url: string): string => {
  if (!stripsPath || path === undefined) return url
  const rest = url.slice(path.length)
  return rest.startsWith('/') ? rest : `/${rest}`
}

/** As the table has it: in lower case, without the port and trailing dots. No site has an IPv6 address as its host. */
export const hostOf = (header: string | undefined): string => {
  const host = (header ?? '').toLowerCase().split(':', 1)[0]!
  let end = host.length
  while (host[end - 1] === '.') end--
  return host.slice(0, end)
}
