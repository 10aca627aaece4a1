/** Translates between a Deployment and a Tutti workload of kind `service`. Pure. */

import type { UpdatePolicy, WorkloadSpec } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitDefault, omitEmpty } from '../../../../../api/manifests/json.ts'
import { type Amount, amountAtOnce, formatAmount, parallelismOf, readAmount } from '../amounts.ts'
import { serviceTranslation } from '../translation.ts'

const DEFAULT: Amount = { percent: 25 }
const PROGRESS_SECONDS = 600
/** Kubernetes treats the largest int32 as "no deadline". */
const NO_DEADLINE_SECONDS = 2_147_483_647

/** Kubernetes never rolls back or aborts a rollout automatically. Its progress deadline only affects the status. */
const readUpdate = (spec: DocumentReader, current: WorkloadSpec | null): UpdatePolicy => {
  const seconds = spec.number('progressDeadlineSeconds', PROGRESS_SECONDS)
  return {
    ...readStrategy(spec.map('strategy'), current),
    onFailure: 'wait',
    ...(seconds === PROGRESS_SECONDS
      ? {}
      : { progressDeadlineMs: seconds === NO_DEADLINE_SECONDS ? null : seconds * 1_000 }),
  }
}

const readStrategy = (strategy: DocumentReader, current: WorkloadSpec | null): UpdatePolicy => {
  if (strategy.text('type', '') === 'Recreate')
    return { ...parallelismOf({ percent: 100 }, current), order: 'stop-first' }
  const rolling = strategy.map('rollingUpdate')
  const surge = readAmount(rolling, 'maxSurge', DEFAULT)
  const unavailable = readAmount(rolling, 'maxUnavailable', DEFAULT)
  if (isNone(surge)) return { ...parallelismOf(unavailable, current), order: 'stop-first' }
  if ('count' in surge && 'count' in unavailable)
    return { parallelism: surge.count + unavailable.count, order: 'start-first', surge: surge.count }
  // Starting each replacement before its old pod stops satisfies any `maxUnavailable`.
  return { ...parallelismOf(surge, current), order: 'start-first' }
}

const isNone = (amount: Amount): boolean => ('count' in amount ? amount.count : amount.percent) === 0

const writeUpdate = (update: UpdatePolicy): Readonly<Record<string, Json | undefined>> => {
  const { progressDeadlineMs = PROGRESS_SECONDS * 1_000 } = update
  const seconds = progressDeadlineMs === null ? NO_DEADLINE_SECONDS : Math.ceil(progressDeadlineMs / 1_000)
  return {
    strategy: writeStrategy(update),
    progressDeadlineSeconds: omitDefault(seconds, PROGRESS_SECONDS),
  }
}

const writeStrategy = (update: UpdatePolicy): JsonMap => {
  const { parallelism, parallelismPercent, order, surge } = update
  const [all, fallback] = [amountAtOnce(update), formatAmount(DEFAULT)]
  if (order === 'stop-first') {
    if (parallelismPercent === 100) return { type: 'Recreate' }
    return { rollingUpdate: omitEmpty({ maxSurge: 0, maxUnavailable: omitDefault(all, fallback) }) }
  }
  if (surge !== undefined && surge > 0 && surge <= parallelism && parallelismPercent === undefined)
    return { rollingUpdate: { maxSurge: surge, maxUnavailable: parallelism - surge } }
  return omitEmpty({ rollingUpdate: omitEmpty({ maxSurge: omitDefault(all, fallback) }) })
}

export const DEPLOYMENTS = serviceTranslation({
  kind: 'service',
  fields: {
    replicas: 'count',
    'strategy.type': ['update.order', 'update.parallelismPercent'],
    'strategy.rollingUpdate.maxSurge': ['update.surge', 'update.order'],
    'strategy.rollingUpdate.maxUnavailable': ['update.parallelism', 'update.parallelismPercent'],
    progressDeadlineSeconds: 'update.progressDeadlineMs',
    revisionHistoryLimit: 'stored',
    paused: 'stored',
  },
  readUpdate,
  writeUpdate,
})
