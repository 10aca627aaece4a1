/** Validates a workload's autoscaling settings. */
import { memoryOf } from '../autoscale/desired.ts'
import type { WorkloadSpec } from '../model/workload.ts'
import type { Autoscale } from '../model/workload-parts/autoscale.ts'
import { COUNT_MAX } from './place.ts'
import { checkNumber, type Report } from './report.ts'

const PERCENT_MAX = 1_000
const TIME_MS_MAX = 86_400_000
const TEXT_LENGTH_MAX = 2_048
const METRICS = ['cpuPercent', 'memoryPercent', 'connections', 'query'] as const

export const checkAutoscale = (report: Report, spec: WorkloadSpec, autoscale: Autoscale): void => {
  const { min, max, cpuPercent, memoryPercent, connections, query, downAfterMs } = autoscale
  const check = (name: string, value: number | undefined, least: number, most: number): void => {
    if (value !== undefined) checkNumber(report, `autoscale.${name}`, value, least, most)
  }
  if (spec.kind !== 'service') report('autoscale', `is only for services, not for a ${spec.kind} workload`)
  check('min', min, 1, COUNT_MAX)
  check('max', max, 1, COUNT_MAX)
  if (max < min) report('autoscale.max', 'must not be smaller than min')
  if (METRICS.every(name => autoscale[name] === undefined))
    report('autoscale', 'requires a metric: cpu, memory, connections or query')
  check('cpuPercent', cpuPercent, 1, PERCENT_MAX)
  check('memoryPercent', memoryPercent, 1, PERCENT_MAX)
  if (memoryPercent !== undefined && memoryOf(spec.pod) === null)
    report('autoscale.memoryPercent', 'needs containers that reserve memory or have a limit')
  check('downAfterMs', downAfterMs, 0, TIME_MS_MAX)
  if (connections !== undefined && !(connections > 0 && Number.isFinite(connections)))
    report('autoscale.connections', 'must be a number above 0')
  if (query === undefined) return
  if (!(query.value > 0 && Number.isFinite(query.value)))
    report('autoscale.query.value', 'must be a number above 0')
  if (query.query === '' || query.query.length > TEXT_LENGTH_MAX)
    report('autoscale.query.query', `must have 1 to ${TEXT_LENGTH_MAX} characters`)
  if (!/^https?:\/\/[^\s/?#@]+(\/[^\s?#]*)?$/.test(query.url) || query.url.length > TEXT_LENGTH_MAX)
    report('autoscale.query.url', 'must be the address of a Prometheus server, such as http://10.0.0.5:9090')
}
