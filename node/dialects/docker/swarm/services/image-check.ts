/** A Swarm service runs the HEALTHCHECK of its image, unless it defines or disables the check. Pure. */
import type { HealthTimes, Workload } from '../../../../../scheduler/index.ts'

const NANOS_PER_MS = 1_000_000

type SwarmCheck = { readonly Test?: readonly string[] | null } & {
  readonly [Name in 'Interval' | 'Timeout' | 'StartPeriod' | 'StartInterval' | 'Retries']?: number | null
}

/**
 * Returns the timings that override the image's check, or null if the workload is not a swarm service or has its own
 * `Test`. Reads the stored manifest, because the spec does not distinguish `NONE` from a missing test.
 */
export const readSwarmTimes = ({
  spec: { pod },
  manifests,
}: Pick<Workload, 'spec' | 'manifests'>): HealthTimes | null => {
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
