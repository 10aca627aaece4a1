/** Renders Tutti's nodes as Node objects. Pure. */
import { type Node, type State, subnetOf } from '../../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../../api/manifests/json.ts'
import type { Pressure } from '../../../../../membership/metadata/pressure.ts'
import type { KubernetesObject, Metadata } from '../../../core/object.ts'
import { timeOf, uidOf } from '../../../core/row-metadata.ts'
import { EFFECTS, knownLabels, labelValue } from '../../../selectors/node-labels.ts'
import { conditionsOf } from './conditions.ts'

/** The metadata that clients write to a Node besides its labels. It is stored in a separate row. */
export type NodeNotes = Pick<Metadata, 'annotations' | 'managedFields'>

type NodeExtras = {
  readonly notes: NodeNotes
  /** The resource pressures that the node reports through gossip. */
  readonly pressures: readonly Pressure[]
  readonly kubeletVersion: string
}

/** The node's own labels, and the well-known labels that every Kubernetes node has. */
export const labelsOfNode = ({ name, labels, attributes = {} }: Node): Readonly<Record<string, string>> => ({
  ...labels,
  ...knownLabels({ 'node.name': name, ...attributes, ...labels }),
})

export const isUnschedulable = ({ schedulable, cordoned }: Node): boolean => !schedulable || cordoned === true

export const nodeObject = (
  state: State,
  node: Node,
  { notes, pressures, kubeletVersion }: NodeExtras,
): KubernetesObject => {
  const { id, name, address, attributes = {}, taints = [], modifiedIndex, joinedIndex, number } = node
  const unschedulable = isUnschedulable(node)
  const allTaints = [
    ...taints.map(({ key, value, effect }) => ({
      key,
      ...(value === '' ? {} : { value }),
      effect: EFFECTS[effect],
    })),
    ...(unschedulable ? [{ key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }] : []),
    ...(node.state === 'alive' ? [] : [{ key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }]),
  ]
  const resources = resourcesOf(node)
  const network = state.cluster?.network
  const range = network && number !== undefined ? subnetOf(network, number) : null
  const podRange = range === null ? {} : { podCIDR: range, podCIDRs: [range] }
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name,
      ...notes,
      labels: labelsOfNode(node),
      uid: uidOf(state, { createdIndex: joinedIndex }, `nodes ${id}`),
      resourceVersion: String(modifiedIndex),
      creationTimestamp: timeOf(node.joinedAtMs ?? state.cluster?.createdAtMs ?? 0),
    },
    spec: {
      ...podRange,
      providerID: `tutti://${id}`,
      ...(allTaints.length > 0 ? { taints: allTaints } : {}),
      ...(unschedulable ? { unschedulable: true } : {}),
    },
    status: {
      addresses: [
        { type: 'InternalIP', address },
        { type: 'Hostname', address: name },
      ],
      capacity: resources,
      allocatable: resources,
      conditions: conditionsOf(node, pressures),
      daemonEndpoints: { kubeletEndpoint: { Port: 0 } },
      nodeInfo: {
        architecture: labelValue('node.arch', attributes['node.arch'] ?? ''),
        bootID: '',
        containerRuntimeVersion: `${node.runtime}://${runtimeVersionOf(node)}`,
        kernelVersion: attributes['node.kernel'] ?? '',
        kubeProxyVersion: '',
        kubeletVersion,
        machineID: id,
        operatingSystem: attributes['node.os'] ?? 'linux',
        osImage: attributes['node.system'] ?? '',
        systemUUID: '',
      },
    },
  }
}

/**
 * The version of the container engine. With the process runtime it is Tutti's version, because the daemon runs the
 * processes.
 */
const runtimeVersionOf = ({ runtime, attributes = {}, version }: Node): string =>
  runtime === 'process' ? version : (attributes['node.runtime-version'] ?? '')

/** The number of pod addresses in a node's subnet. */
const PODS_MAX = 253

const resourcesOf = ({ capacity }: Node): JsonMap => ({
  cpu: capacity.cpuMillis % 1_000 === 0 ? String(capacity.cpuMillis / 1_000) : `${capacity.cpuMillis}m`,
  memory: `${Math.floor(capacity.memoryBytes / 1_024)}Ki`,
  pods: String(PODS_MAX),
})
