/** Maps pod states to Docker's container states, and formats the status column of `docker ps`. Pure. */
import { isEnded, isRestarting } from '../../../../scheduler/index.ts'
import type { Container } from './containers.ts'

export type ContainerState = 'created' | 'running' | 'paused' | 'restarting' | 'exited' | 'dead'

/** `none` means that the container has no health check. */
export type HealthStatus = 'none' | 'starting' | 'healthy' | 'unhealthy'

/** Whether the container was created by `docker create`. */
export const isPlainContainer = ({ revision }: Pick<Container, 'revision'>): boolean =>
  revision?.pod.keepContainers === true

/** Whether the container's command was not found or not executable. Docker then reports the state `created`. */
export const hasFailedToStart = ({ pod, status, revision }: Container): boolean =>
  isPlainContainer({ revision }) &&
  isEnded(pod.state) &&
  status !== null &&
  status.startedAtMs === undefined &&
  EXIT_CODES_UNSTARTED.includes(status.exitCode ?? 0)

export const stateOf = (container: Container): ContainerState => {
  const { pod, status } = container
  if (pod.state === 'lost') return 'dead'
  if (hasFailedToStart(container)) return 'created'
  if (isEnded(pod.state)) return 'exited'
  if (isRestarting(pod)) return 'restarting'
  if (status?.state === 'exited') return 'exited'
  if (status?.isPaused) return 'paused'
  return status?.state === 'running' || pod.state === 'running' || pod.state === 'stopping'
    ? 'running'
    : 'created'
}

/** Whether `docker ps` lists this state without `-a`. */
export const isShownByDefault = (state: ContainerState): boolean =>
  state === 'running' || state === 'restarting' || state === 'paused'

export const healthOf = ({ pod, spec, status }: Container): HealthStatus => {
  if (spec === null || pod.health === 'none') return 'none'
  // An image's HEALTHCHECK is not in the spec. If a single-container pod has no other probe, a known health result
  // implies such a check.
  const mayHaveImageCheck = pod.containers.length === 1 && !spec.readiness && !spec.startup && !spec.hooks
  const hasResult = pod.health !== 'unknown' && status?.state === 'running'
  if (spec.health === null && !(mayHaveImageCheck && hasResult)) return 'none'
  return pod.health === 'unknown' ? 'starting' : pod.health
}

/** The exit code after SIGKILL. Also used when the real exit code is unknown. */
const EXIT_CODE_KILLED = 137

export const exitCodeOf = ({ pod, status }: Pick<Container, 'pod' | 'status'>): number => {
  if (status?.exitCode != null) return status.exitCode
  return pod.state === 'stopped' || pod.state === 'failed' || pod.state === 'lost' ? EXIT_CODE_KILLED : 0
}

/** Docker's exit codes for a command that is not executable, a command that is not found, and other start failures. */
const EXIT_CODES_UNSTARTED: readonly number[] = [126, 127, 128]

/** Formats the status as `docker ps` does: `Up 5 minutes (healthy)`. */
export const formatStatus = (container: Container, nowMs: number): string => {
  const state = stateOf(container)
  const sinceMs =
    nowMs - (state === 'running' || state === 'paused' ? startedAtMsOf(container) : endedAtMsOf(container))
  switch (state) {
    case 'created':
      return 'Created'
    case 'running':
      return `Up ${formatDuration(sinceMs)}${healthText(healthOf(container))}`
    case 'paused':
      return `Up ${formatDuration(sinceMs)} (Paused)`
    case 'restarting':
      return `Restarting (${exitCodeOf(container)}) ${formatDuration(sinceMs)} ago`
    case 'exited':
      return `Exited (${exitCodeOf(container)}) ${formatDuration(sinceMs)} ago`
    case 'dead':
      return 'Dead'
  }
}

/**
 * Returns the time of the last start. If the container reported none, falls back to the pod's times: for a terminated
 * pod, its creation time.
 */
export const startedAtMsOf = ({ pod, status }: Pick<Container, 'pod' | 'status'>): number =>
  status?.startedAtMs ?? (isEnded(pod.state) ? pod.createdAtMs : (pod.readyAtMs ?? pod.stateChangedAtMs))

export const endedAtMsOf = ({ pod, status }: Pick<Container, 'pod' | 'status'>): number =>
  status?.endedAtMs ?? pod.stateChangedAtMs

const healthText = (health: HealthStatus): string => {
  if (health === 'none') return ''
  return health === 'starting' ? ' (health: starting)' : ` (${health})`
}

const SECOND = 1_000
const MINUTE = 60 * SECOND
const HOUR = 60 * MINUTE

/** Formats a duration with Docker's wording (docker/go-units, HumanDuration), which scripts parse. */
export const formatDuration = (ms: number): string => {
  const seconds = Math.floor(Math.max(0, ms) / SECOND)
  const minutes = Math.floor(ms / MINUTE)
  const hours = Math.floor(ms / HOUR + 0.5)
  if (seconds < 1) return 'Less than a second'
  if (seconds === 1) return '1 second'
  if (seconds < 60) return `${seconds} seconds`
  if (minutes === 1) return 'About a minute'
  if (minutes < 60) return `${minutes} minutes`
  if (hours === 1) return 'About an hour'
  if (hours < 48) return `${hours} hours`
  if (hours < 24 * 7 * 2) return `${Math.floor(hours / 24)} days`
  if (hours < 24 * 30 * 2) return `${Math.floor(hours / 24 / 7)} weeks`
  if (hours < 24 * 365 * 2) return `${Math.floor(hours / 24 / 30)} months`
  return `${Math.floor(ms / HOUR / 24 / 365)} years`
}
