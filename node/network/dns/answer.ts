/**
 * Resolves a DNS query against the cluster's names. Short names are resolved in the querying pod's networks and
 * namespace, so pods need no search list, and an external name costs a single query. Pure.
 */
import { inNamespace, namespaceOf, type ServiceView } from '../../../scheduler/index.ts'
import {
  type Backend,
  backendsOf,
  type DnsClient,
  domainOf,
  isDomain,
  labelsOf,
  type NameOwners,
  type Names,
  plain,
} from './names.ts'

export type DnsQuery = { readonly name: string; readonly type: string }

export type ServiceTarget = {
  readonly priority: number
  readonly weight: number
  readonly port: number
  readonly target: string
}

type Content =
  | { readonly type: 'A' | 'AAAA' | 'CNAME' | 'PTR'; readonly data: string }
  | { readonly type: 'SRV'; readonly data: ServiceTarget }

export type DnsRecord = Content & { readonly name: string; readonly ttl: number }

export type Answer =
  /** The name exists. `records` is empty if the name has no record of the requested type (NODATA). */
  | { readonly type: 'found'; readonly records: readonly DnsRecord[] }
  /** The name is in a cluster zone but does not exist (NXDOMAIN). */
  | { readonly type: 'unknown' }
  /** `name` must be resolved by the upstream name servers. `aliases` are the CNAME records that point to `name`. */
  | { readonly type: 'outside'; readonly name: string; readonly aliases: readonly DnsRecord[] }

/** The result of a lookup: all records of a name, whatever their type, or a CNAME target. */
type Resolved =
  | { readonly type: 'records'; readonly ttl: number; readonly records: readonly Content[] }
  | { readonly type: 'alias'; readonly host: string }

const OWN_ZONE = 'tutti'
/**
 * The cluster's zones. All but `tutti` exist for Kubernetes compatibility. Under `cluster.local`, only `svc` has names.
 */
const ZONES = ['svc.cluster.local', 'cluster.local', 'svc', OWN_ZONE] as const
const REVERSE_ZONE = '.in-addr.arpa'

/** TTL in seconds. A service's virtual IP never changes. */
const SERVICE_TTL = 30
/** TTL in seconds. Pod addresses change often. CoreDNS uses the same value. */
const POD_TTL = 5
/** Limits CNAME chains, because ExternalName services can form a cycle. */
const ALIASES_MAX = 8

export const answer = (names: Names, { name, type }: DnsQuery, client: DnsClient): Answer => {
  const aliases: DnsRecord[] = []
  for (let current = name; aliases.length <= ALIASES_MAX; ) {
    const result = find(names, plain(current), client)
    if (result === 'outside') return { type: 'outside', name: current, aliases }
    if (result === 'unknown') return { type: 'unknown' }
    if (result.type === 'records') {
      const records = result.records.filter(record => record.type === type || type === 'ANY')
      const { ttl } = result
      return {
        type: 'found',
        records: [...aliases, ...records.map(record => ({ ...record, name: current, ttl }))],
      }
    }
    aliases.push({ type: 'CNAME', name: current, ttl: SERVICE_TTL, data: result.host })
    if (type === 'CNAME') return { type: 'found', records: aliases }
    current = result.host
  }
  return { type: 'unknown' }
}

const find = (names: Names, name: string, client: DnsClient): Resolved | 'unknown' | 'outside' => {
  const { namespace, networks } = client
  const findVisible = (domain: string, zone: string) =>
    isInOtherNetworks(names, domain, client) ? null : findIn(names, domain, zone)
  if (name.endsWith(REVERSE_ZONE)) return findAddress(names, name.slice(0, -REVERSE_ZONE.length))
  const zone = ZONES.find(each => name === each || name.endsWith(`.${each}`))
  if (zone === undefined) {
    const linked = linkedService(names, name, client)
    if (linked !== null) return resolveInNetwork(names, { services: [linked], pods: [] }, client)
    for (const network of networks) {
      const owners = names.networks.get(inNamespace(namespace, network))?.get(name)
      if (owners !== undefined) return resolveInNetwork(names, owners, client)
    }
    const domain = `${name}.${namespace}`
    const [, workload, slot] = /^(.+)\.(\d+)$/.exec(name) ?? []
    // `web.2` names the pod in slot 2 of `web`. Such a name is never forwarded, because no top-level domain is
    // numeric.
    if (slot !== undefined) return findVisible(`${slot}.${workload}.${namespace}`, OWN_ZONE) ?? 'unknown'
    // As in Docker, containers that share no network cannot resolve each other's names.
    const isHidden = client.isContainer === true && names.services.get(domain)?.isContainer === true
    const own = isHidden ? null : findVisible(domain, OWN_ZONE)
    return own ?? findVisible(name, OWN_ZONE) ?? 'outside'
  }
  if (name === zone) return { type: 'records', ttl: POD_TTL, records: [] }
  if (zone === 'cluster.local') return 'unknown'
  const inside = name.slice(0, -zone.length - 1)
  return findVisible(inside, zone) ?? findVisible(`${inside}.${namespace}`, zone) ?? 'unknown'
}

/**
 * Whether the domain is hidden from the client by network isolation: the client and all running pods of the domain's
 * service are isolated (`isSeparate`), and they share no network. Also covers the names of the service's pods and
 * ports.
 */
const isInOtherNetworks = (
  names: Names,
  domain: string,
  { isSeparate, namespace, networks }: DnsClient,
): boolean => {
  if (!isSeparate) return false
  const labels = domain.split('.')
  // A pod's name has one label before the service's domain, and an SRV name has two.
  const service = [0, 1, 2].map(count => names.services.get(labels.slice(count).join('.'))).find(Boolean)
  if (service === undefined || namespaceOf(service.name) !== namespace || service.networks.length === 0)
    return false
  const isShared = service.networks.some(({ name }) => networks.includes(name))
  return !isShared && (names.running.get(service.name) ?? []).every(pod => pod.isSeparate)
}

/** Resolves a Docker link. Both the link's alias and the linked workload's own name match. */
const linkedService = (
  { services }: Names,
  name: string,
  { links = {}, namespace }: DnsClient,
): ServiceView | null => {
  const [, target] =
    Object.entries(links).find(([alias, workload]) => plain(alias) === name || plain(workload) === name) ?? []
  return target === undefined ? null : (services.get(`${plain(target)}.${namespace}`) ?? null)
}

/**
 * Looks up a domain without its zone: a service (`web.shop`), a pod (`2.web.shop`) or an SRV name
 * (`_http._tcp.web.shop`). Returns null if there is no such service, pod or port.
 */
const findIn = (names: Names, domain: string, zone: string): Resolved | 'unknown' | null => {
  const service = names.services.get(domain)
  if (service !== undefined) return resolveService(names, service)
  const [, port, protocol, above] = /^_([^.]+)\._(tcp|udp)\.(.+)$/.exec(domain) ?? []
  if (port !== undefined && above !== undefined) {
    const served = names.services.get(above)
    const targets = served === undefined ? [] : buildSrvTargets(names, served, { port, protocol, zone })
    const records = targets
      .filter(({ target }) => isDomain(target))
      .map(data => ({ type: 'SRV', data }) as const)
    return records.length === 0 ? null : { type: 'records', ttl: POD_TTL, records }
  }
  const dot = domain.indexOf('.')
  const parent = names.services.get(domain.slice(dot + 1))
  if (parent === undefined) return null
  const label = domain.slice(0, dot)
  const backends = backendsOf(names, parent).filter(backend => labelsOf(names, backend).includes(label))
  return backends.length === 0 ? null : resolveBackends(backends)
}

const resolveService = (names: Names, service: ServiceView): Resolved | 'unknown' => {
  const { address, externalName } = service
  if (externalName !== null) return isDomain(externalName) ? { type: 'alias', host: externalName } : 'unknown'
  if (address !== null) return { type: 'records', ttl: SERVICE_TTL, records: [{ type: 'A', data: address }] }
  return resolveBackends(backendsOf(names, service))
}

/**
 * Resolves a name within a Docker-style network. Pods of one network can reach all of each other's ports, but a virtual
 * IP forwards only the service's ports, so the name resolves to pod addresses. A service that is scaled to zero
 * resolves to its virtual IP instead, where a connection wakes it.
 */
const resolveInNetwork = (
  names: Names,
  { services, pods }: NameOwners,
  client: DnsClient,
): Resolved | 'unknown' => {
  const sleeping = services.find(({ sleeper, address }) => sleeper !== null && address !== null)
  return sleeping === undefined
    ? resolveAddresses([
        ...services.flatMap(service => addressesInNetwork(names, service, client)),
        ...pods.map(({ address }) => address),
      ])
    : resolveService(names, sleeping)
}

/**
 * Returns the addresses of the ready pods, so that a rolling update fails no request. If no pod is ready, returns the
 * running pods, as Docker does. A pod of the service always gets its own address too. A pod that has a check and is not
 * ready, while other pods are, gets only its own address: a check that connects to the service's name must not pass
 * because another pod responds.
 */
const addressesInNetwork = (names: Names, service: ServiceView, { pod }: DnsClient): readonly string[] => {
  const ready = backendsOf(names, service).map(({ address }) => address)
  const own = pod?.workload === service.name ? [pod.address] : []
  if (ready.length === 0)
    return [...own, ...(names.running.get(service.name) ?? []).map(({ address }) => address)]
  return pod?.isChecked && own.length > 0 && !ready.includes(pod.address) ? own : [...ready, ...own]
}

/** A headless service without ready pods is NXDOMAIN (Kubernetes DNS specification, §2.4.1). */
const resolveBackends = (backends: readonly Backend[]): Resolved | 'unknown' =>
  resolveAddresses(backends.map(({ address }) => address))

const resolveAddresses = (addresses: readonly string[]): Resolved | 'unknown' => {
  const records = [...new Set(addresses)].map(
    data => ({ type: data.includes(':') ? 'AAAA' : 'A', data }) as const,
  )
  return records.length === 0 ? 'unknown' : { type: 'records', ttl: POD_TTL, records }
}

type ServiceQuery = { readonly port: string; readonly protocol: string | undefined; readonly zone: string }

/**
 * Builds the SRV targets of a port. Targets use the query's zone, because clients such as MongoDB's reject targets in
 * another domain.
 */
const buildSrvTargets = (
  names: Names,
  service: ServiceView,
  { port, protocol, zone }: ServiceQuery,
): readonly ServiceTarget[] => {
  const isRequested = (one: { readonly name: string; readonly protocol: string }): boolean =>
    one.name.toLowerCase() === port && one.protocol === protocol
  const domain = `${domainOf(service.name)}.${zone}`
  const served = service.ports.find(isRequested)
  const target = { priority: 0, weight: 10 }
  if (service.address !== null)
    return served === undefined ? [] : [{ ...target, port: served.port, target: domain }]
  return backendsOf(names, service).flatMap(backend => {
    const { address, member } = backend
    const endpoint = served?.endpoints.find(({ pod, host }) =>
      member === null ? pod === null && host?.address === address : pod === member.pod,
    )
    const own = member?.ports.find(isRequested)
    const number =
      endpoint === undefined ? own?.container || own?.host : (endpoint.own ?? endpoint.host)?.port
    const [label] = labelsOf(names, backend)
    return number === undefined ? [] : [{ ...target, port: number, target: `${label}.${domain}` }]
  })
}

/** Reverse (PTR) lookup. Queries for addresses in the pod and service CIDRs are never forwarded upstream. */
const findAddress = (names: Names, reversed: string): Resolved | 'unknown' | 'outside' => {
  const address = reversed.split('.').reverse().join('.')
  if (!names.isOwn(address)) return 'outside'
  const [pod, service] = [names.pods.get(address), names.addresses.get(address)]
  const domain = pod ? `${pod.slot}.${domainOf(pod.workload)}` : service && domainOf(service.name)
  if (domain === undefined || !isDomain(domain)) return 'unknown'
  return { type: 'records', ttl: POD_TTL, records: [{ type: 'PTR', data: `${domain}.${OWN_ZONE}` }] }
}
