/** From a pod's row and its workload's template to what a runtime is asked to run. Pure. */
import {
  asksForImagePort,
  type ContainerSpec,
  filledName,
  inNamespace,
  isHostAddress,
  isOneOff,
  type Node,
  namespaceOf,
  type Pod,
  type PodId,
  type PodNetwork,
  type PodTemplate,
} from '../../../scheduler/index.ts'
import type { PodSandbox } from '../../runtime/pod-sandbox.ts'
import type { ContainerKey, ContainerRun, PodKey } from '../../runtime/runtime.ts'

/** `web.2`: how people name the pod. */
export const podNameOf = (pod: Pod): string => `${pod.workload}.${pod.slot}`

/** Containers that outlive their pod pass to the next one, under the id of the first. No two such pods live at the same time. */
export const keyIdOf = ({ id, resumes }: Pick<Pod, 'id' | 'resumes'>): PodId => resumes ?? id

export const podKeyOf = (cluster: string, pod: Pod): PodKey => ({
  cluster,
  node: pod.node,
  pod: keyIdOf(pod),
  podName: podNameOf(pod),
})

export const keyOf = (cluster: string, pod: Pod, container: string): ContainerKey => ({
  ...podKeyOf(cluster, pod),
  container,
})

/** Which pod on which machine. */
export type RunSource = {
  readonly cluster: string
  readonly node: Node
  readonly pod: Pod
  readonly template: PodTemplate
  /** The entry that made the workload: another one of its name is another one. */
  readonly workloadIndex: number
  /** Its first container owns the network: it is from before pods had a sandbox, and gets none. */
  readonly lacksSandbox: boolean
  readonly isBatch: boolean
}

export const runOf = (source: RunSource, spec: ContainerSpec): ContainerRun => {
  const { cluster, node, pod, template, workloadIndex, lacksSandbox } = source
  return {
    key: keyOf(cluster, pod, spec.name),
    spec,
    ports: pod.ports.filter(port => port.owner === spec.name),

    address: node.address,
    pod: {
      firstContainer: firstContainerOf(template.containers),
      ports: pod.ports,
      ...addressesOf(template),
      ...(needsOwnNetwork(template) ? { hasOwnNetwork: true } : {}),
      ...(lacksSandbox ? {} : { sandbox: sandboxOf(source) }),
      ...(template.keepContainers ? { keepsContainers: true } : {}),
      ...(takesImagePort(template) ? { takesImagePort: true } : {}),
    },
    ...(isOneOff(template) && spec.role === undefined ? { awaitsClient: true } : {}),
    revision: `${pod.workload}/${workloadIndex}/${pod.generation}`,
    env: template.keepContainers ? {} : podVariables(source),
  }
}

/** The first container to start publishes the ports of all, and a kept container cannot change its own. */
const takesImagePort = ({ labels, containers, keepContainers }: PodTemplate): boolean =>
  asksForImagePort(labels) && containers.length === 1 && !keepContainers

/** Containers that outlive their pod have none: the next one could not change them. */
const podVariables = ({ node, pod, isBatch }: RunSource): Readonly<Record<string, string>> => ({
  TUTTI_POD: podNameOf(pod),
  TUTTI_POD_ID: pod.id,
  TUTTI_WORKLOAD: pod.workload,
  TUTTI_SLOT: String(pod.slot),
  TUTTI_INDEX: String(pod.slot - 1),
  // The conventional name for an indexed job's index. Many programs read it to find their share of the work.
  ...(isBatch ? { JOB_COMPLETION_INDEX: String(pod.slot - 1) } : {}),
  TUTTI_NODE: node.name,
})

const addressesOf = ({ containers }: PodTemplate): Pick<ContainerRun['pod'], 'addresses'> => {
  const named = containers.flatMap(({ ports }) =>
    ports.flatMap(({ name, hostAddress }) => (hostAddress === undefined ? [] : [[name, hostAddress]])),
  )
  return named.length === 0 ? {} : { addresses: Object.fromEntries(named) }
}

/** It has neighbours there, or ports that the machine is not to have. Sockets for commands are opened in the machine's. */
const needsOwnNetwork = ({ containers, networks = [] }: PodTemplate): boolean => {
  const ports = containers.flatMap(container => container.ports)
  if (containers.some(({ socketActivation }) => socketActivation)) return false
  return networks.length > 0 || (ports.length > 0 && ports.every(({ internal }) => internal === true))
}

/** The one that people mean when they name the pod only. */
export const firstContainerOf = (containers: readonly ContainerSpec[]): string =>
  (containers.find(({ role }) => role === undefined) ?? containers[0])?.name ?? ''

/** A host name has 63 characters at most (RFC 1035 §2.3.4), and the kernel takes 64. */
const HOSTNAME_LENGTH_MAX = 63

/** What programs learn as the name of their pod. The namespace of its workload is no part of it. */
export const ownNameOf = ({
  pod,
  template: { name },
  node,
}: Pick<RunSource, 'pod' | 'template' | 'node'>): string =>
  name === undefined ? podNameOf(pod).replace(/^.*\//, '') : filledName(name, pod, node.name)

const CLUSTER_DOMAIN = 'svc.cluster.local'

/** `db.shop.svc.cluster.local`: what stands behind the short name of its host. */
const domainOf = ({ pod, template: { subdomain } }: Pick<RunSource, 'pod' | 'template'>): string | null =>
  subdomain === undefined ? null : `${subdomain}.${namespaceOf(pod.workload)}.${CLUSTER_DOMAIN}`

/** The kernel takes no longer one, so then it is the short one. */
export const hostnameOf = (source: Pick<RunSource, 'pod' | 'template' | 'node'>): string => {
  const [short, domain] = [shortHostnameOf(source), domainOf(source)]
  const whole = `${short}.${domain}`
  return source.template.fullHostname && domain !== null && whole.length <= HOSTNAME_LENGTH_MAX + 1
    ? whole
    : short
}

const shortHostnameOf = ({ pod, template, node }: Pick<RunSource, 'pod' | 'template' | 'node'>): string => {
  const { hostname } = template
  const name =
    hostname === undefined ? ownNameOf({ pod, template, node }) : filledName(hostname, pod, node.name)
  return name
    .replace(/[^a-zA-Z0-9.-]/g, '-')
    .slice(-HOSTNAME_LENGTH_MAX)
    .replace(/^[.-]+/, '')
}

/** The node's DNS knows the workloads that the others name. */
const addressesIn = (aliases: PodTemplate['hostAliases'] = {}): Pick<PodSandbox, 'hostAliases'> => {
  const addresses = Object.entries(aliases).filter(([, address]) => isHostAddress(address))
  return addresses.length === 0 ? {} : { hostAliases: Object.fromEntries(addresses) }
}

/** By their names in the cluster, with the name of the workload among the aliases. */
export const namedNetworks = (
  { workload }: Pick<Pod, 'workload'>,
  { networks = [] }: Pick<PodTemplate, 'networks'>,
): readonly PodNetwork[] =>
  networks.map(({ name, aliases, internal }) => ({
    ...(internal ? { internal } : {}),
    name: inNamespace(namespaceOf(workload), name),
    aliases: [...new Set([workload.replace(/^.*\//, ''), ...aliases])],
  }))

const sandboxOf = (source: RunSource): PodSandbox => {
  const { pod, template } = source
  const { dns, hostAliases, hostNamespaces, networks, sharedPidNamespace, sysctls } = template
  const domain = domainOf(source)
  return {
    hostname: hostnameOf(source),
    ...(domain === null ? {} : { fullHostname: `${shortHostnameOf(source)}.${domain}` }),
    ...(dns === undefined ? {} : { dns }),
    ...addressesIn(hostAliases),
    ...(hostNamespaces === undefined ? {} : { hostNamespaces }),
    ...(networks === undefined ? {} : { networks: namedNetworks(pod, template) }),
    ...(sharedPidNamespace === undefined ? {} : { sharedPidNamespace }),
    ...(sysctls === undefined ? {} : { sysctls }),
  }
}
