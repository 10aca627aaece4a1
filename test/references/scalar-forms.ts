/**
 * Describes the scalars of workload files in JSON Schema. Most are checked by a parse function, so the types that they
 * accept are found by trying sample values. Rules that the readers record add ranges and patterns.
 */
import { z } from 'zod'
import { DURATION, parseDuration, parseInterval } from '../../node/api/manifests/quantities.ts'
import { type FieldKind, ruleOf } from '../../node/dialects/native/manifest/readers.ts'
import type { Schema } from './type-schemas.ts'

/** A field that accepts one of these samples is described as accepting any string. */
const TEXTS = ['text', '/dev/fuse', 'zone==eu', 'example.com']
/** A field that accepts only such samples is described as accepting strings that begin like a number. */
const QUANTITIES = ['1', '1/s', '0644']
const KEYWORDS = ['never', 'unlimited', 'true', 'false']

/** One sample for each other JSON type. */
const OTHERS = { null: null, array: ['1'], object: { soft: 1 } } as const

const BARE_SECONDS = '^[\\d.]+$'

type Scalar = Schema & { readonly type: readonly string[] }

/**
 * Returns undefined if the schema accepts none of the samples. Editors show `patternErrorMessage`, which is the parser's
 * own error, instead of the regular expression.
 */
export const describeScalar = (schema: z.core.$ZodType, kind: FieldKind): Scalar | undefined => {
  const scalar = probe(schema, kind)
  if (scalar?.pattern === undefined) return scalar
  const message = z.safeParse(schema, '? ?').error?.issues[0]?.message.replace(/, got .*/, '')
  return { ...scalar, patternErrorMessage: message && `The value ${message}.` }
}

const probe = (schema: z.core.$ZodType, kind: FieldKind): Scalar | undefined => {
  const { parse, pattern, range } = ruleOf(schema) ?? {}
  if (range !== undefined)
    return { type: ['integer', 'string'], minimum: range[0], maximum: range[1], pattern: '^\\d+$' }
  const accepts = (value: unknown): boolean => z.safeParse(schema, value).success
  // An editor reads `1.10` as a number, but in most fields Tutti reads the characters.
  const acceptsYaml = (value: unknown): boolean =>
    accepts(value) || (kind !== 'value' && accepts(String(value)))
  const isText = TEXTS.some(accepts)
  const starts = [
    ...(QUANTITIES.some(accepts) ? ['[-+.\\d]'] : []),
    ...KEYWORDS.filter(accepts),
    ...(accepts('') ? ['$'] : []),
  ]
  const type = [
    ...(pattern !== undefined || isText || starts.length > 0 ? ['string'] : []),
    ...([1, 644].some(acceptsYaml) ? ['number'] : []),
    ...([true, false].some(acceptsYaml) ? ['boolean'] : []),
    ...Object.entries(OTHERS).flatMap(([name, sample]) => (accepts(sample) ? [name] : [])),
  ]
  if (kind === 'text' && !type.includes('null') && accepts('~')) type.push('null')
  if (type.length === 0) return undefined
  if (pattern !== undefined) return { type, pattern: pattern.source }
  if (parse === parseDuration || parse === parseInterval)
    return { type, pattern: `${BARE_SECONDS}|${DURATION.source}` }
  return { type, pattern: isText ? undefined : `^\\s*(?:${starts.join('|')})` }
}
