/** Renders the pods of an app as Marathon tasks. Pure. */
import {
  isEnded,
  isRestarting,
  type Pod,
  type PodState,
  podsOfWorkload,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { renderDocument } from '../../../api/manifests/shared-workload.ts'
import { servicePortsOf } from '../apps/defaults.ts'
import { APPS } from '../apps/translation.ts'
import { versionAt } from '../apps/versions.ts'
import { appOfWorkload, taskOf } from '../names.ts'

const STATES: Readonly<Record<PodState, string>> = {
  assigned: 'TASK_STAGING',
  preparing: 'TASK_STAGING',
  starting: 'TASK_STARTING',
  running: 'TASK_RUNNING',
  stopping: 'TASK_KILLING',
  succeeded: 'TASK_FINISHED',
  failed: 'TASK_FAILED',
  stopped: 'TASK_KILLED',
  lost: 'TASK_LOST',
}

/** A pod that waits for a restart serves nothing, so it is reported as staging. */
export const taskStatusOf = (pod: Pick<Pod, 'state' | 'containers'>): string =>
  isRestarting(pod) ? 'TASK_STAGING' : STATES[pod.state]

export const iso = (ms: number): string => new Date(ms).toISOString()

export type Task = ReturnType<typeof viewTask>

export const viewTask = (state: State, workload: Workload, pod: Pod) => {
  const appId = appOfWorkload(workload)
  const node = state.nodes.get(pod.node)
  const startedAtMs = Math.max(0, ...pod.containers.map(each => each.startedAtMs ?? 0))
  const id = taskOf(appId, pod)
  const hasCheck = pod.health !== 'none' && pod.state === 'running'
  const checkCount = 1 + Object.keys(workload.spec.pod.containers[0]?.extraHealth ?? {}).length
  return {
    id,
    appId,
    slaveId: pod.node,
    // An address instead of the node's name, because clients connect to it.
    host: node?.address ?? '',
    state: taskStatusOf(pod),
    ports: pod.ports.map(({ host }) => host),
    servicePorts: servicePortsOf(renderDocument(APPS, workload) as JsonMap),
    ipAddresses: [{ ipAddress: pod.address ?? node?.address ?? '', protocol: 'IPv4' }],
    stagedAt: iso(pod.createdAtMs),
    ...(startedAtMs === 0 ? {} : { startedAt: iso(startedAtMs) }),
    version: versionAt(workload, pod.generation),
    localVolumes: [],
    ...(hasCheck
      ? {
          // Nodes report one combined result for all checks.
          healthCheckResults: Array.from({ length: checkCount }, () => ({
            alive: pod.health === 'healthy',
            consecutiveFailures: pod.health === 'unhealthy' ? 1 : 0,
            firstSuccess: pod.readyAtMs === undefined ? null : iso(pod.readyAtMs),
            lastFailure: null,
            lastSuccess: pod.readyAtMs === undefined ? null : iso(pod.readyAtMs),
            lastFailureCause: null,
            instanceId: id.replace(/\._app\.\d+$/, ''),
          })),
        }
      : {}),
  }
}

/** The tasks that have not terminated. */
export const tasksOf = (state: State, workload: Workload): readonly Task[] =>
  activePods(state, workload.spec.name).map(pod => viewTask(state, workload, pod))

export const activePods = (state: State, name: string): readonly Pod[] =>
  podsOfWorkload(state, name).filter(pod => !isEnded(pod.state))

/** The most recent task failure. Null if none is known. */
export const lastFailureOf = (state: State, workload: Workload): JsonMap | null => {
  const failed = podsOfWorkload(state, workload.spec.name)
    .filter(pod => pod.state === 'failed' || pod.state === 'lost')
    .sort((a, b) => b.stateChangedAtMs - a.stateChangedAtMs)[0]
  if (failed === undefined) return null
  const { id, appId, host, slaveId, state: status, version } = viewTask(state, workload, failed)
  const timestamp = iso(failed.stateChangedAtMs)
  return { appId, host, message: failed.reason ?? '', slaveId, state: status, taskId: id, timestamp, version }
}
