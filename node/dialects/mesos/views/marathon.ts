/**
 * Presents the apps and pods of the Marathon dialect as a framework named `marathon`. Mesos-DNS derives names such as
 * `app.marathon.mesos` from its tasks. Pure.
 */
import {
  isEnded,
  isRestarting,
  type Pod,
  podsOfWorkload,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { FrameworkView, TaskView } from './framework.ts'
import { listOf } from './resources.ts'

const DIALECTS = ['marathon', 'marathon-pod']

type AppNames = NonNullable<DialectDeps['appNames']>

const viewPod = (
  { nodes }: State,
  names: AppNames,
  framework: string,
  workload: Workload,
  pod: Pod,
): TaskView => {
  const app = names.appOfWorkload(workload)
  const id = names.taskOf(app, pod)
  const isRunning = pod.state === 'running' && !isRestarting(pod)
  const state = isRunning ? 'TASK_RUNNING' : 'TASK_STAGING'
  const range = pod.ports.map(({ host }) => ({ begin: host, end: host }))
  const ip_address = pod.address ?? nodes.get(pod.node)?.address ?? ''
  const status = {
    task_id: { value: id },
    state,
    timestamp: pod.stateChangedAtMs / 1_000,
    container_status: { network_infos: [{ ip_addresses: [{ protocol: 'IPv4', ip_address }] }] },
    ...(pod.health === 'healthy' || pod.health === 'unhealthy' ? { healthy: pod.health === 'healthy' } : {}),
  }
  const info = {
    // The app `/shop/web` has the task name `web.shop`.
    name: app.slice(1).split('/').reverse().join('.'),
    resources: [
      ...listOf(pod.resources),
      ...(range.length === 0 ? [] : [{ name: 'ports', ranges: { range } }]),
    ],
  }
  const statuses = isRunning ? [status] : []
  return { framework, id, info, statuses, state, agent: pod.node, isTerminal: false }
}

/** Returns null if there are no Marathon workloads. The framework id is the one that Marathon's `/v2/info` reports. */
export const viewMarathon = (state: State, names: AppNames, hostname: string): FrameworkView | null => {
  const id = state.cluster?.id ?? ''
  const workloads = [...state.workloads.values()].filter(({ manifests }) =>
    DIALECTS.some(name => manifests?.[name] !== undefined),
  )
  if (workloads.length === 0) return null
  return {
    id,
    info: { id: { value: id }, name: 'marathon', user: 'root', hostname },
    registeredAtMs: 0,
    modifiedIndex: 0,
    isConnected: true,
    tasks: workloads.flatMap(workload =>
      podsOfWorkload(state, workload.spec.name)
        .filter(pod => !isEnded(pod.state))
        .map(pod => viewPod(state, names, id, workload, pod)),
    ),
    offers: [],
  }
}
