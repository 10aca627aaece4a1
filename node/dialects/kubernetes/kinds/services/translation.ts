/** A Service of Kubernetes and one of Tutti: each as the other. */
import type { AssignedService, Service, ServicePort, ServiceSpec } from '../../../../../scheduler/index.ts'
import { omitUndefined, omitUnset } from '../../../../api/manifests/json.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { HARD } from '../../selectors/selectors.ts'
import { isExternal, isHeadless, type PortDocument, type ServiceDocument } from './document.ts'

const AFFINITY_SECONDS = 10_800
/** What Services have by default that have an address, and those that lead a client to the same pod. */
const ADDRESSED = { internalTrafficPolicy: 'Cluster', ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' }
const STICKY = { sessionAffinityConfig: { clientIP: { timeoutSeconds: AFFINITY_SECONDS } } }

const specOf = (object: KubernetesObject): ServiceDocument => (object.spec ?? {}) as ServiceDocument

export const serviceWithDefaults = (
  document: KubernetesObject,
  before: KubernetesObject | null = null,
): KubernetesObject => {
  const asked = { type: 'ClusterIP', ...specOf(document) }
  const spec = before === null ? asked : { type: asked.type, ...withoutLeftovers(asked, specOf(before)) }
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

/** Fields that only some Services have. */
const PARTIAL: readonly (readonly [fields: readonly Field[], hasThem: (spec: ServiceDocument) => boolean])[] =
  [
    [
      ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy', 'internalTrafficPolicy'],
      ({ type }) => type !== 'ExternalName',
    ],
    [['externalTrafficPolicy'], isExternal],
    [['sessionAffinityConfig'], ({ sessionAffinity }) => sessionAffinity === 'ClientIP'],
  ]

/** What the client only sends back, though it no longer fits the type. What the client leaves out of addresses stays. */
const withoutLeftovers = (spec: ServiceDocument, before: ServiceDocument): ServiceDocument => {
  const isLeft = (field: Field): boolean =>
    (field === 'allocateLoadBalancerNodePorts' && spec.type !== 'LoadBalancer') ||
    PARTIAL.some(
      ([fields, hasThem]) =>
        fields.includes(field) && !hasThem(spec) && hasThem(before) && isEqual(spec[field], before[field]),
    )
  const kept = Object.entries(spec).filter(([field]) => !isLeft(field as Field))
  const keepsAddress = ![spec.type, before.type].includes('ExternalName') && !spec.clusterIP
  const { clusterIP } = before
  const isClosed = !isExternal(spec) && isExternal(before)
  const withoutFormer = (port: PortDocument): PortDocument => {
    const { nodePort, ...rest } = port
    return before.ports?.some(other => other.nodePort === nodePort) ? rest : port
  }
  return {
    ...(Object.fromEntries(kept) as ServiceDocument),
    ...(keepsAddress && clusterIP ? { clusterIP, clusterIPs: [clusterIP] } : {}),
    ...(spec.ports && isClosed ? { ports: spec.ports.map(withoutFormer) } : {}),
  }
}

const isEqual = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other)

/** What a row has already: the choices of the cluster stay its choices when a client sends them back. */
export type Former = { readonly spec: ServiceSpec; readonly assigned?: AssignedService | undefined }

export type ReadOptions = {
  readonly former: Former | null
  /** New ports of a LoadBalancer are open on the nodes by their own numbers, as on a balancer. */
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
      address: addressOf(document, options.former),
      sessionAffinityMs: sessionAffinity === 'ClientIP' ? seconds * 1_000 : null,
      publishNotReady: document.publishNotReadyAddresses ? (true as const) : null,
      // Every node keeps the address of outside clients, so `externalTrafficPolicy` needs nothing.
      localOnly: document.internalTrafficPolicy === 'Local' ? (true as const) : null,
      selector: Object.entries(selector).map(
        ([attribute, value]) => ({ attribute, operator: '==', values: [value], ...HARD }) as const,
      ),
    }),
  }
}

const addressOf = (document: ServiceDocument, former: Former | null): string | undefined => {
  const { clusterIP } = document
  if (isHeadless(document)) return 'none'
  if (!clusterIP || clusterIP === former?.assigned?.address) return former?.spec.address
  return clusterIP
}

const readPort = (
  { name = '', port, targetPort = port, protocol, nodePort }: PortDocument,
  document: ServiceDocument,
  { former, opensOwnPorts }: ReadOptions,
): ServicePort => {
  const shared = { name, port, targetPort, protocol: protocol === 'UDP' ? 'udp' : 'tcp' } as const
  if (!isExternal(document)) return shared
  const chosen = former?.assigned?.nodePorts?.[name]
  if (nodePort) return { ...shared, nodePort: nodePort === chosen ? null : nodePort }
  return { ...shared, nodePort: opensOwnPorts && chosen === undefined ? port : null }
}

/** The shortest document that describes it, for services that no client of Kubernetes has written. */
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

/** With what the cluster has chosen. */
export const withChoices = (document: ServiceDocument, { spec, assigned }: Former): ServiceDocument => {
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
