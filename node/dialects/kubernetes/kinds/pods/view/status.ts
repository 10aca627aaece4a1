/** Builds a pod's status, which `kubectl get`, `wait` and `describe` read. Pure. */
import {
  type ContainerSpec,
  type ContainerStatus,
  isEnded,
  isReady,
  type Node,
  namespaceOf,
  type Pod,
  type PodTemplate,
  type RestartPolicy,
} from '../../../../../../scheduler/index.ts'
import { type JsonMap, omitEmpty } from '../../../../../api/manifests/json.ts'
import { timeOf } from '../../../core/row-metadata.ts'
import type { PodView } from './pod-views.ts'
import { causeOf, formatCause, waitingReasonOf } from './waiting-reason.ts'

const OUT_OF_MEMORY_CODE = 137

type PodContext = {
  readonly pod: Pod
  readonly restart: RestartPolicy['policy']
  /** True until all init containers have completed. */
  readonly isInitializing: boolean
}

const terminated = (pod: Pod, status: ContainerStatus): JsonMap => {
  const { exitCode, outOfMemory, startedAtMs, endedAtMs, runtimeId } = status
  const code = exitCode ?? (pod.state === 'succeeded' ? 0 : OUT_OF_MEMORY_CODE)
  return omitEmpty({
    exitCode: code,
    reason: outOfMemory ? 'OOMKilled' : code === 0 ? 'Completed' : 'Error',
    startedAt: timeOf(startedAtMs ?? pod.createdAtMs),
    finishedAt: timeOf(endedAtMs ?? pod.stateChangedAtMs),
    containerID: idOf(runtimeId),
  })
}

const idOf = (runtimeId: string | null): string | null =>
  runtimeId === null ? null : `docker://${runtimeId}`

const willRestart = (
  policy: PodContext['restart'],
  { role }: ContainerSpec,
  code: number | null,
): boolean => {
  if (role === 'sidecar') return true
  if (role === 'init') return code !== 0 && policy !== 'never'
  return policy === 'always' || (policy === 'on-failure' && code !== 0)
}

type State = { readonly state: JsonMap; readonly lastState?: JsonMap }

const stateOf = (
  { pod, restart, isInitializing }: PodContext,
  spec: ContainerSpec,
  status: ContainerStatus | undefined,
): State => {
  if (status?.state === 'running') {
    const startedAt = timeOf(status.startedAtMs ?? pod.readyAtMs ?? pod.stateChangedAtMs)
    return { state: { running: { startedAt } } }
  }
  const hasEnded = status?.state === 'exited' || (isEnded(pod.state) && status !== undefined)
  if (hasEnded && (isEnded(pod.state) || !willRestart(restart, spec, status.exitCode)))
    return { state: { terminated: terminated(pod, status) } }
  const message = pod.reason === null ? {} : { message: pod.reason }
  if (hasEnded)
    return {
      state: { waiting: { reason: 'CrashLoopBackOff', ...message } },
      lastState: { terminated: terminated(pod, status) },
    }
  const problem = status && causeOf(status, pod)
  const why = problem && waitingReasonOf(problem, pod)
  if (problem && why)
    return { state: { waiting: { reason: why, message: formatCause(problem, namespaceOf(pod.workload)) } } }
  const isBehind = isInitializing || spec.role !== undefined
  const waiting = isBehind ? { reason: 'PodInitializing' } : { reason: 'ContainerCreating', ...message }
  return { state: { waiting } }
}

const containerStatus = (context: PodContext, spec: ContainerSpec): JsonMap => {
  const { pod } = context
  const status = pod.containers.find(({ name }) => name === spec.name)
  const isRunning = status?.state === 'running'
  const hasCompleted = spec.role === 'init' && status?.state === 'exited' && status.exitCode === 0
  const image = spec.image ?? ''
  return {
    name: spec.name,
    lastState: {},
    ...stateOf(context, spec, status),
    ready: hasCompleted || (isRunning && (status.ready ?? (spec.role !== undefined || isReady(pod)))),
    restartCount: status?.restarts ?? 0,
    image,
    imageID:
      spec.imageDigest === undefined
        ? ''
        : `docker-pullable://${image.replace(/@.*$|:[^/:]*$/, '')}@${spec.imageDigest}`,
    ...omitEmpty({ containerID: idOf(status?.runtimeId ?? null) }),
    started: isRunning,
  }
}

type Template = { readonly pod: PodTemplate; readonly restart: RestartPolicy }

/** Also true for a pod that was stopped, if all its containers exited with code 0. */
const hasSucceeded = ({ state, containers }: Pod): boolean =>
  state === 'succeeded' || (state === 'stopped' && containers.every(({ exitCode }) => exitCode === 0))

const phaseOf = (pod: Pod): string => {
  if (hasSucceeded(pod)) return 'Succeeded'
  if (isEnded(pod.state)) return 'Failed'
  return pod.containers.some(({ runtimeId }) => runtimeId !== null) && pod.state !== 'preparing'
    ? 'Running'
    : 'Pending'
}

/** The QoS class. A pod is `Guaranteed` if every container's requests equal its limits. */
const qosClassOf = (containers: readonly ContainerSpec[]): string => {
  const amounts = containers.flatMap(({ resources, limits }) => {
    const max = { ...resources, ...limits }
    return [
      [resources.cpuMillis, max.cpuMillis],
      [resources.memoryBytes, max.memoryBytes],
    ] as const
  })
  if (amounts.every(([min, max]) => min === 0 && max === 0)) return 'BestEffort'
  return amounts.every(([min, max]) => min > 0 && min === max) ? 'Guaranteed' : 'Burstable'
}

type Condition = { readonly type: string; readonly isTrue: boolean; readonly sinceMs: number } & {
  readonly reason?: string
  readonly message?: string
}

const conditionOf = ({ type, isTrue, sinceMs, reason, message }: Condition): JsonMap => ({
  type,
  status: isTrue ? 'True' : 'False',
  lastProbeTime: null,
  lastTransitionTime: timeOf(sinceMs),
  ...omitEmpty({ reason, message }),
})

/** The status of an unscheduled pod. */
const waitingStatus = ({ workload, pending }: PodView): JsonMap => {
  const { createdAtMs = 0, spec } = workload!
  const condition = {
    type: 'PodScheduled',
    isTrue: false,
    sinceMs: pending?.sinceMs ?? createdAtMs,
    ...(pending === null ? {} : { reason: 'Unschedulable', message: pending.reason }),
  }
  return {
    phase: 'Pending',
    ...(pending === null ? {} : { conditions: [conditionOf(condition)] }),
    qosClass: qosClassOf(spec.pod.containers),
  }
}

const conditionsOf = (pod: Pod, isInitialized: boolean): readonly JsonMap[] => {
  const { createdAtMs, stateChangedAtMs, readyAtMs = stateChangedAtMs } = pod
  const hasCompleted = hasSucceeded(pod)
  const ready = isReady(pod)
  const why = ready
    ? {}
    : hasCompleted
      ? { reason: 'PodCompleted' }
      : {
          reason: isEnded(pod.state) ? 'PodFailed' : 'ContainersNotReady',
          message: pod.reason ?? `containers with unready status: [${unreadyOf(pod).join(' ')}]`,
        }
  const sinceMs = ready ? readyAtMs : stateChangedAtMs
  const hasStarted = pod.state !== 'assigned' && pod.state !== 'preparing'
  return [
    { type: 'PodReadyToStartContainers', isTrue: hasStarted && !isEnded(pod.state), sinceMs: createdAtMs },
    {
      type: 'Initialized',
      isTrue: isInitialized,
      sinceMs: createdAtMs,
      ...(isInitialized ? {} : { reason: 'ContainersNotInitialized' }),
    },
    { type: 'Ready', isTrue: ready, sinceMs, ...why },
    { type: 'ContainersReady', isTrue: ready, sinceMs, ...why },
    { type: 'PodScheduled', isTrue: true, sinceMs: createdAtMs },
  ].map(conditionOf)
}

const unreadyOf = ({ containers }: Pod): readonly string[] =>
  containers.filter(({ state, ready }) => state !== 'running' || ready === false).map(({ name }) => name)

/** Reconstructs minimal container specs from the pod's status, for a pod whose template is no longer known. */
const fallbackSpecs = ({ containers }: Pod): readonly ContainerSpec[] =>
  containers.map(({ name, image }) => ({
    name,
    image,
    command: [],
    env: {},
    ports: [],
    resources: { cpuMillis: 0, memoryBytes: 0 },
    health: null,
  }))

export const podStatus = (view: PodView, template: Template | null, node: Node | undefined): JsonMap => {
  const { pod } = view
  if (pod === null) return waitingStatus(view)
  const specs = template?.pod.containers ?? fallbackSpecs(pod)
  const isDone = ({ name, role }: ContainerSpec): boolean => {
    const status = pod.containers.find(each => each.name === name)
    return role === 'sidecar'
      ? status?.state === 'running'
      : status?.state === 'exited' && status.exitCode === 0
  }
  const inits = specs.filter(({ role }) => role !== undefined)
  const isInitialized = inits.every(isDone) || hasSucceeded(pod)
  const context = { pod, restart: template?.restart.policy ?? 'never', isInitializing: !isInitialized }
  const statuses = (list: readonly ContainerSpec[]): readonly JsonMap[] =>
    list.map(spec => containerStatus(context, spec))
  const isOnHost = template?.pod.hostNamespaces?.includes('network') === true
  const address = isOnHost ? node?.address : pod.address
  return {
    phase: phaseOf(pod),
    conditions: conditionsOf(pod, isInitialized),
    ...(pod.state === 'failed' && pod.reason !== null ? { message: pod.reason } : {}),
    ...(node === undefined ? {} : { hostIP: node.address, hostIPs: [{ ip: node.address }] }),
    ...(address === undefined ? {} : { podIP: address, podIPs: [{ ip: address }] }),
    startTime: timeOf(pod.createdAtMs),
    ...omitEmpty({ initContainerStatuses: statuses(inits) }),
    containerStatuses: statuses(specs.filter(({ role }) => role === undefined)),
    qosClass: qosClassOf(specs),
  }
}
