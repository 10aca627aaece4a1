/** Translates between Kubernetes Services and Tutti's services, and applies Kubernetes' defaults. */
import type { AssignedService, Service, ServicePort, ServiceSpec } from '../../../../../scheduler/index.ts'
import { omitUndefined, omitUnset } from '../../../../api/manifests/json.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { HARD } from '../../selectors/selectors.ts'
import { isExternal, isHeadless, type PortDocument, type ServiceDocument } from './document.ts'

const AFFINITY_SECONDS = 10_800
/** The defaults for Services with a cluster IP, and below for Services with session affinity. */
const ADDRESSED = { internalTrafficPolicy: 'Cluster', ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' }
const STICKY = { sessionAffinityConfig: { clientIP: { timeoutSeconds: AFFINITY_SECONDS } } }

const specOf = (object: KubernetesObject): ServiceDocument => (object.spec ?? {}) as ServiceDocument

export const serviceWithDefaults = (
  document: KubernetesObject,
  before: KubernetesObject | null = null,
): KubernetesObject => {
  const sent = { type: 'ClusterIP', ...specOf(document) }
  const spec = before === null ? sent : { type: sent.type, ...withoutLeftovers(sent, specOf(before)) }
  const isAlias = spec.type === 'ExternalName'
  const { clusterIP = spec.clusterIPs?.[0] } = spec
  const complete: ServiceDocument = {
    ...(isAlias ? {} : ADDRESSED),
    ...(isExternal(spec) ? { externalTrafficPolicy: 'Cluster' } : {}),
    ...(spec.type === 'LoadBalancer' ? { allocateLoadBalancerNodePorts: true } : {}),
    sessionAffinity: 'None',
    ...(spec.sessionAffinity === 'ClientIP' ? STICKY : {}),
    ...spec,
    ...(clusterIP ? { clusterIP, clusterIPs: [clusterIP] } : {}),
    ...(spec.ports === undefined ? {} : { ports: spec.ports.map(portWithDefaults) }),
  }
  return { ...document, spec: complete } as KubernetesObject
}

const portWithDefaults = (port: PortDocument): PortDocument => ({
  ...port,
  protocol: port.protocol || 'TCP',
  targetPort: port.targetPort || port.port,
})

type Field = keyof ServiceDocument

/** Fields that apply to only some Services, each group with its condition. */
const PARTIAL: readonly (readonly [fields: readonly Field[], applies: (spec: ServiceDocument) => boolean])[] =
  [
    [
      ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy', 'internalTrafficPolicy'],
      ({ type }) => type !== 'ExternalName',
    ],
    [['externalTrafficPolicy'], isExternal],
    [['sessionAffinityConfig'], ({ sessionAffinity }) => sessionAffinity === 'ClientIP'],
  ]

/**
 * Handles an update, such as a change of type: drops fields that the client sent back unchanged but that no longer
 * apply, and keeps the cluster IP if the client omitted it.
 */
const withoutLeftovers = (spec: ServiceDocument, before: ServiceDocument): ServiceDocument => {
  const isLeft = (field: Field): boolean =>
    (field === 'allocateLoadBalancerNodePorts' && spec.type !== 'LoadBalancer') ||
    PARTIAL.some(
      ([fields, applies]) =>
        fields.includes(field) && !applies(spec) && applies(before) && isEqual(spec[field], before[field]),
    )
  const entries = Object.entries(spec).filter(([field]) => !isLeft(field as Field))
  const keepsAddress = ![spec.type, before.type].includes('ExternalName') && !spec.clusterIP
  const { clusterIP } = before
  const isClosed = !isExternal(spec) && isExternal(before)
  const withoutOldPort = (port: PortDocument): PortDocument => {
    const { nodePort, ...rest } = port
    return before.ports?.some(other => other.nodePort === nodePort) ? rest : port
  }
  return {
    ...(Object.fromEntries(entries) as ServiceDocument),
    ...(keepsAddress && clusterIP ? { clusterIP, clusterIPs: [clusterIP] } : {}),
    ...(spec.ports && isClosed ? { ports: spec.ports.map(withoutOldPort) } : {}),
  }
}

const isEqual = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other)

/**
 * The existing row of a Service. An allocated address or node port that a client sends back stays allocated, and does
 * not become an explicit request.
 */
export type Previous = { readonly spec: ServiceSpec; readonly assigned?: AssignedService | undefined }

export type ReadOptions = {
  readonly previous: Previous | null
  /**
   * Whether each new port of a LoadBalancer uses its own number as the node port, so that the nodes act as the load
   * balancer.
   */
  readonly opensOwnPorts: boolean
}

export const readService = (document: ServiceDocument, options: ReadOptions): Service => {
  const { selector = {}, externalName, ports = [], sessionAffinity, sessionAffinityConfig } = document
  if (document.type === 'ExternalName')
    return { type: 'service', externalName: (externalName ?? '').replace(/\.$/, '') }
  const seconds = sessionAffinityConfig?.clientIP?.timeoutSeconds ?? AFFINITY_SECONDS
  return {
    type: 'service',
    ...omitUnset({
      ports: ports.map(port => readPort(port, document, options)),
      address: addressOf(document, options.previous),
      sessionAffinityMs: sessionAffinity === 'ClientIP' ? seconds * 1_000 : null,
      publishNotReady: document.publishNotReadyAddresses ? (true as const) : null,
      // Every node preserves the source address of external clients, so `externalTrafficPolicy` needs no translation.
      localOnly: document.internalTrafficPolicy === 'Local' ? (true as const) : null,
      selector: Object.entries(selector).map(
        ([attribute, value]) => ({ attribute, operator: '==', values: [value], ...HARD }) as const,
      ),
    }),
  }
}

const addressOf = (document: ServiceDocument, previous: Previous | null): string | undefined => {
  const { clusterIP } = document
  if (isHeadless(document)) return 'none'
  if (!clusterIP || clusterIP === previous?.assigned?.address) return previous?.spec.address
  return clusterIP
}

const readPort = (
  { name = '', port, targetPort = port, protocol, nodePort }: PortDocument,
  document: ServiceDocument,
  { previous, opensOwnPorts }: ReadOptions,
): ServicePort => {
  const shared = { name, port, targetPort, protocol: protocol === 'UDP' ? 'udp' : 'tcp' } as const
  if (!isExternal(document)) return shared
  const chosen = previous?.assigned?.nodePorts?.[name]
  if (nodePort) return { ...shared, nodePort: nodePort === chosen ? null : nodePort }
  return { ...shared, nodePort: opensOwnPorts && chosen === undefined ? port : null }
}

/** Builds the minimal Service spec for a service that no Kubernetes client has written. */
export const writeService = (spec: ServiceSpec & Partial<Service>): ServiceDocument => {
  const { ports = [], selector = [], externalName, sessionAffinityMs } = spec
  if (externalName !== undefined) return { type: 'ExternalName', externalName }
  const labels = selector.flatMap(({ attribute, operator, values }) =>
    operator === '==' ? [[attribute, values[0]!]] : [],
  )
  const clientIP = sessionAffinityMs && { timeoutSeconds: Math.ceil(sessionAffinityMs / 1_000) }
  return omitUnset({
    type: ports.some(({ nodePort }) => nodePort !== undefined) ? 'NodePort' : 'ClusterIP',
    ports: ports.map(writePort),
    selector: Object.fromEntries(labels) as Readonly<Record<string, string>>,
    sessionAffinity: clientIP ? 'ClientIP' : null,
    sessionAffinityConfig: clientIP ? { clientIP } : null,
    publishNotReadyAddresses: spec.publishNotReady,
    internalTrafficPolicy: spec.localOnly ? 'Local' : null,
  })
}

const writePort = ({ name, port, targetPort, protocol }: ServicePort): PortDocument => ({
  ...(name === '' ? {} : { name }),
  port,
  targetPort,
  protocol: protocol.toUpperCase(),
})

/** Adds the allocated cluster IP and node ports. */
export const withAllocated = (document: ServiceDocument, { spec, assigned }: Previous): ServiceDocument => {
  const address = spec.address === 'none' ? 'None' : (assigned?.address ?? spec.address)
  const nodePortOf = (name: string): number | undefined =>
    spec.ports?.find(port => port.name === name)?.nodePort ?? assigned?.nodePorts?.[name]
  const withNodePort = (port: PortDocument): PortDocument => ({
    ...port,
    ...omitUndefined({ nodePort: nodePortOf(port.name ?? '') }),
  })
  return {
    ...document,
    ...(address === undefined ? {} : { clusterIP: address, clusterIPs: [address] }),
    ...(document.ports === undefined ? {} : { ports: document.ports.map(withNodePort) }),
  }
}
