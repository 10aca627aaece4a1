/** Docker-style networks: the named networks that a workload's pods belong to. */
import type { NodeNetwork } from '../../model/network.ts'
import type { PodNetwork, PodTemplate } from '../../model/pod.ts'
import type { WorkloadSpec } from '../../model/workload.ts'

/** As in Docker, containers in this network cannot resolve each other's names. */
export const NAMELESS_NETWORK = 'bridge'

const NONE: readonly PodNetwork[] = []

type Networked = Pick<WorkloadSpec, 'networks' | 'pod'>

/** `template` is the template of the pod's generation. It defaults to the workload's current template. */
export const podNetworks = (
  { networks, pod }: Networked,
  template: PodTemplate = pod,
): readonly PodNetwork[] => networks ?? template.networks ?? NONE

/** Lists the networks in which other members can resolve the pods by name. */
export const namedNetworks = (spec: Networked, template?: PodTemplate): readonly PodNetwork[] => {
  const networks = podNetworks(spec, template)
  return networks.some(({ name }) => name === NAMELESS_NETWORK)
    ? networks.filter(({ name }) => name !== NAMELESS_NETWORK)
    : networks
}

/**
 * Workloads that set this label to `separate` can reach each other only if they share a network. It is a label of the
 * workload and not of its pods, so setting it replaces no pod, and older nodes accept it.
 */
export const SEPARATE_NETWORKS_LABEL = 'tutti.networks'

export const hasSeparateNetworks = ({ labels }: Pick<WorkloadSpec, 'labels'>): boolean =>
  labels?.[SEPARATE_NETWORKS_LABEL] === 'separate'

/** As in Docker, a pod has external connectivity if at least one of its networks is not internal. */
export const isInternalOnly = (networks: readonly Pick<PodNetwork, 'internal'>[] = NONE): boolean =>
  networks.length > 0 && networks.every(({ internal }) => internal === true)

type NodeFacts = { readonly runtime: string; readonly network?: NodeNetwork | null }

/** Whether the node's packet filter can enforce network policies for its pods. */
export const enforcesPolicies = ({ network }: Pick<NodeFacts, 'network'>): boolean =>
  network?.pods === 'addresses' && network.services === 'kernel'

/**
 * Whether the node can enforce an internal network for the pod. On nodes whose pods have no cluster addresses, Docker
 * enforces it, but then cannot publish the containers' ports.
 */
export const enforcesInternal = (node: NodeFacts, { pod }: Pick<WorkloadSpec, 'pod'>): boolean =>
  enforcesPolicies(node) ||
  (node.runtime === 'docker' &&
    node.network?.pods === 'host-ports' &&
    pod.containers.every(({ image, ports }) => image !== null && ports.every(({ internal }) => internal)))
