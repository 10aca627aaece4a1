/**
 * Tenant isolation for settings that affect other namespaces: using their images, preemption, anti-affinity, and host
 * ports or addresses. Only what a write adds is checked, so a workload that an admin or an earlier version has accepted
 * can still be changed and scaled.
 */

import { isIPv6 } from 'node:net'
import {
  isInRange,
  isLoopback,
  isSame,
  namespaceOf,
  type PodAffinity,
  type ServiceSpec,
  type State,
  sitesOf,
  type Workload,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { isOfOtherNamespace } from '../../../runtime/images/name.ts'
import { checkCaller, hasGrant } from '../../requests/access.ts'
import type { Caller } from '../../requests/request.ts'
import { PRIORITY_CLASS_KIND } from '../limits/documents.ts'
import { CLUSTER_OPERATOR, HOST_ACCESS } from '../operation.ts'

/** `row` is the stored workload. Throws E_FORBIDDEN. */
export const checkNeighbours = (
  caller: Caller,
  state: State,
  row: Workload | null,
  spec: WorkloadSpec,
): void => {
  if (caller.namespace === null) return
  const before = row?.spec
  for (const image of added(imagesOf(spec), before && imagesOf(before)))
    if (isOfOtherNamespace(image, caller.namespace))
      checkCaller(caller, `run ${image}, an image of another namespace`, CLUSTER_OPERATOR)
  checkPriority(caller, state, spec.priority ?? 0, before?.priority ?? 0)
  for (const affinity of added(spec.place.podAffinity, before?.place.podAffinity))
    if (repelsOthers(affinity, caller.namespace))
      checkCaller(caller, 'keep the pods of other namespaces away by anti-affinity', CLUSTER_OPERATOR)
  for (const address of added(hostAddressesOf(spec), before && hostAddressesOf(before)))
    if (isForeignAddress(address, state)) checkCaller(caller, `publish a port on ${address}`, HOST_ACCESS)
  checkSitePorts(caller, state, added(tcpPortsOf(spec), before && tcpPortsOf(before)))
}

/** Checks the node ports of a standalone service. Throws E_FORBIDDEN. */
export const checkNodePorts = (
  caller: Caller,
  state: State,
  spec: ServiceSpec,
  before: ServiceSpec = {},
): void => checkSitePorts(caller, state, added(nodePortsOf(spec), nodePortsOf(before)))

const added = <Item>(items: readonly Item[] = [], before: readonly Item[] = []): readonly Item[] =>
  items.filter(item => !before.some(known => isSame(known, item)))

/**
 * Caps the priority at that of the highest PriorityClass, so an admin allows preemption by creating one. The built-in
 * classes are not stored and do not count.
 */
const checkPriority = (caller: Caller, state: State, priority: number, before: number): void => {
  if (priority <= Math.max(0, before)) return
  const highest = Math.max(
    0,
    ...PRIORITY_CLASS_KIND.list(state).map(row => PRIORITY_CLASS_KIND.documentOf(row)?.value ?? 0),
  )
  if (priority <= highest) return
  throw new Failure('E_FORBIDDEN', {
    message: `the priority ${priority} is above ${highest}, the highest that ${caller.name} may give`,
    why: 'it would preempt pods of other namespaces, so a PriorityClass must allow it',
    try: `as an admin: kubectl create priorityclass NAME --value ${priority}`,
  })
}

/**
 * Whether the term repels pods of other namespaces. Hard anti-affinity is symmetric: the selected pods must also avoid
 * this one.
 */
const repelsOthers = ({ selector, atMost, hard }: PodAffinity, namespace: string): boolean => {
  if (!hard || atMost === undefined || selector === 'self') return false
  const namespaces = selector.filter(({ attribute }) => attribute === 'pod.namespace')
  const isOwnOnly = namespaces.some(
    ({ operator, values, negated }) =>
      !negated && (operator === '==' || operator === 'in') && values.every(value => value === namespace),
  )
  return namespaces.length > 0 && !isOwnOnly
}

const imagesOf = ({ pod }: WorkloadSpec): readonly string[] =>
  pod.containers.flatMap(({ image }) => image ?? [])

const hostAddressesOf = ({ pod }: WorkloadSpec): readonly string[] =>
  pod.containers.flatMap(({ ports }) => ports.flatMap(({ hostAddress }) => hostAddress ?? []))

/** Global unicast and unique local addresses. */
const ROUTED_IPV6 = /^(?:[23]|f[cd])[\da-f]{2,3}:/i

/**
 * Whether other nodes, which connect to this address to reach the pod, would reach something else: themselves, or
 * another pod or service.
 */
const isForeignAddress = (address: string, { cluster }: State): boolean => {
  if (isLoopback(address) || address === '0.0.0.0' || address === '::') return false
  if (isIPv6(address)) return !ROUTED_IPV6.test(address)
  const own = cluster?.network === undefined ? [] : [cluster.network.pods, cluster.network.services]
  return ['0.0.0.0/8', '169.254.0.0/16', ...own].some(range => isInRange(address, range))
}

const nodePortsOf = ({ ports = [] }: ServiceSpec): readonly number[] =>
  ports.flatMap(({ protocol, nodePort }) => (protocol === 'tcp' ? (nodePort ?? []) : []))

const tcpPortsOf = ({ pod, service = {} }: WorkloadSpec): readonly number[] => [
  ...pod.containers.flatMap(({ ports }) =>
    ports.flatMap(({ protocol, host }) => (protocol === 'tcp' ? (host ?? []) : [])),
  ),
  ...nodePortsOf(service),
]

/**
 * The ports on which nodes serve sites, unless `--site-ports` overrides them. A published port takes precedence over
 * the sites.
 */
const SITE_PORTS: readonly number[] = [80, 443]

const checkSitePorts = (caller: Caller, state: State, ports: readonly number[]): void => {
  const port = ports.find(each => SITE_PORTS.includes(each))
  if (port === undefined || caller.namespace === null || hasGrant(caller, 'host-mounts')) return
  if (sitesOf(state).every(({ service }) => namespaceOf(service) === caller.namespace)) return
  throw new Failure('E_FORBIDDEN', {
    message: `port ${port} of the nodes serves the sites of other namespaces`,
    why: 'publishing it would intercept their traffic, which requires the permission host-mounts',
    try: 'a site instead (tutti help web-sites), or another port',
    // With this fact, a Kubernetes LoadBalancer Service falls back to other ports, as it does when the port is taken.
    facts: { path: 'nodePort' },
  })
}
