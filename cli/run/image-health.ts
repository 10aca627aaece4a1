/** Like `docker run`, `tutti run` uses the image's HEALTHCHECK unless its flags define another check. */
import { isMap, mapOf } from '../../node/api/manifests/json.ts'
import { IMAGE_HEALTH_LABEL } from '../../scheduler/index.ts'
import { type Flags, option, usage } from '../command.ts'

export const NO_HEALTHCHECK_OPTION = option('--no-healthcheck', "disable the image's HEALTHCHECK")

/** The label suffix for each timing field of `health`. */
const LABELS: Readonly<Record<string, string>> = {
  interval: 'interval',
  timeout: 'timeout',
  startPeriod: 'start-period',
  threshold: 'retries',
}

/**
 * Adds the labels that enable the image's check. Timing flags without a check of their own override the timing of the
 * image's check. Throws E_USAGE.
 */
export const withImageHealth = <Workload extends Record<string, unknown>>(
  workload: Workload,
  flags: Flags,
): Workload => {
  const pod = mapOf(workload.pod)
  const [{ health, ...container } = {}] = [pod.containers].flat().filter(isMap)
  const fields = Object.entries(mapOf(health))
  const isOff = !flags.is('healthcheck')
  if (isOff && fields.length > 0) throw usage('--no-healthcheck conflicts with the --health-* flags')
  const isBatch = workload.kind === 'batch' || 'schedule' in workload || 'parameters' in workload
  if (isOff || isBatch || !container.image || fields.some(([name]) => !(name in LABELS))) return workload
  const times = fields.map(([name, value]) => [`${IMAGE_HEALTH_LABEL}.${LABELS[name]}`, String(value)])
  return {
    ...workload,
    labels: { ...mapOf(workload.labels), [IMAGE_HEALTH_LABEL]: 'image', ...Object.fromEntries(times) },
    pod: { ...pod, containers: [container] },
  }
}
