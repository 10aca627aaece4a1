/** Parses dotenv files as Docker Compose does: the `.env` next to a Compose file, and a service's `env_file`. */
import { interpolate, type Variables, valueIn } from './interpolate.ts'

export type Found = Readonly<Record<string, string>>

/** Matches the blank lines and comments before a statement. */
const PADDING = /(?:\s+|#.*)*/y
/**
 * Matches a name and its separator. `export` may precede the name, and `:` may replace `=`. A name without a separator
 * has no value.
 */
const NAME = /(?:export[^\S\n]+)?([^=:\n]*)([=:]?)[^\S\n]*/y
/** Matches a quoted value, which may span several lines. The next statement starts right after the closing quote. */
const QUOTED = /"((?:\\.|[^\\"])*)"|'((?:\\.|[^\\'])*)'/sy
const LINE = /.*/y
const NOT_IN_NAME = /[^\p{L}\p{N}_.[\]-]/u

/** Shell escape sequences. `\$` becomes `$$`, which interpolation turns into a literal dollar sign. */
const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '"': '"',
  '\\': '\\',
  $: '$$',
}

/**
 * Returns `earlier` merged with the variables of this file. `text` must have LF line endings. A name without a value
 * gets its value from `outside`, and is omitted if it is not set there. Values that are not single-quoted are
 * interpolated: `$NAME` is looked up in `outside` first, then in the variables parsed so far. Throws an Error with the
 * line number.
 */
export const readDotEnv = (text: string, outside: Variables, earlier: Found = {}): Found => {
  const found = new Map(Object.entries(earlier))
  const variables: Record<string, string | undefined> = Object.assign(Object.create(null), earlier)
  for (const [name, value] of Object.entries(outside)) if (value !== undefined) variables[name] = value
  const set = (name: string, value: string): void => {
    found.set(name, value)
    if (valueIn(outside, name) === undefined) variables[name] = value
  }
  const inserted = { length: 0 }
  let at = 0
  const next = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = at
    const match = pattern.exec(text)
    at += match?.[0].length ?? 0
    return match
  }
  const syntaxError = (message: string, offset: number): Error =>
    new Error(`line ${text.slice(0, offset).split('\n').length} ${message}`)
  for (next(PADDING); at < text.length; next(PADDING)) {
    const start = at
    const [, written = '', sign] = next(NAME) ?? []
    const name = written.trimEnd()
    if (name === '') throw syntaxError('has no name before the value', start)
    if (NOT_IN_NAME.test(name))
      throw syntaxError(`is not NAME=VALUE: "${name}" may contain only letters, digits, _, . and -`, start)
    if (sign === '') {
      const value = valueIn(outside, name)
      if (value !== undefined) set(name, value)
      continue
    }
    const quoted = next(QUOTED)
    const [, double, single] = quoted ?? []
    if (quoted === null && /["']/.test(text.charAt(at)))
      throw syntaxError(`has an unclosed ${text[at]}`, start)
    if (single !== undefined) {
      set(name, single.replaceAll("\\'", "'"))
      continue
    }
    const plain =
      double === undefined ? (next(LINE)?.[0] ?? '').replace(/ #.*/, '').trimEnd() : unescaped(double)
    const filled = interpolate(plain, variables, () => {}, inserted)
    if (!filled.ok) throw syntaxError(filled.message, start)
    set(name, filled.value)
  }
  return Object.fromEntries(found)
}

const unescaped = (text: string): string =>
  text.replace(/\\(?:0([0-3][0-7]{2})|(.))/gs, (match, octal: string | undefined, sign: string) =>
    octal === undefined ? (ESCAPES[sign] ?? match) : String.fromCharCode(Number.parseInt(octal, 8)),
  )
