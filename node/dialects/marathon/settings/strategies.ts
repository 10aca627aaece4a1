/**
 * Translates `upgradeStrategy` (rolling updates) and `unreachableStrategy` (when to replace the instances of an
 * unreachable node). Pure.
 */
import type { UnreachablePolicy, UpdatePolicy } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type JsonMap, omitDefault, omitEmpty } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'

const PERCENT = 100

const readFraction = (fields: DocumentReader, name: string): number => {
  const value = fields.number(name, 1)
  if (value >= 0 && value <= 1) return value
  throw invalid(`upgradeStrategy.${name} must be a number from 0 to 1, got ${value}`)
}

/**
 * New pods start before old ones stop, up to `maximumOverCapacity`. If that is 0, old pods stop first, down to
 * `minimumHealthCapacity`. As in Marathon, a failed update waits for a client instead of rolling back. `name` is the
 * field that has the strategy.
 */
export const readUpdate = (document: DocumentReader, name: string): UpdatePolicy => {
  const strategy = document.map(name)
  const health = readFraction(strategy, 'minimumHealthCapacity')
  const over = readFraction(strategy, 'maximumOverCapacity')
  const startsFirst = over > 0 || health === 1
  return {
    parallelism: 1,
    parallelismPercent: Math.max(1, Math.round((startsFirst ? over : 1 - health) * PERCENT)),
    order: startsFirst ? 'start-first' : 'stop-first',
    onFailure: 'wait',
    progressDeadlineMs: null,
  }
}

export const writeUpdate = (update: UpdatePolicy, count: number): JsonMap => {
  const { order, parallelism, parallelismPercent } = update
  const share =
    parallelismPercent === undefined ? parallelism / Math.max(1, count) : parallelismPercent / PERCENT
  const rounded = Math.round(Math.min(1, share) * PERCENT) / PERCENT
  if (order === 'start-first') return omitEmpty({ maximumOverCapacity: omitDefault(rounded, 1) }) as JsonMap
  return { minimumHealthCapacity: Math.round((1 - rounded) * PERCENT) / PERCENT, maximumOverCapacity: 0 }
}

/** With `disabled`, instances are never replaced. */
export const readUnreachable = (app: DocumentReader): UnreachablePolicy | undefined => {
  const value = app.value('unreachableStrategy')
  if (value === undefined) return undefined
  if (value === 'disabled') return { replaceAfterMs: null }
  const seconds = app.map('unreachableStrategy').number('inactiveAfterSeconds', 0)
  return seconds === 0 ? undefined : { replaceAfterMs: seconds * 1_000 }
}

export const writeUnreachable = (policy: UnreachablePolicy | undefined): JsonMap | string | null => {
  const { replaceAfterMs } = policy ?? {}
  if (replaceAfterMs === null) return 'disabled'
  return replaceAfterMs ? { inactiveAfterSeconds: replaceAfterMs / 1_000 } : null
}
