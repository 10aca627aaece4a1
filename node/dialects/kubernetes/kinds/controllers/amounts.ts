/** Pod counts that are an integer or a percentage (Kubernetes' IntOrString), such as `maxSurge: 2` or `25%`. */
import type { UpdatePolicy, WorkloadSpec } from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { Failure } from '../../../../diagnostics/errors.ts'

export type Amount = { readonly count: number } | { readonly percent: number }

/** Reads an integer or percentage field. A percentage may exceed 100%. */
export const readAmount = (fields: DocumentReader, name: string, fallback: Amount): Amount => {
  const value = fields.value(name)
  if (value === undefined) return fallback
  if (typeof value === 'number') return { count: value }
  const [, percent] = typeof value === 'string' ? (/^(\d{1,6})%$/.exec(value) ?? []) : []
  if (percent === undefined)
    throw new Failure('E_INVALID', `${name} must be an integer or a percentage, got ${JSON.stringify(value)}`)
  return { percent: Number(percent) }
}

type Parallelism = Pick<UpdatePolicy, 'parallelism' | 'parallelismPercent'>

/**
 * Converts an amount to the number of pods that an update replaces at once, at least one. `parallelismPercent` takes
 * precedence over `parallelism`, which then keeps its current value.
 */
export const parallelismOf = (amount: Amount, current: WorkloadSpec | null): Parallelism =>
  'count' in amount
    ? { parallelism: Math.max(1, amount.count) }
    : {
        parallelism: current?.update.parallelism ?? 1,
        parallelismPercent: Math.min(100, Math.max(1, amount.percent)),
      }

/** The inverse of `parallelismOf`. */
export const amountAtOnce = ({ parallelism, parallelismPercent }: Parallelism): number | string =>
  formatAmount(parallelismPercent === undefined ? { count: parallelism } : { percent: parallelismPercent })

export const formatAmount = (amount: Amount): number | string =>
  'count' in amount ? amount.count : `${amount.percent}%`
