/** Renders a workload and its status as a Marathon pod. Each Tutti pod is one instance. Pure. */
import { isReady, type Pod, type State, type Workload } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { renderDocument } from '../../../api/manifests/shared-workload.ts'
import { versionOf } from '../apps/versions.ts'
import { appOfWorkload, instanceOf } from '../names.ts'
import { withPodDefaults } from '../pods/defaults.ts'
import { PODS } from '../pods/translation.ts'
import { withoutHostNetwork } from '../settings/host-network.ts'
import { activePods, iso, taskStatusOf } from './tasks.ts'

/** The pod's definition with Marathon's defaults and its version. */
export const podOf = (workload: Workload): JsonMap => ({
  ...withPodDefaults(withoutHostNetwork(renderDocument(PODS, workload) as JsonMap)),
  version: versionOf(workload),
})

const statusOf = (pod: Pod): string => {
  if (pod.state === 'stopping') return 'TERMINAL'
  if (pod.state !== 'running') return 'STAGING'
  return isReady(pod) ? 'STABLE' : 'DEGRADED'
}

export const viewInstance = (state: State, workload: Workload, pod: Pod): JsonMap => {
  const id = instanceOf(appOfWorkload(workload), pod.id)
  const times = { lastUpdated: iso(pod.stateChangedAtMs), lastChanged: iso(pod.stateChangedAtMs) }
  const statusSince = iso(pod.stateChangedAtMs)
  const node = state.nodes.get(pod.node)
  return {
    id,
    status: statusOf(pod),
    statusSince,
    agent: pod.node,
    agentHostname: node?.address ?? '',
    networks: [{ addresses: [pod.address ?? node?.address ?? ''] }],
    ...(pod.reason ? { message: pod.reason } : {}),
    containers: pod.containers.map(container => ({
      name: container.name,
      status: taskStatusOf(pod),
      statusSince,
      containerId: `${id}.${container.name}`,
      endpoints: pod.ports
        .filter(({ owner }) => owner === container.name)
        .map(port => ({
          name: port.name,
          allocatedHostPort: port.host,
          ...(pod.health === 'none' ? {} : { healthy: pod.health === 'healthy' }),
        })),
      ...times,
    })),
    ...times,
  }
}

export const viewPod = (state: State, workload: Workload): JsonMap => {
  const pods = activePods(state, workload.spec.name)
  const isStable = pods.filter(isReady).length >= workload.spec.count
  const since = iso(Math.max(workload.modifiedAtMs ?? 0, ...pods.map(pod => pod.stateChangedAtMs)))
  return {
    id: appOfWorkload(workload),
    spec: podOf(workload),
    status: isStable ? 'STABLE' : 'DEGRADED',
    statusSince: since,
    instances: pods.map(pod => viewInstance(state, workload, pod)),
    terminationHistory: [],
    lastUpdated: since,
    lastChanged: since,
  }
}
