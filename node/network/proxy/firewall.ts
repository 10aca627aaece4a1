/**
 * Enforces network policies on connections through the userspace proxy. Proxied packets originate from the node, which
 * the packet filter always admits. So the proxy makes the decision that the filter would have made, from the client's
 * source address and the backend's address.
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
import type { Client, Destination, Gate, Policy } from './balancer.ts'
import type { Protocol } from './plan.ts'

export type PolicySources = {
  /** Returns null if the cluster has no network policy. */
  cluster(): PolicyLookup | null
  /**
   * The policies of this node's pods, as the packet filter has them. They also cover pods whose address is not yet in
   * the state, and pods that the state has already dropped.
   */
  local(): readonly PodPolicy[]
}

export const NO_POLICIES: PolicySources = { cluster: () => null, local: () => [] }

type ServedPort = ServiceView['ports'][number]

/** A namespace whose site refers to a host, either through an ExternalName service or as a forward-auth server. */
export type Referrer = {
  readonly namespace: string
  /** The addresses of the pods on whose behalf the node connects. */
  readonly clients: readonly string[]
  /** Whether loopback addresses are allowed, subject to `#mayPointAt`. True for ExternalName services. */
  readonly mayReachLoopback: boolean
}

export class Firewall {
  readonly #sources: PolicySources
  #view: NetworkView | null = null
  /** Indexes by address, built lazily. */
  #services: ReadonlyMap<string | null, ServiceView> | null = null
  readonly #local = new WeakMap<readonly PodPolicy[], ReadonlyMap<string | null, PodPolicy>>()

  constructor(sources: PolicySources) {
    this.#sources = sources
  }

  update(view: NetworkView): void {
    this.#view = view
    this.#services = null
  }

  /** The access checks for connections to a virtual IP or a published port. */
  forService(service: ServiceView, port: ServedPort): Pick<Policy, 'gate' | 'resolver'> {
    return this.#guard(service, port, client => this.#sourceOf(client))
  }

  /**
   * The access checks for a site. Sites are intentionally public, so the connection counts as the node's own, not as
   * the client's.
   */
  forSite(service: ServiceView, port: ServedPort): Pick<Policy, 'gate' | 'resolver'> {
    return this.#guard(service, port, () => null)
  }

  /**
   * The access checks for the service to which a hostname in a site's settings resolves. The service may be in another
   * namespace, or stand for an external host.
   */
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

  /**
   * Whether the address is loopback, link-local or a cloud metadata service. Returns false for hostnames, which are
   * checked after they are resolved.
   */
  #isNodeLocal(address: string): boolean {
    const ranges = this.#view?.ranges
    const isInCluster = !!ranges && (isInRange(address, ranges.pods) || isInRange(address, ranges.services))
    return isIP(address) !== 0 && !isInCluster && checkNodeLocal(address) !== null
  }

  forHostPort(protocol: Protocol): Gate {
    return client => {
      const source = this.#isActive() ? this.#sourceOf(client) : null
      if (source === null) return null
      return { admits: destination => this.#mayConnect(source, destination, protocol), mayWake: () => true }
    }
  }

  /** Whether `#mayPointAt` could deny this address. */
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
    if (isInternalService(service)) return {}
    const namespace = namespaceOf(service.name)
    const isManual = service.externalName !== null || hasManualEndpoints(port)
    const gate: Gate = client => {
      if (!isManual && !this.#isActive()) return null
      const source = sourceOf(client)
      if (source === null && !isManual) return null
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

  /** The client's address for policy checks. Null if the client is a node, which policies always admit. */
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

  /**
   * Checks egress and ingress. The egress policy of a pod on another node has already been enforced by that node.
   * Egress policies do not apply to connections to the pod's own node.
   */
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
   * SSRF protection: whether the node may connect to an address that a namespace has specified in an ExternalName
   * service or a manual endpoint. Without this check, the namespace could use the node's exemption from all policies.
   * `source` is the client, which `#mayConnect` checks separately.
   */
  #mayPointAt(namespace: string, named: string, source: string | null): boolean {
    const [view, address] = [this.#view, unmap(named)]
    if (view === null) return false
    const isPod = isInRange(address, view.ranges.pods)
    if (!isPod && !isInRange(address, view.ranges.services)) {
      // Pods publish ports on loopback to keep them private. A single-machine cluster is exempt, because it has only
      // loopback addresses.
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
    // The target is another service's virtual IP. That service would see the node as its client, so this is allowed
    // only if no policy depends on the original client.
    this.#services ??= new Map(view.services.map(service => [service.address, service]))
    const service = this.#services.get(address)
    if (service === undefined || isInternalService(service)) return service !== undefined
    if (service.ports.some(hasManualEndpoints) || (source !== null && this.#localAt(source)?.to)) return false
    const owner = namespaceOf(service.name)
    return !cluster.hasPolicies(owner) || (source === null && owner === namespace)
  }
}

const checkNodeLocal = denyNodeLocal()

/** See `internalService` in `view.ts`. */
const isInternalService = ({ name }: ServiceView): boolean => name.includes(' ')

const hasManualEndpoints = ({ endpoints }: ServedPort): boolean => endpoints.some(({ pod }) => pod === null)

/** Connections to an unspecified address also reach loopback. */
const isLocal = (address: string): boolean =>
  isLoopback(address) || address === '::' || isInRange(address, '0.0.0.0/8')

const isGateway = (podAddress: string): boolean => podAddress.endsWith('.1')

/** Converts an IPv4-mapped IPv6 address, as found on dual-stack sockets and in AAAA records, to IPv4. */
const unmap = (address: string): string => {
  // URL parsers normalise the mapped address to hexadecimal.
  const [, high, low = ''] = /^::ffff:([\da-f]{1,4}):([\da-f]{1,4})$/i.exec(address) ?? []
  if (high === undefined) return address.replace(/^::ffff:(?=.*\.)/i, '')
  return [high, low]
    .map(hex => Number.parseInt(hex, 16))
    .map(pair => `${pair >> 8}.${pair & 0xff}`)
    .join('.')
}

/**
 * A DNS lookup that returns only permitted addresses. It filters the very addresses that the socket connects to, which
 * defeats DNS rebinding.
 */
const restrictLookup =
  (isPermitted: (address: string) => boolean): LookupFunction =>
  (host, options, done) =>
    lookupHost(host, { ...options, all: true }, (error, found) => {
      const permitted = error === null ? found.filter(({ address }) => isPermitted(address)) : []
      const [first] = permitted
      if (first === undefined)
        done(error ?? new Error(`${host} resolves to an address that this namespace may not access`), '')
      else if (options.all) done(null, permitted)
      else done(null, first.address, first.family)
    })
