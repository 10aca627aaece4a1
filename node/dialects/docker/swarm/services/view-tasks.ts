/** Pods and pending slots as the swarm tasks that `docker service ps` shows. Pure. */
import {
  inNamespace,
  isEnded,
  namedNetworks,
  namespaceOf,
  type PendingSlot,
  type Pod,
  type PodState,
  podsOfWorkload,
  type State,
  slotKey,
  type Workload,
} from '../../../../../scheduler/index.ts'
import { containersOf } from '../../model/containers.ts'
import { prefixLengthOf } from '../../networks/endpoints.ts'
import { allNetworks } from '../../networks/networks.ts'
import { jobIterationOf, serviceId } from './view-services.ts'

export type Task = ReturnType<typeof tasksOf>[number]

const STATES: Readonly<Record<PodState, string>> = {
  assigned: 'assigned',
  preparing: 'preparing',
  starting: 'starting',
  running: 'running',
  stopping: 'running',
  succeeded: 'complete',
  failed: 'failed',
  stopped: 'shutdown',
  lost: 'orphaned',
}

export const tasksOf = (state: State, workload: Workload) => [
  ...podsOfWorkload(state, workload.spec.name).map(pod => taskOfPod(state, workload, pod)),
  ...workload.pending.map(slot => taskOfSlot(state, workload, slot)),
]

const taskOfPod = (state: State, workload: Workload, pod: Pod) => {
  const time = new Date(pod.stateChangedAtMs).toISOString()
  const [container] = containersOf(state, pod)
  const hasFailed = pod.state === 'failed' || pod.state === 'lost'
  return {
    ...commonOf(state, workload, pod.slot, pod.node),
    ID: pod.id,
    NodeID: pod.node,
    DesiredState: desiredStateOf(workload, pod),
    Status: {
      State: STATES[pod.state],
      Timestamp: time,
      ...(hasFailed ? { Err: pod.reason ?? '' } : { Message: pod.reason ?? '' }),
      ContainerStatus: { ContainerID: container?.id ?? '', ExitCode: container?.status?.exitCode ?? 0 },
    },
    Version: { Index: pod.modifiedIndex },
    CreatedAt: new Date(pod.createdAtMs).toISOString(),
    UpdatedAt: time,
    ...attachmentsOf(state, workload, pod),
  }
}

/** Builds `NetworksAttachments`, where scripts read a task's address. */
const attachmentsOf = (state: State, { spec }: Workload, { address }: Pod): object => {
  const names = namedNetworks(spec).map(({ name }) => inNamespace(namespaceOf(spec.name), name))
  if (names.length === 0) return {}
  const Addresses = address === undefined ? [] : [`${address}/${prefixLengthOf(state)}`]
  const networks = allNetworks(state, { namespace: null }).filter(({ name }) => names.includes(name))
  return {
    NetworksAttachments: networks.map(({ id, name, driver, labels }) => ({
      Network: { ID: id, Spec: { Name: name, Labels: labels, DriverConfiguration: { Name: driver } } },
      Addresses,
    })),
  }
}

/** A job's task is expected to run to completion. */
const desiredStateOf = ({ spec }: Workload, { state, desired }: Pod): string => {
  if (spec.kind === 'batch' && (state === 'succeeded' || !isEnded(state))) return 'complete'
  return isEnded(state) || desired === 'stopped' ? 'shutdown' : 'running'
}

const taskOfSlot = (state: State, workload: Workload, { slot, reason, sinceMs }: PendingSlot) => {
  const time = new Date(sinceMs).toISOString()
  return {
    ...commonOf(state, workload, slot, ''),
    ID: `${serviceId(state, workload)}.${slot}`,
    NodeID: '',
    DesiredState: 'running',
    Status: { State: 'pending', Timestamp: time, Err: reason },
    Version: { Index: workload.modifiedIndex },
    CreatedAt: time,
    UpdatedAt: time,
  }
}

/** Returns the fields that all tasks have. Docker numbers a job's slots from 0. */
const commonOf = (state: State, workload: Workload, slot: number, node: string) => {
  const { spec } = workload
  return {
    Name: spec.kind === 'global' ? `${spec.name}.${node}` : slotKey(spec.name, slot),
    ServiceID: serviceId(state, workload),
    ...(spec.kind === 'global' ? {} : { Slot: spec.kind === 'batch' ? slot - 1 : slot }),
    ...(spec.kind === 'batch' ? { JobIteration: jobIterationOf(workload) } : {}),
    Labels: {},
    Spec: { ContainerSpec: { Image: spec.pod.containers[0]?.image ?? '' } },
  }
}
