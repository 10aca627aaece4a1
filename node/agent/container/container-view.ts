/** What a container's actor tells its pod, and how the views of all containers make the pod's report. Pure. */
import {
  type ContainerStatus,
  canTransition,
  type Health,
  type Pod,
  type PodId,
  type PodReport,
  type PodState,
  type Trouble,
} from '../../../scheduler/index.ts'
import type { ContainerState } from '../../runtime/runtime.ts'

/**
 * `waiting`: not begun, or the engine is away. `delayed`: ended or refused, and due again later. `done`, `failed`
 * and `stopped` are final.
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
  /** How often in a row it did not start or did not stay up, since it last ran well. */
  readonly failures: number
  /** A check had found the run before this one ready. */
  readonly wasProven?: boolean
  /** `8094/tcp`: host ports that another program holds, and that it needs to start. */
  readonly blockedPorts: readonly string[]
  /** A sentence without the container's name, or null when all is well. */
  readonly reason: string | null
  /** It was up once, so what waits for it may begin. */
  readonly hasStarted: boolean
  /** Null: `health` decides. */
  readonly isReady: boolean | null
  /** Of the run that `runtimeId` names. */
  readonly startedAtMs: number | null
  readonly endedAtMs: number | null
  readonly outOfMemory: boolean
  /** As in the status. */
  readonly trouble?: Trouble | undefined
  /** A client has frozen its processes. */
  readonly isPaused?: boolean
  /** The pod's own, as the runtime says. Absent: it has none, or does not run. */
  readonly address?: string
  /** As in the status. */
  readonly exposedPorts?: readonly number[]
}

/** What the runtime says of the present run. */
export const runFactsOf = (
  run: ContainerState | null,
): Pick<ContainerView, 'isPaused' | 'address' | 'exposedPorts'> => ({
  isPaused: run?.isPaused === true,
  ...(run?.address === undefined ? {} : { address: run.address }),
  ...(run?.image?.exposedPorts === undefined ? {} : { exposedPorts: run.image.exposedPorts }),
})

/** What the replicated row says of a container from before this program started. */
export const viewBefore = (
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
    // Older rows count per pod only: the first container carries that on.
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

/** The later of two states: a pod's state never goes back, whatever its containers do. */
export const laterState = (one: PodState, other: PodState): PodState =>
  canTransition(one, other, 'node') ? other : one

/** How far the pod has come, seen from its containers alone: running when all have been, else as far as the best. */
export const stateOf = (views: readonly ContainerView[]): PodState => {
  const hasRun = (view: ContainerView) =>
    view.phase !== 'waiting' && view.phase !== 'preparing' && view.phase !== 'starting' && !isRefused(view)
  if (views.every(hasRun)) return 'running'
  if (views.some(view => view.phase === 'starting' || isRefused(view) || hasRun(view))) return 'starting'
  return views.some(view => view.phase === 'preparing') ? 'preparing' : 'assigned'
}

/** A refused start leaves no run behind: the pod is still on its way. */
const isRefused = (view: ContainerView): boolean => view.phase === 'delayed' && view.runtimeId === null

/** The worst of the containers' health; `none` when nothing is checked and everything runs. */
export const healthOf = (views: readonly ContainerView[]): Health => {
  const order: readonly Health[] = ['unhealthy', 'unknown', 'starting', 'healthy', 'none']
  return order.find(health => views.some(view => view.health === health)) ?? 'unknown'
}

/** Whether it keeps its pod from being ready. Init containers that have ended do not. */
const isHindrance = (view: ContainerView): boolean => view.phase !== 'done' && !isServing(view)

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
  ...troubleOf(view),
  ...(view.isPaused && runStateOf(view) === 'running' ? { isPaused: true } : {}),
  ...(view.exposedPorts === undefined ? {} : { exposedPorts: view.exposedPorts }),
})

/** What ended a run is no trouble of a container that has ended. */
const troubleOf = ({ trouble }: ContainerView): Pick<ContainerStatus, 'trouble' | 'refusedFor'> => {
  if (trouble === undefined) return {}
  const isShort = 'text' in trouble && trouble.text.length > REASON_LENGTH_MAX
  const told = isShort ? { ...trouble, text: shortened(trouble.text) ?? '' } : trouble
  const refusedFor = trouble.type.startsWith('image')
    ? 'image'
    : trouble.type === 'command'
      ? 'command'
      : null
  return { trouble: told, ...(refusedFor === null ? {} : { refusedFor }) }
}

/** Without a readiness check it is as ready as its pod, unless that waits for another container. */
const readyOf = (view: ContainerView, all: readonly ContainerView[]): Pick<ContainerStatus, 'ready'> => {
  if (view.isReady !== null) return { ready: view.isReady && view.phase === 'running' }
  return isServing(view) && all.some(isHindrance) ? { ready: true } : {}
}

const runStateOf = (view: ContainerView): ContainerStatus['state'] => {
  if (view.phase === 'running' || view.phase === 'stopping') return 'running'
  if (view.phase === 'done' || view.phase === 'failed' || view.phase === 'stopped')
    return view.runtimeId === null ? 'waiting' : 'exited'
  return view.exitCode === null ? 'waiting' : 'exited'
}

/** Engines and commands may say a lot, and every report is part of the log. */
const REASON_LENGTH_MAX = 1_000

const shortened = (text: string | null): string | null =>
  text === null || text.length <= REASON_LENGTH_MAX ? text : `${text.slice(0, REASON_LENGTH_MAX - 1)}…`

/** The sentences of all containers; named where there are several. */
export const reasonOf = (views: readonly ContainerView[]): string | null => {
  const sentences = views.flatMap(view =>
    view.reason === null ? [] : [views.length === 1 ? view.reason : `${view.name}: ${view.reason}`],
  )
  return sentences.length === 0 ? null : sentences.join('; ')
}

export const reportOf = (
  pod: { readonly id: PodId; readonly state: PodState; readonly reason: string | null },
  views: readonly ContainerView[],
): PodReport => ({
  id: pod.id,
  state: pod.state,
  health: healthOf(views),
  restarts: views.reduce((sum, view) => sum + view.restarts, 0),
  reason: shortened(pod.reason ?? reasonOf(views)),
  containers: views.map(view => statusOf(view, views)),
  ...failuresOf(views),
  ...blockedPortsOf(views),
  ...addressOf(views),
})

/** Left out when there are none, as everywhere in the log. */
const failuresOf = (views: readonly ContainerView[]): Pick<PodReport, 'failures'> => {
  const failures = Math.max(0, ...views.map(view => view.failures))
  return failures === 0 ? {} : { failures }
}

const addressOf = (views: readonly ContainerView[]): Pick<PodReport, 'address'> => {
  const address = views.find(view => view.address !== undefined)?.address
  return address === undefined ? {} : { address }
}

const blockedPortsOf = (views: readonly ContainerView[]): Pick<PodReport, 'blockedPorts'> => {
  const blockedPorts = [...new Set(views.flatMap(view => view.blockedPorts))]
  return blockedPorts.length === 0 ? {} : { blockedPorts }
}
