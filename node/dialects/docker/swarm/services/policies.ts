/** When tasks start again, and how updates replace them. Pure. */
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

/** A job ends with its success, so it has no `any`. */
const usualPolicy = (kind: Kind): RestartPolicy['policy'] => (kind === 'batch' ? 'on-failure' : 'always')

const oneOf = <Value>(known: Readonly<Record<string, Value>>, word: string, path: string): Value => {
  const value = Object.hasOwn(known, word) ? known[word] : undefined
  if (value !== undefined) return value
  throw invalid(`${path} must be ${Object.keys(known).join(' or ')}, got "${word}"`)
}

/** The delay stays the same, however often a task fails. */
export const readRestart = (task: DocumentReader, kind: Kind): RestartPolicy => {
  const fields = task.map('RestartPolicy')
  const condition = fields.text('Condition', '')
  const policy =
    condition === ''
      ? usualPolicy(kind)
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
  const condition = Object.keys(CONDITIONS).find(word => CONDITIONS[word] === policy)
  const isUsual = policy === usualPolicy(kind) || (kind === 'batch' && policy === 'always')
  return omitEmpty({
    Condition: isUsual ? null : condition,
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
    // All at once.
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
    // Docker has no such action as an update that only waits.
    FailureAction: omitDefault(onFailure === 'wait' ? 'pause' : onFailure, 'pause'),
    Monitor: omitDefault(nanosOf(minReadyMs), nanosOf(MONITOR_MS)),
    MaxFailureRatio: omitDefault(maxFailureRatio, 0),
    Order: omitDefault(order, 'stop-first'),
  })
}
