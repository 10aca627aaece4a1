/**
 * Translates a service's `healthcheck` into a health check, or into labels that enable the HEALTHCHECK of its image.
 * Pure.
 */
import { formatValue } from '../../../node/api/manifests/quantities.ts'
import { compact, type Tree, type TreeReader } from './values.ts'

const LABEL = 'tutti.healthcheck'

type Health = {
  /** The check in workload file format. Null if the Compose file specifies no test. */
  readonly check: Tree | null
  /** Workload labels. They are not on the pod template, so changing them replaces no pod. */
  readonly labels: Tree
}

/**
 * Follows Docker: a failed check is only reported, and the default intervals are longer than in a workload file.
 * `isAwaited`: another service depends on this one with `service_healthy`.
 */
export const toHealth = (service: TreeReader, isAwaited: boolean): Health => {
  const required = isAwaited ? { [`${LABEL}.required`]: 'true' } : {}
  const section = service.map('healthcheck')
  if (section === null) return { check: null, labels: { [LABEL]: 'image', ...required } }
  const isOff = section.flag('disable') === true
  const test = section.value('test')
  const [first, ...rest] = typeof test === 'string' ? ['CMD-SHELL', test] : section.texts('test')
  const [interval, timeout, startPeriod, startInterval, retries] = [
    'interval',
    'timeout',
    'start_period',
    'start_interval',
    'retries',
  ].map(field => section.text(field))
  section.end()
  if (isOff || first === 'NONE') return { check: null, labels: required }
  if (first === undefined) {
    const times = compact({
      [`${LABEL}.interval`]: interval,
      [`${LABEL}.timeout`]: timeout,
      [`${LABEL}.start-period`]: startPeriod,
      [`${LABEL}.start-interval`]: startInterval,
      [`${LABEL}.retries`]: retries,
    })
    return { check: null, labels: { [LABEL]: 'image', ...times, ...required } }
  }
  if (first !== 'CMD' && first !== 'CMD-SHELL') {
    section.refuse('test', `must begin with CMD, CMD-SHELL or NONE, got ${formatValue(first)}`)
    return { check: null, labels: {} }
  }
  const check = {
    interval: interval ?? '30s',
    timeout: timeout ?? '30s',
    startPeriod: startPeriod ?? 0,
    threshold: retries ?? 3,
    onFailure: 'report',
    exec: first === 'CMD' ? rest : ['/bin/sh', '-c', rest.join(' ')],
  }
  return { check, labels: {} }
}
