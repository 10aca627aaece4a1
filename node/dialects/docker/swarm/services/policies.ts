/** Translates a service's restart and update policies. Pure. */
import type { RestartPolicy, UpdatePolicy, WorkloadSpec } from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type JsonMap, omitDefault, omitEmpty } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { msOf, nanosOf } from './container.ts'

type Kind = WorkloadSpec['kind']

const DELAY_MS = 5_000
const CONDITIONS: Readonly<Record<string, RestartPolicy['policy']>> = {
  any: 'always',
  'on-failure': 'on-failure',
  none: 'never',
}

/** A job completes when it succeeds, so its default is not `any`. */
const defaultPolicy = (kind: Kind): RestartPolicy['policy'] => (kind === 'batch' ? 'on-failure' : 'always')

const oneOf = <Value>(known: Readonly<Record<string, Value>>, key: string, path: string): Value => {
  const value = Object.hasOwn(known, key) ? known[key] : undefined
  if (value !== undefined) return value
  throw invalid(`${path} must be ${Object.keys(known).join(' or ')}, got "${key}"`)
}

/** The restart delay is constant, without exponential backoff. */
export const readRestart = (task: DocumentReader, kind: Kind): RestartPolicy => {
  const fields = task.map('RestartPolicy')
  const condition = fields.text('Condition', '')
  const policy =
    condition === ''
      ? defaultPolicy(kind)
      : oneOf(CONDITIONS, condition, 'TaskTemplate.RestartPolicy.Condition')
  const delayMs = msOf(fields, 'Delay', DELAY_MS)
  return {
    policy: kind === 'batch' && policy === 'always' ? 'on-failure' : policy,
    backoffMs: delayMs,
    backoffMsMax: delayMs,
    attemptsMax: fields.number('MaxAttempts', 0) || null,
  }
}

export const writeRestart = ({ policy, backoffMs, attemptsMax }: RestartPolicy, kind: Kind): JsonMap => {
  const condition = Object.keys(CONDITIONS).find(key => CONDITIONS[key] === policy)
  const isDefault = policy === defaultPolicy(kind) || (kind === 'batch' && policy === 'always')
  return omitEmpty({
    Condition: isDefault ? null : condition,
    Delay: omitDefault(nanosOf(backoffMs), nanosOf(DELAY_MS)),
    MaxAttempts: attemptsMax || null,
  })
}

const MONITOR_MS = 5_000
const FAILURE_ACTIONS = { pause: 'pause', continue: 'continue', rollback: 'rollback' } as const
const ORDERS = { 'stop-first': 'stop-first', 'start-first': 'start-first' } as const

export const readUpdate = (service: DocumentReader): UpdatePolicy => {
  const fields = service.map('UpdateConfig')
  const parallelism = fields.number('Parallelism', 1)
  const [delayMs, minReadyMs] = [msOf(fields, 'Delay', 0), msOf(fields, 'Monitor', 0) || MONITOR_MS]
  const ratio = fields.number('MaxFailureRatio', 0)
  const action = fields.text('FailureAction', '') || 'pause'
  const onFailure = oneOf(FAILURE_ACTIONS, action, 'UpdateConfig.FailureAction')
  return {
    parallelism: parallelism || 1,
    order: oneOf(ORDERS, fields.text('Order', '') || 'stop-first', 'UpdateConfig.Order'),
    ...(minReadyMs === MONITOR_MS ? {} : { minReadyMs }),
    // A parallelism of 0 updates all tasks at once.
    ...(parallelism === 0 ? { parallelismPercent: 100 } : {}),
    ...(delayMs === 0 ? {} : { delayMs }),
    ...(onFailure === 'rollback' ? {} : { onFailure }),
    ...(ratio === 0 ? {} : { maxFailureRatio: ratio }),
  }
}

export const writeUpdate = (update: UpdatePolicy): JsonMap => {
  const { parallelism, parallelismPercent, order, delayMs = 0, minReadyMs = MONITOR_MS } = update
  const { onFailure = 'rollback', maxFailureRatio = 0 } = update
  return omitEmpty({
    Parallelism: parallelismPercent === 100 ? 0 : omitDefault(parallelism, 1),
    Delay: omitDefault(nanosOf(delayMs), 0),
    // Docker has no `wait` action, so it appears as `pause`.
    FailureAction: omitDefault(onFailure === 'wait' ? 'pause' : onFailure, 'pause'),
    Monitor: omitDefault(nanosOf(minReadyMs), nanosOf(MONITOR_MS)),
    MaxFailureRatio: omitDefault(maxFailureRatio, 0),
    Order: omitDefault(order, 'stop-first'),
  })
}
