/**
 * The workload file fields for rolling updates, disruption budgets, ordering, priority, autoscaling and unreachable
 * nodes.
 */

import * as z from 'zod'
import {
  type Autoscale,
  sitesInLabels,
  type UnreachablePolicy,
  type UpdatePolicy,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { formatValue, type Parsed, parseDuration, parseInterval } from '../../../api/manifests/quantities.ts'
import { flag, int, percent, read } from './readers.ts'
import { COUNT_MAX } from './service-fields.ts'

type Amount = { readonly count: number } | { readonly percent: number }

/** A number of pods: absolute (`2`) or relative (`25%`). */
const amount = (least: 0 | 1) =>
  read<Amount>((value): Parsed<Amount> => {
    const [, percent] = typeof value === 'string' ? (/^(\d{1,3})\s?%$/.exec(value.trim()) ?? []) : []
    if (percent !== undefined && Number(percent) >= least && Number(percent) <= 100)
      return { ok: true, value: { percent: Number(percent) } }
    const count = int(least, COUNT_MAX).safeParse(value)
    if (count.success) return { ok: true, value: { count: count.data } }
    const message = `must be an integer from ${least} to ${COUNT_MAX} or a percentage such as 25%, got ${formatValue(value)}`
    return { ok: false, message }
  })

/** A ratio, written as `20%` or `0.2`. */
const ratio = read<number>(value => {
  const [, percent] = typeof value === 'string' ? (/^(\d{1,3})\s?%$/.exec(value.trim()) ?? []) : []
  const share = percent === undefined ? Number(value) : Number(percent) / 100
  return (typeof value === 'string' || typeof value === 'number') && share >= 0 && share <= 1
    ? { ok: true, value: share }
    : { ok: false, message: `must be a percentage such as 20%, got ${formatValue(value)}` }
})

/** A duration, or `never`, which parses to null. */
const durationOrNever = read<number | null>(value =>
  value === 'never' || value === null ? { ok: true, value: null } : parseDuration(value),
)

export const updateShape = {
  /** The number of pods replaced at a time, such as `2` or `25%`. Default: 1. */
  parallelism: amount(1).optional(),
  /** With `start-first`, the new pod is ready before the old one stops. */
  order: z.enum(['stop-first', 'start-first']).optional(),
  /** How many new pods may run beside the old ones. */
  surge: int(0, COUNT_MAX).optional(),
  /** How long a new pod must stay ready before the next is replaced. Default: `5s`. */
  minReady: read(parseInterval).optional(),
  /** A pause after each new pod that has become available. */
  delay: read(parseDuration).optional(),
  /** What happens when the update fails. Default: `rollback`. */
  onFailure: z.enum(['rollback', 'pause', 'continue', 'wait']).optional(),
  /** The share of new pods that may fail before the update has failed, such as `20%`. */
  maxFailures: ratio.optional(),
  /** The update fails after this time without progress, or `never`. Default: `10m`. */
  deadline: durationOrNever.optional(),
  /** Starts this many new pods first, then waits for `tutti promote`. */
  canary: int(1, COUNT_MAX).optional(),
  /** If true, all new pods start beside the old ones, and get connections when promoted. */
  blueGreen: flag,
  /** Pods 1 to this number keep their version. */
  partition: int(0, COUNT_MAX).optional(),
  /** If true, new `labels` are applied to running pods without replacing them. */
  keepsRelabelled: flag,
}

type UpdateFields = z.infer<z.ZodObject<typeof updateShape>>

const unreachableShape = {
  /** The pods of a dead node are replaced after this time, or `never`. Default: at once. */
  replaceAfter: durationOrNever.optional(),
  /** Self-fencing: a partitioned node stops the pods after this time. */
  stopAfter: read(parseInterval).optional(),
}

const positive = read<number>(value => {
  const number = typeof value === 'string' ? Number(value) : value
  return typeof number === 'number' && number > 0 && Number.isFinite(number)
    ? { ok: true, value: number }
    : { ok: false, message: `must be a number above 0, got ${formatValue(value)}` }
})

const scaleQueryShape = {
  /** The URL of the Prometheus server. */
  url: z.string(),
  /** A PromQL query. */
  query: z.string(),
  /** The target value for each pod. */
  value: positive,
}

const autoscaleShape = {
  /** The minimum number of pods. Default: 1. */
  min: int(1, COUNT_MAX).optional(),
  /** The maximum number of pods. */
  max: int(1, COUNT_MAX),
  /** The target CPU usage as a share of the reservation, such as `70%`. */
  cpu: percent().optional(),
  /** The target memory usage as a share of the reservation, such as `70%`. */
  memory: percent().optional(),
  /** The target number of new connections per second for each pod. */
  connections: positive.optional(),
  /** Scales by the result of a Prometheus query. */
  query: z.strictObject(scaleQueryShape).optional(),
  /** How long the load must stay low before pods are removed. */
  downAfter: read(parseDuration).optional(),
}

/** The top-level fields of the workload, as opposed to those under `update`. */
export const changeShape = {
  /** The disruption budget: the pods that may be stopped at a time, such as `2` or `25%`. */
  maxUnavailable: amount(0).optional(),
  /** If true, pods start sequentially, each when the previous one is ready, and stop in reverse. */
  ordered: flag,
  /** Higher priorities are scheduled first, and may preempt lower ones. Default: 0. */
  priority: read<number>(value => {
    const number = typeof value === 'string' && /^-?\d{1,7}$/.test(value) ? Number(value) : value
    return typeof number === 'number' && Number.isInteger(number)
      ? { ok: true, value: number }
      : { ok: false, message: `must be an integer, got ${formatValue(value)}` }
  }).optional(),
  /** What happens when a pod's node is unreachable. */
  unreachable: z.strictObject(unreachableShape).optional(),
  /** Horizontal autoscaling. */
  autoscale: z.strictObject(autoscaleShape).optional(),
}

type ChangeFields = z.infer<z.ZodObject<typeof changeShape>>

/** Omits default values, because older nodes do not know these fields. */
export const completeUpdate = (fields: UpdateFields = {}): UpdatePolicy => {
  const { parallelism = { count: 1 }, order = 'stop-first', onFailure, blueGreen } = fields
  return {
    parallelism: 'count' in parallelism ? parallelism.count : 1,
    order,
    ...omitUndefined({
      parallelismPercent: 'percent' in parallelism ? parallelism.percent : undefined,
      surge: fields.surge,
      minReadyMs: fields.minReady,
      delayMs: fields.delay === 0 ? undefined : fields.delay,
      onFailure: onFailure === 'rollback' ? undefined : onFailure,
      maxFailureRatio: fields.maxFailures === 0 ? undefined : fields.maxFailures,
      progressDeadlineMs: fields.deadline,
      canary: fields.canary,
      blueGreen,
      partition: fields.partition === 0 ? undefined : fields.partition,
      keepsRelabelled: fields.keepsRelabelled,
    }),
  }
}

/** Whether two pods of a slot cannot run side by side, or must not write to the same files. */
const isExclusive = ({ pod, ordered, unreachable }: WorkloadSpec): boolean =>
  ordered === true ||
  unreachable?.stopAfterMs !== undefined ||
  pod.keepContainers === true ||
  pod.hostNamespaces?.includes('network') === true ||
  pod.containers.some(
    ({ ports, mounts = [], socketActivation }) =>
      socketActivation !== undefined ||
      ports.some(({ host }) => host !== null) ||
      mounts.some(({ source, readOnly }) => 'volume' in source || ('hostPath' in source && !readOnly)),
  )

/**
 * A workload with sites is updated start-first unless the file says otherwise, so that no request waits for the new
 * pod.
 */
export const withDefaultOrder = (spec: WorkloadSpec, fields: UpdateFields = {}): WorkloadSpec => {
  const isChosen = fields.order !== undefined || fields.surge !== undefined || fields.blueGreen === true
  if (isChosen || spec.kind !== 'service') return spec
  const hasSites =
    spec.sites !== undefined || sitesInLabels({ ...spec.pod.labels, ...spec.labels }, 0).length > 0
  return hasSites && !isExclusive(spec) ? { ...spec, update: { ...spec.update, order: 'start-first' } } : spec
}

type Change = Pick<
  WorkloadSpec,
  'maxUnavailable' | 'maxUnavailablePercent' | 'ordered' | 'priority' | 'unreachable' | 'autoscale'
>

const completeAutoscale = ({
  min = 1,
  max,
  ...fields
}: NonNullable<ChangeFields['autoscale']>): Autoscale => ({
  min,
  max,
  ...omitUndefined({
    cpuPercent: fields.cpu,
    memoryPercent: fields.memory,
    connections: fields.connections,
    query: fields.query,
    downAfterMs: fields.downAfter,
  }),
})

export const completeChange = (fields: ChangeFields): Change => {
  const { maxUnavailable, ordered, priority, unreachable, autoscale } = fields
  const policy: UnreachablePolicy = omitUndefined({
    replaceAfterMs: unreachable?.replaceAfter,
    stopAfterMs: unreachable?.stopAfter,
  })
  return omitUndefined({
    maxUnavailable: maxUnavailable && 'count' in maxUnavailable ? maxUnavailable.count : undefined,
    maxUnavailablePercent: maxUnavailable && 'percent' in maxUnavailable ? maxUnavailable.percent : undefined,
    ordered,
    priority: priority === 0 ? undefined : priority,
    unreachable: Object.keys(policy).length === 0 ? undefined : policy,
    autoscale: autoscale && completeAutoscale(autoscale),
  })
}
