/** Files of variables as Compose reads them: `.env` beside a compose file, and `env_file` of a service. */
import { interpolate, type Variables, valueIn } from './interpolate.ts'

export type Found = Readonly<Record<string, string>>

/** What stands before a statement: blank lines and comments. */
const PADDING = /(?:\s+|#.*)*/y
/** `export` may stand before the name, and `:` in place of `=`. A name at the end of its line has no value. */
const NAME = /(?:export[^\S\n]+)?([^=:\n]*)([=:]?)[^\S\n]*/y
/** A value in quotes may go over several lines, and the next statement follows its end. */
const QUOTED = /"((?:\\.|[^\\"])*)"|'((?:\\.|[^\\'])*)'/sy
const LINE = /.*/y
const NOT_IN_NAME = /[^\p{L}\p{N}_.[\]-]/u

/** Of the shell. `\$` becomes the sign that is not followed by a variable. */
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
 * `earlier` with the variables of this file, whose lines end with a line feed. A name without a value takes the one of `outside`, and is left out when that has none.
 * Values fill in `$NAME`, unless they are in single quotes: first from `outside`, then from what was found before. Throws an Error that
 * names the line.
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
  const wrong = (message: string, place: number): Error =>
    new Error(`line ${text.slice(0, place).split('\n').length} ${message}`)
  for (next(PADDING); at < text.length; next(PADDING)) {
    const start = at
    const [, written = '', sign] = next(NAME) ?? []
    const name = written.trimEnd()
    if (name === '') throw wrong('has no name before the value', start)
    if (NOT_IN_NAME.test(name))
      throw wrong(`is no NAME=VALUE: "${name}" has more than letters, digits, _, . and -`, start)
    if (sign === '') {
      const value = valueIn(outside, name)
      if (value !== undefined) set(name, value)
      continue
    }
    const quoted = next(QUOTED)
    const [, double, single] = quoted ?? []
    if (quoted === null && /["']/.test(text.charAt(at))) throw wrong(`has an unclosed ${text[at]}`, start)
    if (single !== undefined) {
      set(name, single.replaceAll("\\'", "'"))
      continue
    }
    const plain =
      double === undefined ? (next(LINE)?.[0] ?? '').replace(/ #.*/, '').trimEnd() : unescaped(double)
    const filled = interpolate(plain, variables, () => {}, inserted)
    if (!filled.ok) throw wrong(filled.message, start)
    set(name, filled.value)
  }
  return Object.fromEntries(found)
}

const unescaped = (text: string): string =>
  text.replace(/\\(?:0([0-3][0-7]{2})|(.))/gs, (whole, octal: string | undefined, sign: string) =>
    octal === undefined ? (ESCAPES[sign] ?? whole) : String.fromCharCode(Number.parseInt(octal, 8)),
  )
