/** Decides whether the HEALTHCHECK of a pod's image runs, and with which timing. Pure. */
import {
  type HealthCheck,
  type HealthTimes,
  IMAGE_HEALTH_LABEL,
  isHealthRequired,
  type Pod,
  readImageHealthLabels,
  type State,
  type Workload,
} from '../../../scheduler/index.ts'
import type { ImageHealth } from '../../runtime/runtime.ts'
import type { PodHooks } from './pod-hooks.ts'

export type ImageCheckPolicy = {
  /** Null if the image's check does not run. */
  readonly check: { readonly times: HealthTimes; readonly restarts: boolean } | null
  /** Another workload waits for the pod to be healthy. */
  readonly isRequired: boolean
}

/** `startIntervalMs`: the time between probes until the first success. A check that has it follows the schedule of Docker Engine. */
export type TimedCheck = HealthCheck & { readonly startIntervalMs?: number }

type SpecVersion = Pick<Workload, 'spec' | 'manifests'>

/** The defaults of Docker Engine (daemon/health.go). */
const DEFAULTS = {
  intervalMs: 30_000,
  timeoutMs: 30_000,
  startPeriodMs: 0,
  startIntervalMs: 5_000,
  threshold: 3,
} as const satisfies Required<HealthTimes>
/** The same limit as for all other health checks. A timer overflows after 24 days. */
const DURATION_MS_MAX = 86_400_000

/** A check that labels request (Compose files, `tutti run`) only reports a failure. A check that a dialect's hook requests restarts the container. */
export const findImageCheckPolicy = (
  { workloads }: Pick<State, 'workloads'>,
  { workload: name, generation }: Pick<Pod, 'workload' | 'generation'>,
  hooks: readonly PodHooks[],
): ImageCheckPolicy => {
  const workload = workloads.get(name)
  if (workload === undefined) return { check: null, isRequired: false }
  const source = findVersion(workload, generation)
  const { labels = {} } = source.spec
  const hasLabel = IMAGE_HEALTH_LABEL in labels
  const times = hasLabel
    ? readImageHealthLabels(labels)
    : hooks.reduce<HealthTimes | null>((found, hook) => found ?? hook.imageCheckTimes?.(source) ?? null, null)
  const check = times && { times, restarts: !hasLabel }
  return { check, isRequired: isHealthRequired(labels) }
}

/**
 * Finds the workload version of a pod's generation: during an update, old pods keep the settings of their own version.
 */
const findVersion = (workload: Workload, generation: number): SpecVersion => {
  if (workload.resumed?.includes(generation)) return workload
  const { versions = [] } = workload
  return (
    versions.find(({ resumed }) => resumed?.includes(generation)) ??
    versions.find(version => version.generation >= generation) ??
    workload
  )
}

/** Each timing value comes from the workload, else from the image, else from `DEFAULTS`. */
export const buildImageCheck = (
  image: ImageHealth,
  { times, restarts }: NonNullable<ImageCheckPolicy['check']>,
): TimedCheck => {
  const pick = (name: keyof HealthTimes, fallback: number = DEFAULTS[name]): number =>
    Math.min(times[name] || image[name] || fallback, DURATION_MS_MAX)
  const intervalMs = pick('intervalMs')
  return {
    type: 'exec',
    command: image.command,
    intervalMs,
    timeoutMs: pick('timeoutMs'),
    startPeriodMs: pick('startPeriodMs'),
    startIntervalMs: pick('startIntervalMs', Math.min(intervalMs, DEFAULTS.startIntervalMs)),
    threshold: pick('threshold'),
    ...(restarts ? {} : { onFailure: 'report' }),
  }
}
