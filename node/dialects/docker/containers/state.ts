/** How Docker names the states of a container, and the sentence that `docker ps` shows for it. Pure. */
import { isEnded, isRestarting } from '../../../../scheduler/index.ts'
import type { Container } from './containers.ts'

export type ContainerState = 'created' | 'running' | 'paused' | 'restarting' | 'exited' | 'dead'

/** Docker's `none` stands for a container without a health check. */
export type HealthStatus = 'none' | 'starting' | 'healthy' | 'unhealthy'

/** As `docker create` makes it. */
export const isPlainContainer = ({ revision }: Pick<Container, 'revision'>): boolean =>
  revision?.pod.keepContainers === true

/** Its command does not exist, or may not be run. An engine then shows it as before its first start. */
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

/** `docker ps` shows these without `-a`. */
export const isShownByDefault = (state: ContainerState): boolean =>
  state === 'running' || state === 'restarting' || state === 'paused'

export const healthOf = ({ pod, spec, status }: Container): HealthStatus => {
  if (spec === null || pod.health === 'none') return 'none'
  // The check of an image is in no spec. A pod with one container and no other check shows that it has one by its health.
  const mayHaveImageCheck = pod.containers.length === 1 && !spec.readiness && !spec.startup && !spec.hooks
  const isVerdict = pod.health !== 'unknown' && status?.state === 'running'
  if (spec.health === null && !(mayHaveImageCheck && isVerdict)) return 'none'
  return pod.health === 'unknown' ? 'starting' : pod.health
}

/** The exit code of a killed container. Containers whose own code is unknown get it, too. */
const EXIT_CODE_KILLED = 137

export const exitCodeOf = ({ pod, status }: Pick<Container, 'pod' | 'status'>): number => {
  if (status?.exitCode != null) return status.exitCode
  return pod.state === 'stopped' || pod.state === 'failed' || pod.state === 'lost' ? EXIT_CODE_KILLED : 0
}

/** Docker's codes for a command that may not be run, one that does not exist, and what else hinders a start. */
const EXIT_CODES_UNSTARTED: readonly number[] = [126, 127, 128]

/** As `docker ps` shows it: `Up 5 minutes (healthy)`. */
export const statusText = (container: Container, nowMs: number): string => {
  const state = stateOf(container)
  const sinceMs =
    nowMs - (state === 'running' || state === 'paused' ? startedAtMsOf(container) : endedAtMsOf(container))
  switch (state) {
    case 'created':
      return 'Created'
    case 'running':
      return `Up ${durationText(sinceMs)}${healthText(healthOf(container))}`
    case 'paused':
      return `Up ${durationText(sinceMs)} (Paused)`
    case 'restarting':
      return `Restarting (${exitCodeOf(container)}) ${durationText(sinceMs)} ago`
    case 'exited':
      return `Exited (${exitCodeOf(container)}) ${durationText(sinceMs)} ago`
    case 'dead':
      return 'Dead'
  }
}

/** The last start, as far as the state knows; without a time of the container, of an ended pod only the first. */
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

/** In Docker's words (docker/go-units, HumanDuration): scripts read them. */
export const durationText = (ms: number): string => {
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
