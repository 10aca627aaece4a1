/** Numbers of pods, or shares of all: `2` and `25%`. */
import type { UpdatePolicy, WorkloadSpec } from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { Failure } from '../../../../diagnostics/errors.ts'

export type Amount = { readonly count: number } | { readonly percent: number }

/** A share may be above 100%. */
export const amountOf = (fields: DocumentReader, name: string, absent: Amount): Amount => {
  const value = fields.value(name)
  if (value === undefined) return absent
  if (typeof value === 'number') return { count: value }
  const [, percent] = typeof value === 'string' ? (/^(\d{1,6})%$/.exec(value) ?? []) : []
  if (percent === undefined)
    throw new Failure(
      'E_INVALID',
      `${name} must be a number or a share such as 25%, got ${JSON.stringify(value)}`,
    )
  return { percent: Number(percent) }
}

type Parallelism = Pick<UpdatePolicy, 'parallelism' | 'parallelismPercent'>

/** How many pods are replaced at once: at least one. A share takes precedence over the number, which stays as it is. */
export const parallelismOf = (amount: Amount, current: WorkloadSpec | null): Parallelism =>
  'count' in amount
    ? { parallelism: Math.max(1, amount.count) }
    : {
        parallelism: current?.update.parallelism ?? 1,
        parallelismPercent: Math.min(100, Math.max(1, amount.percent)),
      }

/** The opposite. */
export const amountAtOnce = ({ parallelism, parallelismPercent }: Parallelism): number | string =>
  textOfAmount(parallelismPercent === undefined ? { count: parallelism } : { percent: parallelismPercent })

export const textOfAmount = (amount: Amount): number | string =>
  'count' in amount ? amount.count : `${amount.percent}%`
