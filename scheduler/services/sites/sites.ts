/**
 * Sites are the routes of the HTTP reverse proxy on each node: a host and path that route to a service. This file
 * collects them from workloads, proxy labels and Ingresses, and updates the list incrementally as rows change. If two
 * sites match the same requests, the older one takes precedence.
 */

import type { Meta } from '../../model/meta.ts'
import type { NodeId } from '../../model/node.ts'
import type { ClusterObject } from '../../model/object.ts'
import { objectKey } from '../../model/object-key.ts'
import type { ServedSite } from '../../model/site.ts'
import type { WorkloadSpec } from '../../model/workload.ts'
import { bareName, inNamespace, namespaceOf } from '../../names/namespace.ts'
import { defineFilter } from '../../objects/kind.ts'
import { compareText, isSame } from '../../primitives/canonical.ts'
import { versionOfRows, writtenSince } from '../../state/changes.ts'
import { objectsWrittenSince } from '../../state/object-table.ts'
import type { State } from '../../state/state.ts'
import { listeningPortOf, SITE_PORT_DEFAULT } from '../image-port.ts'
import { type IngressSite, readIngress } from '../proxies/ingress-sites.ts'
import type { LabelSite } from '../proxies/matchers.ts'
import type { Endpoint, ServedPort, ServiceView } from '../service-view.ts'
import { claimantOf, HOST_CLAIM, HOST_SHARE, isHostSharedWith } from './host-claims.ts'
import { hasSiteLabels, sitesInLabels } from './label-sites.ts'

export type SiteView = Omit<LabelSite, 'certificate'> & {
  /** The key of the row that defines the site: `workload/web` or `ingress/shop/web`. */
  readonly owner: string
  /** The backend service, with its namespace, as in `ServiceView.name`. */
  readonly service: string
  /** The key of the secret that holds the TLS certificate. Null if the cluster orders a certificate through ACME. */
  readonly certificate: string | null
  readonly createdIndex: number
  /** Another namespace has claimed the hostname, so this site gets no requests. It also has a `problem`. */
  readonly isForeign?: true
}

type Cache = {
  readonly versions: { workloads: number; objects: number }
  /** The sites by `owner`. */
  readonly sites: Map<string, readonly SiteView[]>
  sorted: readonly SiteView[]
}

const listSiteObjects = defineFilter(
  ({ spec }) =>
    spec.type === 'stored' &&
    (spec.sites !== undefined || spec.kind === HOST_CLAIM || spec.kind === HOST_SHARE),
)

const caches = new WeakMap<State, Cache>()

/** Returns all sites, oldest first. Returns the same array if nothing has changed. */
export const sitesOf = (state: State): readonly SiteView[] => {
  const cache = caches.get(state) ?? {
    versions: { workloads: -1, objects: -1 },
    sites: new Map(),
    sorted: [],
  }
  caches.set(state, cache)
  const { versions, sites } = cache
  const owners = (): readonly string[] => [...sites.keys()]
  const workloads = writtenSince(state.workloads, versions.workloads, () =>
    owners().flatMap(owner => (owner.startsWith(WORKLOAD) ? [owner.slice(WORKLOAD.length)] : [])),
  )
  const knownKeys = () => owners().filter(owner => !owner.startsWith(WORKLOAD))
  const objects = objectsWrittenSince(state.objects, versions.objects, knownKeys, () =>
    listSiteObjects(state),
  )
  let hasChanged = false
  const put = (owner: string, now: readonly SiteView[]): void => {
    const before = sites.get(owner) ?? []
    if ((now.length === 0 && before.length === 0) || isSame(before, now)) return
    hasChanged = true
    if (now.length === 0) sites.delete(owner)
    else sites.set(owner, now)
  }
  for (const name of workloads) {
    const row = state.workloads.get(name)
    const own = (row === undefined ? [] : sitesOfSpec(row.spec)).map(site => ({
      ...site,
      service: bareName(name),
    }))
    put(
      WORKLOAD + name,
      row === undefined ? [] : own.map(site => viewOf(site, { owner: WORKLOAD + name, name, row })),
    )
  }
  const changed = new Set(objects)
  // An IngressClass has changed, which may hand Ingresses to another controller or take them back.
  if ([...changed].some(key => key.startsWith(CLASS)))
    for (const { spec } of listSiteObjects(state))
      if (spec.type === 'stored' && spec.siteClass !== undefined) changed.add(objectKey(spec))
  for (const key of changed) {
    if (key.startsWith(`${HOST_CLAIM}/`) || key.startsWith(`${HOST_SHARE}/`)) hasChanged = true
    const row = state.objects.get(key)
    const own = row === undefined ? [] : sitesIn(state, row)
    put(key, row === undefined ? [] : own.map(site => viewOf(site, { owner: key, name: row.spec.name, row })))
  }
  versions.workloads = versionOfRows(state.workloads)
  versions.objects = versionOfRows(state.objects)
  if (hasChanged)
    cache.sorted = markForeign(state, [...sites.values()].flat()).sort(
      (a, b) => a.createdIndex - b.createdIndex || compareText(a.owner, b.owner),
    )
  return cache.sorted
}

/**
 * Marks the sites whose hostname another namespace has claimed. The API's check is not enough: an automatic rollback
 * can restore a site, and an admin can stop sharing a hostname.
 */
const markForeign = (state: State, sites: readonly SiteView[]): SiteView[] => {
  const isClaimants = ({ host, service }: SiteView): boolean =>
    claimantOf(state, host) === namespaceOf(service)
  const claimed = new Set(sites.filter(isClaimants).map(({ host }) => host))
  return sites.map(site =>
    !claimed.has(site.host) ||
    isClaimants(site) ||
    isHostSharedWith(state, site.host, namespaceOf(site.service))
      ? site
      : { ...site, problem: 'the hostname belongs to another namespace', yields: true, isForeign: true },
  )
}

/**
 * Resolves a site's port to endpoints. It is a port of the service, or else a container port, because Traefik and Caddy
 * labels name ports that no service declares. `addressOf` returns a node's address. Null if no such port exists.
 */
export const portOfSite = (
  service: ServiceView | undefined,
  { port }: Pick<SiteView, 'port'>,
  addressOf: (node: NodeId) => string | undefined,
): ServedPort | null => {
  const known = service?.ports.find(
    one => one.protocol === 'tcp' && (one.name === port || `${one.port}` === port),
  )
  if (known !== undefined || service === undefined || !/^\d{1,5}$/.test(port)) return known ?? null
  const number = Number(port)
  const endpoints = service.members.flatMap(
    ({ pod, node, address, ports, exposedPorts }): readonly Endpoint[] => {
      const own = address === null ? null : { address, port: listeningPortOf(exposedPorts, number) }
      const published = ports.find(({ container, protocol }) => container === number && protocol === 'tcp')
      const machine = addressOf(node)
      const host = published && machine ? { address: machine, port: published.host } : null
      return own === null && host === null ? [] : [{ pod, node, own, host }]
    },
  )
  return { name: port, port: number, targetPort: number, protocol: 'tcp', nodePort: null, endpoints }
}

/**
 * Parse results are cached by row and not by state, because rows are immutable, and each draft of a write is a new
 * state.
 */
const labelSites = new WeakMap<WorkloadSpec, readonly LabelSite[]>()
const ingressSites = new WeakMap<ClusterObject, readonly IngressSite[]>()

/** The sites of a workload's `sites` field and of its labels. */
export const sitesOfSpec = (spec: WorkloadSpec): readonly LabelSite[] => {
  const { sites = [], labels = {}, pod, service } = spec
  if (!hasSiteLabels(labels) && !hasSiteLabels(pod.labels)) return sites
  const open = pod.containers.flatMap(({ ports }) => ports).filter(({ protocol }) => protocol === 'tcp')
  const port = open[0]?.container || service?.ports?.[0]?.port || SITE_PORT_DEFAULT
  const all = labelSites.get(spec) ?? [...sites, ...sitesInLabels({ ...pod.labels, ...labels }, port)]
  labelSites.set(spec, all)
  return all
}

const WORKLOAD = 'workload/'
const CLASS = 'ingressclasses/'
/** The ingress class of Tutti's built-in controller. */
const OWN_CLASS = 'tutti'

/** Whether an IngressClass hands the Ingresses of this class to another controller. */
export const hasOwnController = ({ objects }: Pick<State, 'objects'>, siteClass = OWN_CLASS): boolean =>
  siteClass !== OWN_CLASS && objects.has(CLASS + siteClass)

const sitesIn = (state: State, row: ClusterObject): readonly ServedSite[] => {
  const { spec } = row
  if (spec.type !== 'stored' || spec.sites === undefined || hasOwnController(state, spec.siteClass)) return []
  const sites = ingressSites.get(row) ?? readIngress(spec, readManifest(row)).sites
  ingressSites.set(row, sites)
  return sites
}

const readManifest = ({ manifests }: ClusterObject): unknown => {
  try {
    return JSON.parse(manifests?.kubernetes ?? '{}')
  } catch {
    // `apply` does not validate manifests. One malformed row must not break the sites of all other rows.
    return {}
  }
}

type Owner = {
  readonly owner: string
  /** The owner's name, with its namespace. */
  readonly name: string
  readonly row: Pick<Meta, 'createdIndex'>
}

const viewOf = ({ service, certificate, ...site }: ServedSite, { owner, name, row }: Owner): SiteView => ({
  ...site,
  owner,
  service: inNamespace(namespaceOf(name), service),
  certificate: certificate === undefined ? null : `config/${inNamespace(namespaceOf(name), certificate)}`,
  createdIndex: row.createdIndex,
})
