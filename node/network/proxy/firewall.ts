/**
 * Network policies for connections that the proxy forwards. Their packets come from the node, which the packet filter always admits, so the
 * proxy decides as the filter would have: by the client's source address, and by the destination behind the service.
 */
import { lookup as lookupHost } from 'node:dns'
import { isIP, type LookupFunction } from 'node:net'
import {
  DEFAULT_NAMESPACE,
  isAllowed,
  isInRange,
  isLoopback,
  namespaceOf,
  type PodPolicy,
  type PolicyLookup,
  type ServiceView,
} from '../../../scheduler/index.ts'
import { denyNodeLocal } from '../../runtime/guarded-get.ts'
import type { NetworkView } from '../view.ts'
import type { Protocol } from './plan.ts'
import type { Client, Destination, Gate, Policy } from './route.ts'

export type PolicySources = {
  /** Null: the cluster has no policy. */
  cluster(): PolicyLookup | null
  /** Of this node's pods, as the packet filter has them: also before the state has a pod's address, and after it has given the pod up. */
  local(): readonly PodPolicy[]
}

export const NO_POLICIES: PolicySources = { cluster: () => null, local: () => [] }

type ServedPort = ServiceView['ports'][number]

/** A namespace that names a host for its site: by an alias, or as the server of forward authentication. */
export type Referrer = {
  readonly namespace: string
  /** Addresses of the pods in whose name the node connects. */
  readonly clients: readonly string[]
  /** Aliases may, by the rule of `#mayPointAt`. */
  readonly mayReachLoopback: boolean
}

export class Firewall {
  readonly #sources: PolicySources
  #view: NetworkView | null = null
  /** Indexes by address, built on first use. */
  #services: ReadonlyMap<string | null, ServiceView> | null = null
  readonly #local = new WeakMap<readonly PodPolicy[], ReadonlyMap<string | null, PodPolicy>>()

  constructor(sources: PolicySources) {
    this.#sources = sources
  }

  update(view: NetworkView): void {
    this.#view = view
    this.#services = null
  }

  /** For a virtual address or a published port. */
  forService(service: ServiceView, port: ServedPort): Pick<Policy, 'gate' | 'resolver'> {
    return this.#guard(service, port, client => this.#sourceOf(client))
  }

  /** A site is public by intent, so the node connects in its own name. */
  forSite(service: ServiceView, port: ServedPort): Pick<Policy, 'gate' | 'resolver'> {
    return this.#guard(service, port, () => null)
  }

  /** For the service that a site's host name leads to. It may be of another namespace, or an alias of a host outside the cluster. */
  forReference(
    referrer: Referrer,
    service: ServiceView,
    port: ServedPort,
  ): Pick<Policy, 'gate' | 'resolver'> {
    const { namespace, clients, mayReachLoopback } = referrer
    const mayReach = (address: string): boolean =>
      (!this.#isNodeLocal(address) || (mayReachLoopback && isLocal(unmap(address)))) &&
      this.#mayPointAt(namespace, address, null)
    const owner = namespaceOf(service.name)
    const isOpen = (): boolean => owner === namespace || this.#sources.cluster()?.hasPolicies(owner) !== true
    const admitsPod = ({ name }: Destination): boolean => {
      const own = port.endpoints.find(({ pod }) => pod === name)?.own
      // An unknown address may belong to a protected pod that has not reported it yet.
      if (!own || this.#sources.cluster()?.podAt(own.address) === undefined) return false
      const rules = this.#ingressAt(own.address)
      return (
        rules === null || clients.some(peer => isAllowed(rules, { peer, protocol: 'tcp', port: own.port }))
      )
    }
    const verdict = {
      admits: (destination: Destination): boolean =>
        destination.node === null ? mayReach(destination.address) : isOpen() || admitsPod(destination),
      mayWake: isOpen,
    }
    return { gate: () => verdict, resolver: { namespace, lookup: restrictLookup(mayReach) } }
  }

  /** Loopback, link-local addresses and cloud metadata services. A name is judged after its lookup. */
  #isNodeLocal(address: string): boolean {
    const ranges = this.#view?.ranges
    const isInCluster = !!ranges && (isInRange(address, ranges.pods) || isInRange(address, ranges.services))
    return isIP(address) !== 0 && !isInCluster && whyNodeLocal(address) !== null
  }

  forHostPort(protocol: Protocol): Gate {
    return client => {
      const source = this.#isActive() ? this.#sourceOf(client) : null
      if (source === null) return null
      return { admits: destination => this.#mayConnect(source, destination, protocol), mayWake: () => true }
    }
  }

  /** Whether `mayPointAt` can ever refuse the address. */
  isInternal(address: string): boolean {
    const ranges = this.#view?.ranges
    return (
      !ranges || isLocal(address) || isInRange(address, ranges.pods) || isInRange(address, ranges.services)
    )
  }

  #guard(
    service: ServiceView,
    port: ServedPort,
    sourceOf: (client: Client) => string | null,
  ): Pick<Policy, 'gate' | 'resolver'> {
    if (isOwnService(service)) return {}
    const namespace = namespaceOf(service.name)
    const isWritten = service.externalName !== null || hasWrittenEndpoints(port)
    const gate: Gate = client => {
      if (!isWritten && !this.#isActive()) return null
      const source = sourceOf(client)
      if (source === null && !isWritten) return null
      return {
        admits: destination =>
          (destination.node !== null || this.#mayPointAt(namespace, destination.address, source)) &&
          (source === null || this.#mayConnect(source, destination, port.protocol)),
        mayWake: () => source === null || this.#mayWake(source, service, port),
      }
    }
    if (service.externalName === null) return { gate }
    const lookup = restrictLookup(address => this.#mayPointAt(namespace, address, null))
    return { gate, resolver: { namespace, lookup } }
  }

  #isActive(): boolean {
    return this.#sources.local().length > 0 || this.#sources.cluster() !== null
  }

  /** Null: a node itself, which policies always admit. */
  #sourceOf({ remoteAddress = '', localAddress }: Client): string | null {
    const address = unmap(remoteAddress)
    const view = this.#view
    if (view !== null && isInRange(address, view.ranges.pods)) return isGateway(address) ? null : address
    const isOwn =
      remoteAddress === localAddress ||
      isLoopback(address) ||
      (view !== null && (address === view.self.address || isInRange(address, view.ranges.services)))
    return isOwn ? null : address
  }

  #localAt(address: string): PodPolicy | undefined {
    const policies = this.#sources.local()
    const index = this.#local.get(policies) ?? new Map(policies.map(policy => [policy.address, policy]))
    this.#local.set(policies, index)
    return index.get(address)
  }

  #ingressAt(address: string): PodPolicy['from'] {
    const local = this.#localAt(address)
    if (local !== undefined) return local.from
    const cluster = this.#sources.cluster()
    const pod = cluster?.podAt(address)
    return cluster && pod ? cluster.ingressOf(pod) : null
  }

  /** The egress policy of another node's pod was applied on that node. No policy covers connections to the pod's own node. */
  #mayConnect(source: string, { address, port }: Destination, protocol: Protocol): boolean {
    const egress = address === this.#view?.self.address ? null : (this.#localAt(source)?.to ?? null)
    return (
      isAllowed(egress, { peer: address, protocol, port }) &&
      isAllowed(this.#ingressAt(address), { peer: source, protocol, port })
    )
  }

  #mayWake(client: string, { sleeper }: ServiceView, { protocol, targetPort }: ServedPort): boolean {
    if (sleeper === null) return true
    const local = this.#localAt(client)
    const clientPod = local?.to ? local.pod : null
    const wake = { client, clientPod, workload: sleeper, protocol, targetPort }
    return this.#sources.cluster()?.mayWake(wake) ?? clientPod === null
  }

  /**
   * Whether the node may connect to an address that a namespace has named, by an alias or a hand-written endpoint. Otherwise the namespace
   * would borrow the node's exemption from all policies. `source`: the client, whom `mayConnect` judges as well.
   */
  #mayPointAt(namespace: string, named: string, source: string | null): boolean {
    const [view, address] = [this.#view, unmap(named)]
    if (view === null) return false
    const isPod = isInRange(address, view.ranges.pods)
    if (!isPod && !isInRange(address, view.ranges.services)) {
      // Pods publish ports on loopback to keep them private. A cluster on one machine has no other addresses.
      return !isLocal(address) || namespace === DEFAULT_NAMESPACE || isLoopback(view.self.address)
    }
    const cluster = this.#sources.cluster()
    if (cluster === null) return true
    if (isPod) {
      // An unknown address may belong to a protected pod that has not reported it yet.
      const pod = cluster.podAt(address)
      if (pod === undefined) return false
      return source !== null || namespaceOf(pod.workload) === namespace || this.#ingressAt(address) === null
    }
    // The second service would see the node as its client, so no policy may depend on the first client.
    this.#services ??= new Map(view.services.map(service => [service.address, service]))
    const service = this.#services.get(address)
    if (service === undefined || isOwnService(service)) return service !== undefined
    if (service.ports.some(hasWrittenEndpoints) || (source !== null && this.#localAt(source)?.to))
      return false
    const owner = namespaceOf(service.name)
    return !cluster.hasPolicies(owner) || (source === null && owner === namespace)
  }
}

const whyNodeLocal = denyNodeLocal()

/** See `ownService`. */
const isOwnService = ({ name }: ServiceView): boolean => name.includes(' ')

const hasWrittenEndpoints = ({ endpoints }: ServedPort): boolean => endpoints.some(({ pod }) => pod === null)

/** An unspecified address leads to loopback, too. */
const isLocal = (address: string): boolean =>
  isLoopback(address) || address === '::' || isInRange(address, '0.0.0.0/8')

const isGateway = (podAddress: string): boolean => podAddress.endsWith('.1')

/** Dual-stack sockets and AAAA records have IPv4 addresses in this form. */
const unmap = (address: string): string => {
  // URLs write the same address in hexadecimal.
  const [, high, low = ''] = /^::ffff:([\da-f]{1,4}):([\da-f]{1,4})$/i.exec(address) ?? []
  if (high === undefined) return address.replace(/^::ffff:(?=.*\.)/i, '')
  return [high, low]
    .map(hex => Number.parseInt(hex, 16))
    .map(pair => `${pair >> 8}.${pair & 0xff}`)
    .join('.')
}

/** Checks the addresses that the socket then uses, so a changing DNS answer gains nothing. */
const restrictLookup =
  (isPermitted: (address: string) => boolean): LookupFunction =>
  (host, options, done) =>
    lookupHost(host, { ...options, all: true }, (error, found) => {
      const permitted = error === null ? found.filter(({ address }) => isPermitted(address)) : []
      const [first] = permitted
      if (first === undefined)
        done(error ?? new Error(`${host} resolves to an address that is closed to this namespace`), '')
      else if (options.all) done(null, permitted)
      else done(null, first.address, first.family)
    })
