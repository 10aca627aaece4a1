/** The networks of the pods of a workload. */
import type { NodeNetwork } from '../../model/network.ts'
import type { PodNetwork, PodTemplate } from '../../model/pod.ts'
import type { WorkloadSpec } from '../../model/workload.ts'

/** As in Docker, containers of this network do not know each other's names. */
export const NAMELESS_NETWORK = 'bridge'

const NONE: readonly PodNetwork[] = []

type Networked = Pick<WorkloadSpec, 'networks' | 'pod'>

/** `template`: of the generation of the pod. Absent: the present one. */
export const podNetworks = (
  { networks, pod }: Networked,
  template: PodTemplate = pod,
): readonly PodNetwork[] => networks ?? template.networks ?? NONE

/** Those in which others find the pods by name. */
export const namedNetworks = (spec: Networked, template?: PodTemplate): readonly PodNetwork[] => {
  const networks = podNetworks(spec, template)
  return networks.some(({ name }) => name === NAMELESS_NETWORK)
    ? networks.filter(({ name }) => name !== NAMELESS_NETWORK)
    : networks
}

/**
 * With the value `separate`, the workload and others with this label reach each other only if they share a network. It is a label of the
 * workload, so it replaces no pod, and nodes of earlier versions accept it.
 */
export const SEPARATE_NETWORKS_LABEL = 'tutti.networks'

export const hasSeparateNetworks = ({ labels }: Pick<WorkloadSpec, 'labels'>): boolean =>
  labels?.[SEPARATE_NETWORKS_LABEL] === 'separate'

/** As in Docker, one network that is not internal gives a pod its way out. */
export const isInternalOnly = (networks: readonly Pick<PodNetwork, 'internal'>[] = NONE): boolean =>
  networks.length > 0 && networks.every(({ internal }) => internal === true)

type NodeFacts = { readonly runtime: string; readonly network?: NodeNetwork | null }

/** Whether the node's packet filter can guard its pods. */
export const enforcesPolicies = ({ network }: Pick<NodeFacts, 'network'>): boolean =>
  network?.pods === 'addresses' && network.services === 'kernel'

/** Where pods have no addresses, the engine keeps a network internal, but then publishes no port of its containers. */
export const enforcesInternal = (node: NodeFacts, { pod }: Pick<WorkloadSpec, 'pod'>): boolean =>
  enforcesPolicies(node) ||
  (node.runtime === 'docker' &&
    node.network?.pods === 'host-ports' &&
    pod.containers.every(({ image, ports }) => image !== null && ports.every(({ internal }) => internal)))
