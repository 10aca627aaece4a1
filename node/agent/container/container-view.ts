/**
 * The status ("view") that a container actor sends to its pod actor, and how the views of all containers combine into
 * the pod's status report. Pure.
 */
import {
  type ContainerStatus,
  canTransition,
  type Health,
  type Pod,
  type PodId,
  type PodReport,
  type PodState,
  type WaitReason,
} from '../../../scheduler/index.ts'
import type { ContainerState } from '../../runtime/runtime.ts'

/**
 * `waiting`: not started yet, or the engine is unavailable. `delayed`: in backoff after an exit or a failed start.
 * `done`, `failed` and `stopped` are final.
 */
export type ContainerPhase =
  | 'waiting'
  | 'preparing'
  | 'starting'
  | 'running'
  | 'delayed'
  | 'stopping'
  | 'done'
  | 'failed'
  | 'stopped'

export type ContainerView = {
  readonly name: string
  readonly image: string | null
  readonly phase: ContainerPhase
  readonly runtimeId: string | null
  readonly exitCode: number | null
  readonly health: Health
  readonly restarts: number
  /** Consecutive failed starts and exits since the last stable run. */
  readonly failures: number
  /** The previous run passed a health or readiness check. */
  readonly wasProven?: boolean
  /** Host ports such as `8094/tcp` that the container needs and another process holds. */
  readonly blockedPorts: readonly string[]
  /** A status message without the container's name. Null if nothing is wrong. */
  readonly reason: string | null
  /** The container has finished starting at least once, so the containers that wait for it may start. */
  readonly hasStarted: boolean
  /** Null if the container has no readiness check. `health` then decides. */
  readonly isReady: boolean | null
  /** The start time of the run that `runtimeId` names. */
  readonly startedAtMs: number | null
  readonly endedAtMs: number | null
  readonly outOfMemory: boolean
  /** The structured reason why the container waits or fails a check. See `ContainerStatus`. */
  readonly trouble?: WaitReason | undefined
  /** A client has paused the container. */
  readonly isPaused?: boolean
  /**
   * The pod's own IP address, as the runtime reports it. Absent if the pod has none, or the container is not running.
   */
  readonly address?: string
  /** The ports that the image exposes. See `ContainerStatus`. */
  readonly exposedPorts?: readonly number[]
}

/** The view's fields that come from the runtime's state of the current run. */
export const runFactsOf = (
  run: ContainerState | null,
): Pick<ContainerView, 'isPaused' | 'address' | 'exposedPorts'> => ({
  isPaused: run?.isPaused === true,
  ...(run?.address === undefined ? {} : { address: run.address }),
  ...(run?.image?.exposedPorts === undefined ? {} : { exposedPorts: run.image.exposedPorts }),
})

/** Restores a container's view from the pod's replicated record, for example after a daemon restart. */
export const restoreView = (
  pod: Pod,
  name: string,
  { image, isFirst }: { readonly image: string | null; readonly isFirst: boolean },
): ContainerView => {
  const status = pod.containers.find(candidate => candidate.name === name)
  const countedRestarts = pod.containers.reduce((sum, { restarts = 0 }) => sum + restarts, 0)
  return {
    name,
    image,
    phase: 'waiting',
    runtimeId: status?.runtimeId ?? null,
    exitCode: null,
    health: pod.health,
    // Older records count restarts per pod only. The first container inherits that count.
    restarts: (status?.restarts ?? 0) + (isFirst ? Math.max(0, pod.restarts - countedRestarts) : 0),
    failures: 0,
    blockedPorts: [],
    reason: null,
    hasStarted: false,
    isReady: status?.ready ?? null,
    startedAtMs: status?.startedAtMs ?? null,
    endedAtMs: status?.endedAtMs ?? null,
    outOfMemory: status?.outOfMemory ?? false,
  }
}

export const isFinal = ({ phase }: Pick<ContainerView, 'phase'>): boolean =>
  phase === 'done' || phase === 'failed' || phase === 'stopped'

/** Returns the later of two states. A pod's state only moves forward, whatever its containers do. */
export const laterState = (one: PodState, other: PodState): PodState =>
  canTransition(one, other, 'node') ? other : one

/**
 * Derives the pod's state from its containers: `running` once all have run, otherwise the state of the most advanced
 * one.
 */
export const stateOf = (views: readonly ContainerView[]): PodState => {
  const hasRun = (view: ContainerView) =>
    view.phase !== 'waiting' &&
    view.phase !== 'preparing' &&
    view.phase !== 'starting' &&
    !failedToStart(view)
  if (views.every(hasRun)) return 'running'
  if (views.some(view => view.phase === 'starting' || failedToStart(view) || hasRun(view))) return 'starting'
  return views.some(view => view.phase === 'preparing') ? 'preparing' : 'assigned'
}

/** Whether the last start failed. A failed start leaves no run behind, so the pod is still starting. */
const failedToStart = (view: ContainerView): boolean => view.phase === 'delayed' && view.runtimeId === null

/** The worst health among the containers. It is `none` if all containers run and none has a check. */
export const healthOf = (views: readonly ContainerView[]): Health => {
  const order: readonly Health[] = ['unhealthy', 'unknown', 'starting', 'healthy', 'none']
  return order.find(health => views.some(view => view.health === health)) ?? 'unknown'
}

/** Whether the container keeps its pod from being ready. Completed init containers do not. */
const blocksReadiness = (view: ContainerView): boolean => view.phase !== 'done' && !isServing(view)

const isServing = ({ phase, health, isReady }: ContainerView): boolean =>
  phase === 'running' && (health === 'healthy' || health === 'none') && isReady !== false

export const statusOf = (view: ContainerView, all: readonly ContainerView[] = [view]): ContainerStatus => ({
  name: view.name,
  image: view.image,
  runtimeId: view.runtimeId,
  state: runStateOf(view),
  exitCode: view.exitCode,
  ...(view.runtimeId !== null && view.startedAtMs !== null ? { startedAtMs: view.startedAtMs } : {}),
  ...(runStateOf(view) === 'exited' && view.endedAtMs !== null ? { endedAtMs: view.endedAtMs } : {}),
  ...readyOf(view, all),
  ...(view.restarts > 0 ? { restarts: view.restarts } : {}),
  ...(view.wasProven && view.failures > 0 ? { wasProven: true } : {}),
  ...(view.outOfMemory ? { outOfMemory: true } : {}),
  ...waitStatusOf(view),
  ...(view.isPaused && runStateOf(view) === 'running' ? { isPaused: true } : {}),
  ...(view.exposedPorts === undefined ? {} : { exposedPorts: view.exposedPorts }),
})

/**
 * The structured waiting reason with a truncated message, and `refusedFor`: whether the image or the command made the
 * start fail.
 */
const waitStatusOf = ({ trouble }: ContainerView): Pick<ContainerStatus, 'trouble' | 'refusedFor'> => {
  if (trouble === undefined) return {}
  const isTooLong = 'text' in trouble && trouble.text.length > REASON_LENGTH_MAX
  const reported = isTooLong ? { ...trouble, text: truncate(trouble.text) ?? '' } : trouble
  const refusedFor = trouble.type.startsWith('image')
    ? 'image'
    : trouble.type === 'command'
      ? 'command'
      : null
  return { trouble: reported, ...(refusedFor === null ? {} : { refusedFor }) }
}

/**
 * A container without a readiness check is as ready as its pod, so `ready` is omitted unless the pod waits for another
 * container.
 */
const readyOf = (view: ContainerView, all: readonly ContainerView[]): Pick<ContainerStatus, 'ready'> => {
  if (view.isReady !== null) return { ready: view.isReady && view.phase === 'running' }
  return isServing(view) && all.some(blocksReadiness) ? { ready: true } : {}
}

const runStateOf = (view: ContainerView): ContainerStatus['state'] => {
  if (view.phase === 'running' || view.phase === 'stopping') return 'running'
  if (view.phase === 'done' || view.phase === 'failed' || view.phase === 'stopped')
    return view.runtimeId === null ? 'waiting' : 'exited'
  return view.exitCode === null ? 'waiting' : 'exited'
}

/** Output of engines and commands can be long, and every report is stored in the Raft log. */
const REASON_LENGTH_MAX = 1_000

const truncate = (text: string | null): string | null =>
  text === null || text.length <= REASON_LENGTH_MAX ? text : `${text.slice(0, REASON_LENGTH_MAX - 1)}…`

/**
 * Joins the status messages of all containers. In a pod with several containers, each message starts with the
 * container's name.
 */
export const reasonOf = (views: readonly ContainerView[]): string | null => {
  const messages = views.flatMap(view =>
    view.reason === null ? [] : [views.length === 1 ? view.reason : `${view.name}: ${view.reason}`],
  )
  return messages.length === 0 ? null : messages.join('; ')
}

export const buildReport = (
  pod: { readonly id: PodId; readonly state: PodState; readonly reason: string | null },
  views: readonly ContainerView[],
): PodReport => ({
  id: pod.id,
  state: pod.state,
  health: healthOf(views),
  restarts: views.reduce((sum, view) => sum + view.restarts, 0),
  reason: truncate(pod.reason ?? reasonOf(views)),
  containers: views.map(view => statusOf(view, views)),
  ...optionalFields(views),
})

/** Empty fields are omitted, as everywhere in the Raft log. */
const optionalFields = (views: readonly ContainerView[]): Partial<PodReport> => {
  const failures = Math.max(0, ...views.map(view => view.failures))
  const address = views.find(view => view.address !== undefined)?.address
  const blockedPorts = [...new Set(views.flatMap(view => view.blockedPorts))]
  return {
    ...(failures === 0 ? {} : { failures }),
    ...(blockedPorts.length === 0 ? {} : { blockedPorts }),
    ...(address === undefined ? {} : { address }),
  }
}
