/**
 * What a name means for the pod that asks. Its namespace and its pod network make short names work without a search list, so a name
 * outside the cluster takes one question. Pure.
 */
import { inNamespace, namespaceOf, type ServiceView } from '../../../scheduler/index.ts'
import {
  type Asker,
  type Backend,
  backendsOf,
  domainOf,
  isDomain,
  labelsOf,
  type Names,
  type Namesakes,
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
  /** Without records: the name has none of the type that was asked for. */
  | { readonly type: 'found'; readonly records: readonly DnsRecord[] }
  /** A name of the cluster that nothing has. */
  | { readonly type: 'unknown' }
  /** Other name servers know `name`, to which `aliases` lead. */
  | { readonly type: 'outside'; readonly name: string; readonly aliases: readonly DnsRecord[] }

/** What a name leads to. `records` are all that it has. */
type Resolved =
  | { readonly type: 'records'; readonly ttl: number; readonly records: readonly Content[] }
  | { readonly type: 'alias'; readonly host: string }

const OWN_ZONE = 'tutti'
/** Kubernetes knows the others. What is in `cluster.local` and not in `svc` has no name here. */
const ZONES = ['svc.cluster.local', 'cluster.local', 'svc', OWN_ZONE] as const
const REVERSE_ZONE = '.in-addr.arpa'

/** A service has its virtual address for good. */
const SERVICE_TTL = 30
/** Pods come and go. CoreDNS has the same. */
const POD_TTL = 5
/** Services may be aliases of each other, in a circle, too. */
const ALIASES_MAX = 8

export const answer = (names: Names, { name, type }: DnsQuery, asker: Asker): Answer => {
  const aliases: DnsRecord[] = []
  for (let current = name; aliases.length <= ALIASES_MAX; ) {
    const place = find(names, plain(current), asker)
    if (place === 'outside') return { type: 'outside', name: current, aliases }
    if (place === 'unknown') return { type: 'unknown' }
    if (place.type === 'records') {
      const records = place.records.filter(record => record.type === type || type === 'ANY')
      const { ttl } = place
      return {
        type: 'found',
        records: [...aliases, ...records.map(record => ({ ...record, name: current, ttl }))],
      }
    }
    aliases.push({ type: 'CNAME', name: current, ttl: SERVICE_TTL, data: place.host })
    if (type === 'CNAME') return { type: 'found', records: aliases }
    current = place.host
  }
  return { type: 'unknown' }
}

const find = (names: Names, name: string, asker: Asker): Resolved | 'unknown' | 'outside' => {
  const { namespace, networks } = asker
  const findVisible = (domain: string, zone: string) =>
    isInOtherNetworks(names, domain, asker) ? null : findIn(names, domain, zone)
  if (name.endsWith(REVERSE_ZONE)) return findAddress(names, name.slice(0, -REVERSE_ZONE.length))
  const zone = ZONES.find(each => name === each || name.endsWith(`.${each}`))
  if (zone === undefined) {
    const linked = linkedService(names, name, asker)
    if (linked !== null) return resolvedInNetwork(names, { services: [linked], pods: [] }, asker)
    for (const network of networks) {
      const namesakes = names.networks.get(inNamespace(namespace, network))?.get(name)
      if (namesakes !== undefined) return resolvedInNetwork(names, namesakes, asker)
    }
    const domain = `${name}.${namespace}`
    const [, workload, slot] = /^(.+)\.(\d+)$/.exec(name) ?? []
    // `web.2` is a pod. No other name server knows a domain that is a number.
    if (slot !== undefined) return findVisible(`${slot}.${workload}.${namespace}`, OWN_ZONE) ?? 'unknown'
    // As in Docker: containers that share no network do not know each other's names.
    const isHidden = asker.isContainer === true && names.services.get(domain)?.isContainer === true
    const own = isHidden ? null : findVisible(domain, OWN_ZONE)
    return own ?? findVisible(name, OWN_ZONE) ?? 'outside'
  }
  if (name === zone) return { type: 'records', ttl: POD_TTL, records: [] }
  if (zone === 'cluster.local') return 'unknown'
  const inside = name.slice(0, -zone.length - 1)
  return findVisible(inside, zone) ?? findVisible(`${inside}.${namespace}`, zone) ?? 'unknown'
}

/** Whether the domain is that of a separate workload, or of a part of it, with which the asker shares no network. */
const isInOtherNetworks = (
  names: Names,
  domain: string,
  { isSeparate, namespace, networks }: Asker,
): boolean => {
  if (!isSeparate) return false
  const labels = domain.split('.')
  // A pod has one label before its service, and a port has two.
  const service = [0, 1, 2].map(count => names.services.get(labels.slice(count).join('.'))).find(Boolean)
  if (service === undefined || namespaceOf(service.name) !== namespace || service.networks.length === 0)
    return false
  const isShared = service.networks.some(({ name }) => networks.includes(name))
  return !isShared && (names.running.get(service.name) ?? []).every(pod => pod.isSeparate)
}

/** A link also makes the workload known by its own name. */
const linkedService = (
  { services }: Names,
  name: string,
  { links = {}, namespace }: Asker,
): ServiceView | null => {
  const [, target] =
    Object.entries(links).find(([alias, workload]) => plain(alias) === name || plain(workload) === name) ?? []
  return target === undefined ? null : (services.get(`${plain(target)}.${namespace}`) ?? null)
}

/** `domain`: `web.shop`, `2.web.shop` or `_http._tcp.web.shop`. Null: there is no such service, or no such part of it. */
const findIn = (names: Names, domain: string, zone: string): Resolved | 'unknown' | null => {
  const service = names.services.get(domain)
  if (service !== undefined) return resolvedOf(names, service)
  const [, port, protocol, above] = /^_([^.]+)\._(tcp|udp)\.(.+)$/.exec(domain) ?? []
  if (port !== undefined && above !== undefined) {
    const served = names.services.get(above)
    const targets = served === undefined ? [] : targetsOf(names, served, { port, protocol, zone })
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
  return backends.length === 0 ? null : resolvedBackends(backends)
}

const resolvedOf = (names: Names, service: ServiceView): Resolved | 'unknown' => {
  const { address, externalName } = service
  if (externalName !== null) return isDomain(externalName) ? { type: 'alias', host: externalName } : 'unknown'
  if (address !== null) return { type: 'records', ttl: SERVICE_TTL, records: [{ type: 'A', data: address }] }
  return resolvedBackends(backendsOf(names, service))
}

/**
 * Pods of one network reach all ports of each other, as in Docker. A virtual address has only those of the service, so the name leads to
 * the pods. One that sleeps has no pods, and its virtual address wakes it.
 */
const resolvedInNetwork = (
  names: Names,
  { services, pods }: Namesakes,
  asker: Asker,
): Resolved | 'unknown' => {
  const sleeping = services.find(({ sleeper, address }) => sleeper !== null && address !== null)
  return sleeping === undefined
    ? resolvedAddresses([
        ...services.flatMap(service => addressesInNetwork(names, service, asker)),
        ...pods.map(({ address }) => address),
      ])
    : resolvedOf(names, sleeping)
}

/**
 * Ready pods, so that an update fails no request; without any, the running ones, as in Docker. A pod always finds itself. While it is checked
 * and others are ready, it finds only itself: a check that asks for the service's name must not pass because another pod answers.
 */
const addressesInNetwork = (names: Names, service: ServiceView, { pod }: Asker): readonly string[] => {
  const ready = backendsOf(names, service).map(({ address }) => address)
  const own = pod?.workload === service.name ? [pod.address] : []
  if (ready.length === 0)
    return [...own, ...(names.running.get(service.name) ?? []).map(({ address }) => address)]
  return pod?.isChecked && own.length > 0 && !ready.includes(pod.address) ? own : [...ready, ...own]
}

/** Without ready pods the name is unknown, as Kubernetes' specification of DNS has it (§2.4.1). */
const resolvedBackends = (backends: readonly Backend[]): Resolved | 'unknown' =>
  resolvedAddresses(backends.map(({ address }) => address))

const resolvedAddresses = (addresses: readonly string[]): Resolved | 'unknown' => {
  const records = [...new Set(addresses)].map(
    data => ({ type: data.includes(':') ? 'AAAA' : 'A', data }) as const,
  )
  return records.length === 0 ? 'unknown' : { type: 'records', ttl: POD_TTL, records }
}

type ServiceQuery = { readonly port: string; readonly protocol: string | undefined; readonly zone: string }

/** Targets are in the zone of the question, because clients such as MongoDB's refuse others. */
const targetsOf = (
  names: Names,
  service: ServiceView,
  { port, protocol, zone }: ServiceQuery,
): readonly ServiceTarget[] => {
  const isAsked = (one: { readonly name: string; readonly protocol: string }): boolean =>
    one.name.toLowerCase() === port && one.protocol === protocol
  const domain = `${domainOf(service.name)}.${zone}`
  const served = service.ports.find(isAsked)
  const target = { priority: 0, weight: 10 }
  if (service.address !== null)
    return served === undefined ? [] : [{ ...target, port: served.port, target: domain }]
  return backendsOf(names, service).flatMap(backend => {
    const { address, member } = backend
    const endpoint = served?.endpoints.find(({ pod, host }) =>
      member === null ? pod === null && host?.address === address : pod === member.pod,
    )
    const own = member?.ports.find(isAsked)
    const number =
      endpoint === undefined ? own?.container || own?.host : (endpoint.own ?? endpoint.host)?.port
    const [label] = labelsOf(names, backend)
    return number === undefined ? [] : [{ ...target, port: number, target: `${label}.${domain}` }]
  })
}

/** Addresses of pods and services are never asked for outside. */
const findAddress = (names: Names, reversed: string): Resolved | 'unknown' | 'outside' => {
  const address = reversed.split('.').reverse().join('.')
  if (!names.isOwn(address)) return 'outside'
  const [pod, service] = [names.pods.get(address), names.addresses.get(address)]
  const domain = pod ? `${pod.slot}.${domainOf(pod.workload)}` : service && domainOf(service.name)
  if (domain === undefined || !isDomain(domain)) return 'unknown'
  return { type: 'records', ttl: POD_TTL, records: [{ type: 'PTR', data: `${domain}.${OWN_ZONE}` }] }
}
