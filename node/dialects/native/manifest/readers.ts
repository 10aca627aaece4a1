/** How the fields of a workload file are read: texts, numbers, commands, short forms. Each error completes a sentence that begins with the field. */
import { z } from 'zod'
import { formatValue, type Parsed } from '../../../api/manifests/quantities.ts'
import { findShellSyntax, splitWords, type Words } from '../../../api/manifests/shell-words.ts'

const WORDS_MAX = 512
const NAMES_MAX = 256
const TEXT_LENGTH_MAX = 32_768
const COMMAND_SHOWN_MAX = 200

const NAME = /^[a-z][a-z0-9-]{0,62}$/

/**
 * How the scalars of a field are read in a file: `text` and `word` are the characters that stand there, though YAML would make a number of
 * `1.10` and `0755`. A `word` may be absent (`~`), and a `command` may go over several lines.
 */
export type FieldKind = 'text' | 'word' | 'command' | 'value'

const kinds = new WeakMap<z.core.$ZodType, FieldKind>()

/** Without it, the scalars of a field are values. */
export const as = <Schema extends z.core.$ZodType>(kind: FieldKind, schema: Schema): Schema => {
  kinds.set(schema, kind)
  return schema
}

export const kindOf = (schema: z.core.$ZodType): FieldKind | undefined => kinds.get(schema)

/** A field whose text form is read by one of the functions of quantities.ts. */
export const read = <T>(parse: (value: unknown) => Parsed<T>) =>
  z.unknown().transform((value, context): T => {
    const parsed = parse(value)
    if (parsed.ok) return parsed.value
    context.addIssue({ code: 'custom', message: parsed.message })
    return z.NEVER
  })

export const matching = (pattern: RegExp, what: string) =>
  as(
    'word',
    read<string>(value =>
      typeof value === 'string' && pattern.test(value)
        ? { ok: true, value }
        : { ok: false, message: `must be ${what}, got ${formatValue(value)}` },
    ),
  )

/** A text of digits too: tools that fill in variables leave the quotes around them. */
export const whole = (least: number, most: number) =>
  read<number>(value => parseWhole(value, { least, most }))

export const parseWhole = (
  value: unknown,
  { least, most }: { readonly least: number; readonly most: number },
): Parsed<number> => {
  const number = typeof value === 'string' && /^\d{1,9}$/.test(value) ? Number(value) : value
  return typeof number === 'number' && Number.isInteger(number) && number >= least && number <= most
    ? { ok: true, value: number }
    : { ok: false, message: `must be a whole number from ${least} to ${most}, got ${formatValue(value)}` }
}

export const name = matching(NAME, 'a name of lower-case letters, digits and dashes')

/** Text; a program that sends JSON may give a number or a boolean for it. */
export const loose = as(
  'word',
  read<string>(value => {
    if (typeof value === 'number' && Number.isInteger(value) && !Number.isSafeInteger(value))
      return { ok: false, message: `must be text: a number this long loses digits, got ${value}` }
    if (typeof value === 'number' || typeof value === 'boolean') return { ok: true, value: String(value) }
    if (typeof value === 'string' && value.length <= TEXT_LENGTH_MAX) return { ok: true, value }
    return { ok: false, message: `must be text, got ${formatValue(value)}` }
  }),
)

export const namesOf = (pattern: RegExp, what: string) =>
  z.record(z.string(), loose).superRefine((map, context) => {
    const keys = Object.keys(map)
    if (keys.length > NAMES_MAX)
      context.addIssue({ code: 'custom', message: `has more than ${NAMES_MAX} names` })
    for (const key of keys) {
      if (!pattern.test(key)) context.addIssue({ code: 'custom', path: [key], message: `is not ${what}` })
    }
  })

/** No shell runs it, so what only a shell understands would reach the program as a word. */
const splitCommand = (text: string): Words => {
  const word = findShellSyntax(text)
  if (word === null) return splitWords(text)
  const list = `["sh", "-c", ${text.length > COMMAND_SHOWN_MAX ? '"…"' : JSON.stringify(text.trim())}]`
  return { ok: false, message: `has ${word}, which needs a shell: write ${list}, or put ${word} in quotes` }
}

export const command = as(
  'command',
  z.union([z.string(), z.array(loose)]).transform((value, context): readonly string[] => {
    const split = typeof value === 'string' ? splitCommand(value) : { ok: true as const, words: value }
    if (split.ok && split.words.length <= WORDS_MAX && split.words[0] !== '') return split.words
    context.addIssue({
      code: 'custom',
      message: split.ok ? `must be a command of at most ${WORDS_MAX} words` : split.message,
    })
    return z.NEVER
  }),
)

/** Reads the short text form when there is one, and leaves a map for the strict model behind it. */
export const shorthand =
  <T>(parse: (value: unknown) => Parsed<T>) =>
  (value: unknown, context: z.core.$RefinementCtx) => {
    if (typeof value === 'object' && value !== null) return value
    const parsed = parse(value)
    if (parsed.ok) return parsed.value
    context.addIssue({ code: 'custom', message: parsed.message })
    return z.NEVER
  }

/** True or absent: false is the default of every field that takes it. */
export const flag = z
  .union([z.boolean(), z.enum(['true', 'false'])])
  .transform(value => (String(value) === 'true' ? (true as const) : undefined))
  .optional()

/** Undefined for an empty list or map. */
export const filled = <Value extends object>(value: Value | undefined): Value | undefined =>
  value === undefined || Object.keys(value).length === 0 ? undefined : value

const ITEMS_MAX = 256

/** A list, or its only item. */
export const textOrList = <Item extends z.ZodType>(item: Item) =>
  z.preprocess(value => (typeof value === 'string' ? [value] : value), z.array(item).max(ITEMS_MAX))

/** What is wrong with a field, as the end of a sentence that begins with its place. */
export type Complaint = { readonly message: string; readonly guess?: string }

/** `70%`, or `70`. */
export const percent = (most = Number.POSITIVE_INFINITY) =>
  read<number>(value => {
    const number = typeof value === 'string' ? Number(value.trim().replace(/\s?%$/, '')) : value
    const isShare = typeof number === 'number' && Number.isInteger(number) && number > 0 && number <= most
    if (isShare) return { ok: true, value: number }
    const limit = Number.isFinite(most) ? `, at most ${most}%` : ''
    return { ok: false, message: `must be a share such as 70%${limit}, got ${formatValue(value)}` }
  })
