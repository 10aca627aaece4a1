/** Validates a workload's update policy, ordering, disruption budget, and batch and schedule settings. */
import type { WorkloadSpec } from '../model/workload.ts'
import { checkAutoscale } from './autoscale.ts'
import { COUNT_MAX } from './place.ts'
import { checkNumber, type Report } from './report.ts'
import { checkSchedule } from './schedule.ts'

/** 400 days. A longer duration is almost certainly a mistake. */
const TIME_MS_MAX = 400 * 86_400_000
const PRIORITY_MAX = 1_000_000

const hasFixedPort = ({ pod }: WorkloadSpec): boolean =>
  pod.containers.some(({ ports }) => ports.some(({ host }) => host !== null))

/** An ordered workload never runs two pods of one slot (replica) at the same time, which rules out surging. */
const checkOrdered = (report: Report, spec: WorkloadSpec): void => {
  const { kind, update, maxUnavailable, maxUnavailablePercent } = spec
  if (kind !== 'service') report('ordered', 'is for services, whose slots have an order')
  if (update.order === 'start-first' || update.surge || update.blueGreen)
    report(
      'ordered',
      'cannot be combined with start-first, surge or blueGreen: each pod stops before its successor starts',
    )
  if ((maxUnavailablePercent ?? maxUnavailable) === 0)
    report('maxUnavailable', 'is at least 1 with ordered: each pod stops before its successor starts')
}

export const checkChange = (report: Report, spec: WorkloadSpec): void => {
  const { update, kind, unreachable } = spec
  const check = (path: string, value: number | null | undefined, min: number, max: number): void => {
    if (value !== undefined && value !== null) checkNumber(report, path, value, min, max)
  }
  check('update.parallelismPercent', update.parallelismPercent, 1, 100)
  check('update.surge', update.surge, 0, COUNT_MAX)
  check('update.delayMs', update.delayMs, 0, TIME_MS_MAX)
  check('update.progressDeadlineMs', update.progressDeadlineMs, 1_000, TIME_MS_MAX)
  check('update.canary', update.canary, 1, COUNT_MAX)
  check('update.partition', update.partition, 0, COUNT_MAX)
  const { maxFailureRatio: ratio = 0 } = update
  if (!(ratio >= 0 && ratio <= 1)) report('update.maxFailureRatio', 'is a share from 0 to 1')
  if (update.blueGreen && update.canary !== undefined)
    report('update.canary', 'cannot be combined with blueGreen, which starts all new pods at once')
  if (update.blueGreen && kind === 'batch') report('update.blueGreen', 'is not for batches')
  if (update.blueGreen && kind === 'global' && hasFixedPort(spec))
    report(
      'update.blueGreen',
      'needs two pods on each node, which cannot share a fixed port: leave its number out',
    )
  check('maxUnavailable', spec.maxUnavailable, 0, COUNT_MAX)
  check('maxUnavailablePercent', spec.maxUnavailablePercent, 0, 100)
  check('priority', spec.priority, -PRIORITY_MAX, PRIORITY_MAX)
  if (spec.ordered) checkOrdered(report, spec)
  if (spec.autoscale) checkAutoscale(report, spec, spec.autoscale)
  check('unreachable.replaceAfterMs', unreachable?.replaceAfterMs, 0, TIME_MS_MAX)
  check('unreachable.stopAfterMs', unreachable?.stopAfterMs, 1_000, TIME_MS_MAX)
  if (unreachable?.stopAfterMs !== undefined && update.blueGreen)
    report(
      'update.blueGreen',
      'cannot be combined with unreachable.stopAfter, which never lets two pods of a slot run',
    )
  check('parallelism', spec.parallelism, 1, COUNT_MAX)
  check('activeDeadlineMs', spec.activeDeadlineMs, 1, TIME_MS_MAX)
  check('ttlAfterEndMs', spec.ttlAfterEndMs, 0, TIME_MS_MAX)
  if (spec.ttlAfterEndMs !== undefined && kind === 'global')
    report('ttlAfterEndMs', 'is not for global workloads, which never end')
  for (const name of ['parallelism', 'activeDeadlineMs', 'schedule', 'parameters'] as const)
    if (spec[name] !== undefined && kind !== 'batch') report(name, 'is only for batches (kind: batch)')
  checkSchedule(report, spec)
}
