/** Builds the runtime's run request for a container from the pod's record and its workload's template. Pure. */
import {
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
  requestsImagePort,
} from '../../../scheduler/index.ts'
import type { PodSandbox } from '../../runtime/pod-sandbox.ts'
import type { ContainerKey, ContainerRun, PodKey } from '../../runtime/runtime.ts'

/** The pod's display name, such as `web.2`. */
export const podNameOf = (pod: Pod): string => `${pod.workload}.${pod.slot}`

/**
 * The pod id in the keys of a pod's containers. Retained containers (`keepContainers`) pass from one pod to the next
 * and keep the id of the first pod. Two pods with the same key id are never live at the same time.
 */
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

/** The pod, its template and its node: the inputs of a run request. */
export type RunSource = {
  readonly cluster: string
  readonly node: Node
  readonly pod: Pod
  readonly template: PodTemplate
  /** The log index that created the workload. It distinguishes a recreated workload of the same name. */
  readonly workloadIndex: number
  /**
   * True for a legacy pod that started before pods had a sandbox. Its first container owns the network, and it gets no
   * sandbox.
   */
  readonly lacksSandbox: boolean
  readonly isBatch: boolean
}

export const buildRun = (source: RunSource, spec: ContainerSpec): ContainerRun => {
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
      ...(lacksSandbox ? {} : { sandbox: buildSandbox(source) }),
      ...(template.keepContainers ? { keepsContainers: true } : {}),
      ...(usesImagePort(template) ? { takesImagePort: true } : {}),
    },
    ...(isOneOff(template) && spec.role === undefined ? { awaitsClient: true } : {}),
    revision: `${pod.workload}/${workloadIndex}/${pod.generation}`,
    env: template.keepContainers ? {} : podVariables(source),
  }
}

/**
 * Whether the pod uses the port that its image exposes. This requires a single container, because the first container
 * to start publishes the ports of all, and no `keepContainers`, because a retained container cannot change its ports.
 */
const usesImagePort = ({ labels, containers, keepContainers }: PodTemplate): boolean =>
  requestsImagePort(labels) && containers.length === 1 && !keepContainers

/** The pod's environment variables. Retained containers get none, because the next pod could not update them. */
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

/**
 * Whether the pod needs a network namespace of its own: it joins named networks, or all its ports are internal. Never
 * true with socket activation, whose sockets are opened in the host's namespace.
 */
const needsOwnNetwork = ({ containers, networks = [] }: PodTemplate): boolean => {
  const ports = containers.flatMap(container => container.ports)
  if (containers.some(({ socketActivation }) => socketActivation)) return false
  return networks.length > 0 || (ports.length > 0 && ports.every(({ internal }) => internal === true))
}

/** The default container, used when a client names only the pod. */
export const firstContainerOf = (containers: readonly ContainerSpec[]): string =>
  (containers.find(({ role }) => role === undefined) ?? containers[0])?.name ?? ''

/** A hostname has at most 63 characters (RFC 1035 §2.3.4). The kernel accepts 64. */
const HOSTNAME_LENGTH_MAX = 63

/** The pod name that its containers see. It excludes the workload's namespace. */
export const ownNameOf = ({
  pod,
  template: { name },
  node,
}: Pick<RunSource, 'pod' | 'template' | 'node'>): string =>
  name === undefined ? podNameOf(pod).replace(/^.*\//, '') : filledName(name, pod, node.name)

const CLUSTER_DOMAIN = 'svc.cluster.local'

/** The domain that follows the pod's short hostname, such as `db.shop.svc.cluster.local`. Null without a subdomain. */
const domainOf = ({ pod, template: { subdomain } }: Pick<RunSource, 'pod' | 'template'>): string | null =>
  subdomain === undefined ? null : `${subdomain}.${namespaceOf(pod.workload)}.${CLUSTER_DOMAIN}`

/** Returns the FQDN if the template requests it and it fits the kernel's limit, otherwise the short hostname. */
export const hostnameOf = (source: Pick<RunSource, 'pod' | 'template' | 'node'>): string => {
  const [short, domain] = [shortHostnameOf(source), domainOf(source)]
  const fqdn = `${short}.${domain}`
  return source.template.fullHostname && domain !== null && fqdn.length <= HOSTNAME_LENGTH_MAX + 1
    ? fqdn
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

/**
 * Selects the host aliases that map to IP addresses. The other aliases name workloads, which the node's DNS server
 * resolves.
 */
const addressesIn = (aliases: PodTemplate['hostAliases'] = {}): Pick<PodSandbox, 'hostAliases'> => {
  const addresses = Object.entries(aliases).filter(([, address]) => isHostAddress(address))
  return addresses.length === 0 ? {} : { hostAliases: Object.fromEntries(addresses) }
}

/** The pod's networks under their namespace-qualified names, with the workload's name added to the aliases. */
export const namedNetworks = (
  { workload }: Pick<Pod, 'workload'>,
  { networks = [] }: Pick<PodTemplate, 'networks'>,
): readonly PodNetwork[] =>
  networks.map(({ name, aliases, internal }) => ({
    ...(internal ? { internal } : {}),
    name: inNamespace(namespaceOf(workload), name),
    aliases: [...new Set([workload.replace(/^.*\//, ''), ...aliases])],
  }))

const buildSandbox = (source: RunSource): PodSandbox => {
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
