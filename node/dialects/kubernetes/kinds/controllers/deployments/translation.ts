/** Deployments, and the services that they ask for. Pure. */

import type { UpdatePolicy, WorkloadSpec } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitDefault, omitEmpty } from '../../../../../api/manifests/json.ts'
import { type Amount, amountAtOnce, amountOf, parallelismOf, textOfAmount } from '../amounts.ts'
import { serviceTranslation } from '../translation.ts'

const USUAL: Amount = { percent: 25 }
const PROGRESS_SECONDS = 600
/** The original server takes it for no deadline. */
const NO_DEADLINE_SECONDS = 2_147_483_647

/** Kubernetes neither goes back nor stops by itself. Its deadline only changes what clients are told. */
const readUpdate = (spec: DocumentReader, current: WorkloadSpec | null): UpdatePolicy => {
  const seconds = spec.number('progressDeadlineSeconds', PROGRESS_SECONDS)
  return {
    ...readReplacement(spec.map('strategy'), current),
    onFailure: 'wait',
    ...(seconds === PROGRESS_SECONDS
      ? {}
      : { progressDeadlineMs: seconds === NO_DEADLINE_SECONDS ? null : seconds * 1_000 }),
  }
}

const readReplacement = (strategy: DocumentReader, current: WorkloadSpec | null): UpdatePolicy => {
  if (strategy.text('type', '') === 'Recreate')
    return { ...parallelismOf({ percent: 100 }, current), order: 'stop-first' }
  const rolling = strategy.map('rollingUpdate')
  const surge = amountOf(rolling, 'maxSurge', USUAL)
  const missing = amountOf(rolling, 'maxUnavailable', USUAL)
  if (isNone(surge)) return { ...parallelismOf(missing, current), order: 'stop-first' }
  if ('count' in surge && 'count' in missing)
    return { parallelism: surge.count + missing.count, order: 'start-first', surge: surge.count }
  // A successor beside each pod also keeps within a share that may be missing.
  return { ...parallelismOf(surge, current), order: 'start-first' }
}

const isNone = (amount: Amount): boolean => ('count' in amount ? amount.count : amount.percent) === 0

const writeUpdate = (update: UpdatePolicy): Readonly<Record<string, Json | undefined>> => {
  const { progressDeadlineMs = PROGRESS_SECONDS * 1_000 } = update
  const seconds = progressDeadlineMs === null ? NO_DEADLINE_SECONDS : Math.ceil(progressDeadlineMs / 1_000)
  return {
    strategy: writeReplacement(update),
    progressDeadlineSeconds: omitDefault(seconds, PROGRESS_SECONDS),
  }
}

const writeReplacement = (update: UpdatePolicy): JsonMap => {
  const { parallelism, parallelismPercent, order, surge } = update
  const [all, usual] = [amountAtOnce(update), textOfAmount(USUAL)]
  if (order === 'stop-first') {
    if (parallelismPercent === 100) return { type: 'Recreate' }
    return { rollingUpdate: omitEmpty({ maxSurge: 0, maxUnavailable: omitDefault(all, usual) }) }
  }
  if (surge !== undefined && surge > 0 && surge <= parallelism && parallelismPercent === undefined)
    return { rollingUpdate: { maxSurge: surge, maxUnavailable: parallelism - surge } }
  return omitEmpty({ rollingUpdate: omitEmpty({ maxSurge: omitDefault(all, usual) }) })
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
