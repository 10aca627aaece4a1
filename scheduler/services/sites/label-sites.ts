/**
 * Derives sites (HTTP routes) from labels: `tutti.sites`, and the labels of Traefik and caddy-docker-proxy, so that
 * published Compose files work without those proxies. Their middlewares and directives become site rules. An access
 * restriction that only those proxies can enforce is rejected, and its site denies requests.
 */
import type { Labels } from '../../model/meta.ts'
import { classifyUnknown, reviewSettings, type SettingsReview } from '../../validate/settings.ts'
import { readCaddyLabels } from '../proxies/caddy-labels.ts'
import {
  type LabelReading,
  type LabelSite,
  normalizeHost,
  splitList,
  trimSlashes,
} from '../proxies/matchers.ts'
import { readTraefikLabels } from '../proxies/traefik-labels.ts'
import { OLDER_NODES } from '../proxies/translation.ts'

const OWN = 'tutti.sites'
const OWN_PORT = `${OWN}.port`
/**
 * The value `external` declares that the user runs the proxy that enforces the labels. Tutti then accepts the labels,
 * but its own proxy still denies requests to restricted routes.
 */
const OWN_PROXY = `${OWN}.proxy`
const EXTERNAL = { refused: `${OWN_PROXY}=external leaves protections to your own proxy` }
const OWN_SITES_MAX = 500
const PROXY_LABEL = /^(?:traefik\.|caddy|tutti\.sites)/i

export const hasSiteLabels = (labels: Labels): boolean => {
  for (const name in labels) if (PROXY_LABEL.test(name)) return true
  return false
}

const readLabels = (labels: Labels, port: number, hasOlderNodes: boolean): LabelReading => {
  const unenforced = labels[OWN_PROXY] === 'external' ? EXTERNAL : hasOlderNodes ? OLDER_NODES : null
  const readings = [
    readOwnLabels(labels, port),
    readTraefikLabels(labels, port, unenforced),
    readCaddyLabels(labels, port, unenforced),
  ]
  const problem = readings.find(reading => reading.problem !== undefined)?.problem
  const sites = readings.flatMap(reading => reading.sites)
  return {
    sites:
      problem === undefined
        ? sites
        : sites.map(({ yields: _yields, rules: _rules, pathPattern: _pathPattern, ...site }) => ({
            problem,
            ...site,
          })),
    warnings: readings.flatMap(({ warnings }) => warnings),
    rejections: readings.flatMap(({ rejections }) => rejections),
  }
}

/** `port` is the pod's port for routers that name none. */
export const sitesInLabels = (labels: Labels, port: number): readonly LabelSite[] =>
  readLabels(labels, port, false).sites

type Labelled = { readonly labels?: Labels; readonly pod: { readonly labels?: Labels } }

/**
 * Returns the warnings and rejections for the proxy labels of a workload and its pods. With `hasOlderNodes`, every
 * label that restricts access is rejected, because older nodes would not enforce it.
 */
export const reviewSiteLabels = (
  { labels, pod }: Labelled,
  { hasOlderNodes = false }: { readonly hasOlderNodes?: boolean } = {},
): SettingsReview => {
  const all = { ...pod.labels, ...labels }
  if (!hasSiteLabels(all)) return { warnings: [], rejections: [] }
  const { warnings, rejections } = readLabels(all, 0, hasOlderNodes)
  if (all[OWN_PROXY] !== 'external') return { warnings, rejections }
  const denied = rejections.map(text => `${text}; only the external proxy serves this route`)
  return { warnings: denied, rejections: [] }
}

/**
 * Reads `tutti.sites`, a list such as `shop.example.com, example.com/shop`, and the pods' port from `tutti.sites.port`.
 */
const readOwnLabels = (labels: Labels, port: number): LabelReading => {
  const unknown = Object.keys(labels).filter(
    name => name.startsWith(`${OWN}.`) && name !== OWN_PORT && name !== OWN_PROXY,
  )
  const addresses = splitList(labels[OWN])
  const review = reviewSettings([
    ...unknown.map(name => [name, classifyUnknown(name)] as const),
    [OWN, addresses.length > OWN_SITES_MAX ? { refused: `it names more than ${OWN_SITES_MAX} sites` } : null],
  ])
  const sites = addresses.slice(0, OWN_SITES_MAX).map(site => {
    const slash = site.indexOf('/')
    const [host, path] = slash < 0 ? [site, ''] : [site.slice(0, slash), trimSlashes(site.slice(slash))]
    return {
      host: normalizeHost(host),
      port: labels[OWN_PORT] ?? String(port),
      ...(path === '' ? {} : { path }),
    }
  })
  const [problem] = review.rejections
  return { sites, ...review, ...(problem === undefined ? {} : { problem }) }
}
