/** Whether the HEALTHCHECK of a pod's image runs, and with which times. Pure. */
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

export type ImageCheckPolicy = {
  /** Null: the image's check does not run. */
  readonly check: { readonly times: HealthTimes; readonly restarts: boolean } | null
  /** Another workload waits for the pod to be healthy. */
  readonly isRequired: boolean
}

/** `startIntervalMs`: the time between probes until the first success. A check that has it follows Docker's schedule. */
export type TimedCheck = HealthCheck & { readonly startIntervalMs?: number }

type Written = Pick<Workload, 'spec' | 'manifests'>

const NANOS_PER_MS = 1_000_000
/** Docker's (daemon/health.go). */
const DEFAULTS = {
  intervalMs: 30_000,
  timeoutMs: 30_000,
  startPeriodMs: 0,
  startIntervalMs: 5_000,
  threshold: 3,
} as const satisfies Required<HealthTimes>
/** The limit of all other checks. A timer overflows after 24 days. */
const DURATION_MS_MAX = 86_400_000

/** Compose files and `tutti run` ask by labels, and only report a failure. Swarm services have the check unless they turn it off. */
export const findImageCheckPolicy = (
  { workloads }: Pick<State, 'workloads'>,
  { workload: name, generation }: Pick<Pod, 'workload' | 'generation'>,
): ImageCheckPolicy => {
  const workload = workloads.get(name)
  if (workload === undefined) return { check: null, isRequired: false }
  const written = findVersion(workload, generation)
  const { labels = {} } = written.spec
  const hasLabel = IMAGE_HEALTH_LABEL in labels
  const times = hasLabel ? readImageHealthLabels(labels) : readSwarmTimes(written)
  const check = times && { times, restarts: !hasLabel }
  return { check, isRequired: isHealthRequired(labels) }
}

/** During an update, old pods keep the settings of their own version. */
const findVersion = (workload: Workload, generation: number): Written => {
  if (workload.resumed?.includes(generation)) return workload
  const { versions = [] } = workload
  return (
    versions.find(({ resumed }) => resumed?.includes(generation)) ??
    versions.find(version => version.generation >= generation) ??
    workload
  )
}

type SwarmCheck = { readonly Test?: readonly string[] | null } & {
  readonly [Name in 'Interval' | 'Timeout' | 'StartPeriod' | 'StartInterval' | 'Retries']?: number | null
}

/** Only the manifest tells `NONE` from a missing test. Null: the workload is no Swarm service, or has a `Test`. */
const readSwarmTimes = ({ spec: { pod }, manifests }: Written): HealthTimes | null => {
  // `docker service scale` also leaves a manifest on the workloads of Kubernetes and Marathon.
  const isForeign = pod.serviceVariables ?? pod.serviceAccount ?? pod.marathonId
  if (manifests?.swarm === undefined || isForeign !== undefined) return null
  const check: SwarmCheck = JSON.parse(manifests.swarm).TaskTemplate?.ContainerSpec?.Healthcheck ?? {}
  if (check.Test?.length) return null
  const positive = (value: number | null | undefined): number => Math.max(0, Number(value) || 0)
  const ms = (nanos: number | null | undefined): number => Math.ceil(positive(nanos) / NANOS_PER_MS)
  return {
    intervalMs: ms(check.Interval),
    timeoutMs: ms(check.Timeout),
    startPeriodMs: ms(check.StartPeriod),
    startIntervalMs: ms(check.StartInterval),
    threshold: positive(check.Retries),
  }
}

/** Each time comes from the workload, else from the image, else from Docker's defaults. */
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
