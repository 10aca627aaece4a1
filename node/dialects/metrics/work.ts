/** Metrics about a node's machine and pods and, on the leader, about all workloads and nodes. */
import { type NodeId, type Pod, podsOfNode, slotKey } from '../../../scheduler/index.ts'
import type { ViewInput } from '../../api/operations/view-input.ts'
import type { ContainerUse, NodeUse } from '../../peers/stats-message.ts'
import { type Family, familiesOf, metric } from './text.ts'
import type { WorkloadCounts } from './workload-counts.ts'

const coresOf = (millis: number | null): number | null => (millis === null ? null : millis / 1_000)

export const machineFamilies = ({ machine }: NodeUse): readonly Family[] => [
  metric('tutti_machine_cpu_used_cores', 'Cores in use on the machine.', coresOf(machine.cpuMillis)),
  metric('tutti_machine_cpu_cores', 'Cores of the machine.', coresOf(machine.cpuTotalMillis)),
  metric('tutti_machine_memory_used_bytes', 'Memory in use on the machine.', machine.memoryBytes),
  metric('tutti_machine_memory_bytes', 'Memory of the machine.', machine.memoryTotalBytes),
  metric('tutti_disk_used_bytes', 'Use of the disk with the data directory.', machine.diskBytes),
  metric('tutti_disk_bytes', 'Size of the disk with the data directory.', machine.diskTotalBytes),
]

type Used = { readonly pod: Pod; readonly use: ContainerUse }

const POD_LABELS = {
  workload: ({ pod }: Pick<Used, 'pod'>): string => pod.workload,
  pod: ({ pod }: Pick<Used, 'pod'>): string => slotKey(pod.workload, pod.slot),
}
const CONTAINER_LABELS = { ...POD_LABELS, container: ({ use }: Used): string => use.container }

/**
 * The newest local pod of each slot. During a start-first update two pods share a slot, which would give one series two
 * values.
 */
const localPods = ({ state, self }: ViewInput): readonly Pod[] => [
  ...new Map(
    podsOfNode(state, self.id as NodeId).map(pod => [slotKey(pod.workload, pod.slot), pod]),
  ).values(),
]

/** The metrics of each container on this node. */
export const containerFamilies = (input: ViewInput, { containers }: NodeUse): readonly Family[] => {
  const live = localPods(input)
  const byId = new Map<string, Pod>(live.map(pod => [pod.id, pod]))
  const used = containers.flatMap((use): readonly Used[] => {
    const pod = byId.get(use.pod)
    return pod === undefined ? [] : [{ pod, use }]
  })
  return [
    ...familiesOf(used, CONTAINER_LABELS, [
      ['tutti_container_cpu_used_cores', 'Cores in use.', ({ use }) => coresOf(use.cpuMillis)],
      ['tutti_container_memory_bytes', 'Memory in use.', ({ use }) => use.memoryBytes],
      ['tutti_container_memory_limit_bytes', 'The memory limit.', ({ use }) => use.memoryLimitBytes],
      ['tutti_container_received_bytes_total', 'Network bytes received.', ({ use }) => use.receivedBytes],
      ['tutti_container_sent_bytes_total', 'Network bytes sent.', ({ use }) => use.sentBytes],
      ['tutti_container_read_bytes_total', 'Bytes read from disk.', ({ use }) => use.readBytes],
      ['tutti_container_written_bytes_total', 'Bytes written to disk.', ({ use }) => use.writtenBytes],
      [
        'tutti_container_accepted_connections_total',
        'Connections that the pod has accepted.',
        ({ use }) => use.acceptedConnections ?? null,
      ],
      ['tutti_container_processes', 'Processes in the container.', ({ use }) => use.processes],
    ]),
    ...familiesOf(
      live.map(pod => ({ pod })),
      POD_LABELS,
      [['tutti_pod_restarts_total', 'Restarts of containers in the pod.', ({ pod }) => pod.restarts]],
    ),
  ]
}

/** Cluster-wide metrics. Only the leader exports them, so that they are not duplicated for each node. */
export const clusterFamilies = (
  { state }: ViewInput,
  workloads: readonly WorkloadCounts[],
): readonly Family[] => {
  const nodes = [...state.nodes.values()]
  return [
    ...familiesOf(workloads, { workload: ({ name }) => name }, [
      ['tutti_workload_wanted_pods', 'The desired number of pods.', ({ wanted }) => wanted],
      ['tutti_workload_healthy_pods', 'Pods that are ready.', ({ healthy }) => healthy],
      ['tutti_workload_pending_pods', 'Pods that wait for a node.', ({ pending }) => pending],
      ['tutti_workload_failing_pods', 'Pods that are crash-looping.', ({ failing }) => failing],
      ['tutti_workload_version', 'The version. It grows with each update.', ({ version }) => version],
    ]),
    ...familiesOf(['alive', 'dead'], { state: state => state }, [
      ['tutti_nodes', 'Nodes by their state.', value => nodes.filter(({ state }) => state === value).length],
    ]),
    metric(
      'tutti_nodes_drained',
      'Nodes that get no new pods.',
      nodes.filter(node => node.state === 'alive' && !node.schedulable).length,
    ),
  ]
}
