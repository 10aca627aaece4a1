/**
 * The workload file fields for rolling updates, disruption budgets, ordering, priority, autoscaling and unreachable
 * nodes.
 */

import { z } from 'zod'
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
  parallelism: amount(1).optional(),
  order: z.enum(['stop-first', 'start-first']).optional(),
  surge: int(0, COUNT_MAX).optional(),
  minReady: read(parseInterval).optional(),
  delay: read(parseDuration).optional(),
  onFailure: z.enum(['rollback', 'pause', 'continue', 'wait']).optional(),
  maxFailures: ratio.optional(),
  deadline: durationOrNever.optional(),
  canary: int(1, COUNT_MAX).optional(),
  blueGreen: flag,
  partition: int(0, COUNT_MAX).optional(),
  keepsRelabelled: flag,
}

type UpdateFields = z.infer<z.ZodObject<typeof updateShape>>

const unreachableShape = {
  replaceAfter: durationOrNever.optional(),
  stopAfter: read(parseInterval).optional(),
}

const positive = read<number>(value => {
  const number = typeof value === 'string' ? Number(value) : value
  return typeof number === 'number' && number > 0 && Number.isFinite(number)
    ? { ok: true, value: number }
    : { ok: false, message: `must be a number above 0, got ${formatValue(value)}` }
})

const scaleQueryShape = { url: z.string(), query: z.string(), value: positive }

const autoscaleShape = {
  min: int(1, COUNT_MAX).optional(),
  max: int(1, COUNT_MAX),
  cpu: percent().optional(),
  memory: percent().optional(),
  connections: positive.optional(),
  query: z.strictObject(scaleQueryShape).optional(),
  downAfter: read(parseDuration).optional(),
}

/** The top-level fields of the workload, as opposed to those under `update`. */
export const changeShape = {
  maxUnavailable: amount(0).optional(),
  ordered: flag,
  priority: read<number>(value => {
    const number = typeof value === 'string' && /^-?\d{1,7}$/.test(value) ? Number(value) : value
    return typeof number === 'number' && Number.isInteger(number)
      ? { ok: true, value: number }
      : { ok: false, message: `must be an integer, got ${formatValue(value)}` }
  }).optional(),
  unreachable: z.strictObject(unreachableShape).optional(),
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
