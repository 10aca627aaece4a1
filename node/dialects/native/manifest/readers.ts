/**
 * The zod parsers for workload file fields: strings, numbers, commands and shorthand forms. Each error message
 * completes a sentence that begins with the field's path.
 */

import * as z from 'zod'
import { formatValue, type Parsed } from '../../../api/manifests/quantities.ts'
import { splitCommand } from '../../../api/manifests/shell-words.ts'

const ARGS_MAX = 512
const NAMES_MAX = 256
const TEXT_LENGTH_MAX = 32_768

const NAME = /^[a-z][a-z0-9-]{0,62}$/

/**
 * How the YAML scalars of a field are read. `text` and `word` keep the source characters, although YAML would turn
 * `1.10` and `0755` into numbers. A `word` may also be null (`~`), and a `command` may span several lines. `value` uses
 * YAML's own types.
 */
export type FieldKind = 'text' | 'word' | 'command' | 'value'

const kinds = new WeakMap<z.core.$ZodType, FieldKind>()

/** Tags a schema with its `FieldKind`. Untagged schemas are of the kind `value`. */
export const as = <Schema extends z.core.$ZodType>(kind: FieldKind, schema: Schema): Schema => {
  kinds.set(schema, kind)
  return schema
}

export const kindOf = (schema: z.core.$ZodType): FieldKind | undefined => kinds.get(schema)

/** What a schema checks in a function, where the generator of the JSON Schema cannot see it. */
export type Rule = {
  readonly parse?: (value: unknown) => Parsed<unknown>
  /** The pattern of a string, or of a map's keys. */
  readonly pattern?: RegExp
  readonly range?: readonly [least: number, most: number]
}

const rules = new WeakMap<z.core.$ZodType, Rule>()

const withRule = <Schema extends z.core.$ZodType>(rule: Rule, schema: Schema): Schema => {
  rules.set(schema, rule)
  return schema
}

export const ruleOf = (schema: z.core.$ZodType): Rule | undefined => rules.get(schema)

/** Wraps a parse function, such as those of quantities.ts, as a zod schema. */
export const read = <T>(parse: (value: unknown) => Parsed<T>, rule: Rule = { parse }) =>
  withRule(
    rule,
    z.unknown().transform((value, context): T => unwrap(parse(value), context)),
  )

const unwrap = <T>(parsed: Parsed<T>, context: z.core.$RefinementCtx): T => {
  if (parsed.ok) return parsed.value
  context.addIssue({ code: 'custom', message: parsed.message })
  return z.NEVER
}

export const matching = (pattern: RegExp, what: string) =>
  as(
    'word',
    read<string>(
      value =>
        typeof value === 'string' && pattern.test(value)
          ? { ok: true, value }
          : { ok: false, message: `must be ${what}, got ${formatValue(value)}` },
      { pattern },
    ),
  )

/**
 * An integer in a range. Also accepts a string of digits, because templating tools leave the quotes around substituted
 * values.
 */
export const int = (least: number, most: number) =>
  read<number>(value => parseInteger(value, { least, most }), { range: [least, most] })

export const parseInteger = (
  value: unknown,
  { least, most }: { readonly least: number; readonly most: number },
): Parsed<number> => {
  const number = typeof value === 'string' && /^\d{1,9}$/.test(value) ? Number(value) : value
  return typeof number === 'number' && Number.isInteger(number) && number >= least && number <= most
    ? { ok: true, value: number }
    : { ok: false, message: `must be an integer from ${least} to ${most}, got ${formatValue(value)}` }
}

export const name = matching(NAME, 'a name of lower-case letters, digits and dashes')

/** A string. Also accepts a number or a boolean, as JSON clients may send, and converts it. */
export const loose = as(
  'word',
  read<string>(value => {
    if (typeof value === 'number' && Number.isInteger(value) && !Number.isSafeInteger(value))
      return { ok: false, message: `must be a string: a number this long loses digits, got ${value}` }
    if (typeof value === 'number' || typeof value === 'boolean') return { ok: true, value: String(value) }
    if (typeof value === 'string' && value.length <= TEXT_LENGTH_MAX) return { ok: true, value }
    return { ok: false, message: `must be a string, got ${formatValue(value)}` }
  }),
)

export const namesOf = (pattern: RegExp, what: string) =>
  withRule(
    { pattern },
    z.record(z.string(), loose).superRefine((map, context) => {
      const keys = Object.keys(map)
      if (keys.length > NAMES_MAX)
        context.addIssue({ code: 'custom', message: `has more than ${NAMES_MAX} names` })
      for (const key of keys) {
        if (!pattern.test(key)) context.addIssue({ code: 'custom', path: [key], message: `is not ${what}` })
      }
    }),
  )

export const command = as(
  'command',
  z.union([z.string(), z.array(loose)]).transform((value, context): readonly string[] => {
    const split = typeof value === 'string' ? splitCommand(value) : { ok: true as const, words: value }
    if (split.ok && split.words.length <= ARGS_MAX && split.words[0] !== '') return split.words
    context.addIssue({
      code: 'custom',
      message: split.ok ? `must be a command of at most ${ARGS_MAX} arguments` : split.message,
    })
    return z.NEVER
  }),
)

/** A preprocessor that parses a field's scalar shorthand. Maps pass through to the strict schema that follows. */
export const shorthand =
  <T>(parse: (value: unknown) => Parsed<T>) =>
  (value: unknown, context: z.core.$RefinementCtx) =>
    typeof value === 'object' && value !== null ? value : unwrap(parse(value), context)

export const bool = z
  .union([z.boolean(), z.enum(['true', 'false'])])
  .transform(value => String(value) === 'true')

/** A boolean that parses to true or undefined, because false is the default of every such field. */
export const flag = bool.transform(value => value || undefined).optional()

/** Returns undefined for an empty list or map, otherwise the value. */
export const filled = <Value extends object>(value: Value | undefined): Value | undefined =>
  value === undefined || Object.keys(value).length === 0 ? undefined : value

const ITEMS_MAX = 256

export const wrapString = (value: unknown): unknown => (typeof value === 'string' ? [value] : value)

/** A list. A single string is accepted as a list of one. */
export const textOrList = <Item extends z.ZodType>(item: Item) =>
  z.preprocess(wrapString, z.array(item).max(ITEMS_MAX))

/**
 * A validation error. `message` completes a sentence that begins with the field's path, and `guess` is a "did you mean"
 * suggestion.
 */
export type FieldError = { readonly message: string; readonly guess?: string }

export type Report = (path: readonly (string | number)[], error: FieldError) => void

/** A percentage, written as `70%` or `70`. */
export const percent = (most = Number.POSITIVE_INFINITY) =>
  read<number>(value => {
    const number = typeof value === 'string' ? Number(value.trim().replace(/\s?%$/, '')) : value
    const isValid = typeof number === 'number' && Number.isInteger(number) && number > 0 && number <= most
    if (isValid) return { ok: true, value: number }
    const limit = Number.isFinite(most) ? `, at most ${most}%` : ''
    return { ok: false, message: `must be a percentage such as 70%${limit}, got ${formatValue(value)}` }
  })
