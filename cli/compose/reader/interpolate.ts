/** Fills in variables in the texts of a compose file: `$NAME`, `${NAME:-default}` and their kin (Compose Specification, interpolation). */
import type { Parsed } from '../../../node/api/manifests/quantities.ts'

export type Variables = Readonly<Record<string, string | undefined>>

const NAME = /^[A-Za-z_]\w*/
const OPERATOR = /^:?[-?+]/
const NESTED_MAX = 20

export const valueIn = (variables: Variables, name: string): string | undefined =>
  Object.hasOwn(variables, name) ? variables[name] : undefined

class Wrong extends Error {}

/** What variables insert into the texts of one project or `.env` file. Each line of the latter could double the last. */
export const INSERTED_LENGTH_MAX = 16 * 1024 * 1024

/** The characters that variables have inserted so far. */
type Inserted = { length: number }

type Context = {
  readonly variables: Variables
  readonly onMissing: (name: string) => void
  readonly inserted: Inserted
}

/**
 * A `$` that begins neither a variable nor `${` stays as it is, as in `$(date)` and `$1`. `onMissing` is told of each variable that is
 * neither set nor has a default: it counts as empty. Texts that are read together share `inserted`.
 */
export const interpolate = (
  text: string,
  variables: Variables,
  onMissing: (name: string) => void,
  inserted: Inserted = { length: 0 },
): Parsed<string> => {
  if (!text.includes('$')) return { ok: true, value: text }
  try {
    return { ok: true, value: fill(text, { variables, onMissing, inserted }, 0) }
  } catch (thrown) {
    if (thrown instanceof Wrong) return { ok: false, message: thrown.message }
    throw thrown
  }
}

const fill = (text: string, context: Context, depth: number): string => {
  if (depth > NESTED_MAX) throw new Wrong(`nests variables deeper than ${NESTED_MAX} levels`)
  const { variables, onMissing, inserted } = context
  const readValue = (name: string): string => {
    const value = valueIn(variables, name)
    if (value === undefined) onMissing(name)
    inserted.length += value?.length ?? 0
    if (inserted.length > INSERTED_LENGTH_MAX)
      throw new Wrong(
        `has $${name}, with which variables expand to more than ${INSERTED_LENGTH_MAX} characters`,
      )
    return value ?? ''
  }
  const valueOfBraces = (inner: string): string => {
    const name = NAME.exec(inner)?.[0] ?? ''
    const operator = OPERATOR.exec(inner.slice(name.length))?.[0] ?? ''
    const argument = inner.slice(name.length + operator.length)
    if (name === '' || (operator === '' && argument !== ''))
      throw new Wrong(`has \${${inner}}, which is no form of a variable: write $$ for the sign itself`)
    if (operator === '') return readValue(name)
    const value = valueIn(variables, name)
    const isSet = value !== undefined && (value !== '' || !operator.startsWith(':'))
    const other = () => fill(argument, context, depth + 1)
    if (operator.endsWith('+')) return isSet ? other() : ''
    if (isSet) return readValue(name)
    if (operator.endsWith('-')) return other()
    throw new Wrong(`needs the variable ${name}${argument === '' ? '' : `: ${other()}`}`)
  }
  let unclosed: ReadonlySet<number> | null = null
  let result = ''
  let rest = text
  for (let at = rest.indexOf('$'); at >= 0; at = rest.indexOf('$')) {
    result += rest.slice(0, at)
    rest = rest.slice(at + 1)
    if (rest.startsWith('{')) {
      unclosed ??= findUnclosedBraces(text)
      const end = unclosed.has(text.length - rest.length) ? lastBraceOfLine(rest) : closingBrace(rest)
      result += valueOfBraces(rest.slice(1, end))
      rest = rest.slice(end + 1)
      continue
    }
    const name = NAME.exec(rest)?.[0]
    result += name === undefined ? '$' : readValue(name)
    // `$$` is the sign itself, also before a name.
    rest = rest.slice(name?.length ?? (rest.startsWith('$') ? 1 : 0))
  }
  return result + rest
}

/** Their offsets, in one pass: a search from each of them to the end of the text would take quadratic time. */
const findUnclosedBraces = (text: string): ReadonlySet<number> => {
  const open: number[] = []
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '{') open.push(at)
    if (text[at] === '}') open.pop()
  }
  return new Set(open)
}

/** `text` begins with an opening brace that is closed. Braces inside come in pairs. */
const closingBrace = (text: string): number => {
  let at = 0
  for (let depth = 1; depth > 0; ) {
    at++
    if (text[at] === '{') depth++
    if (text[at] === '}') depth--
  }
  return at
}

/** Where a closing brace is missing, the last one of the line ends the variable. */
const lastBraceOfLine = (text: string): number => {
  const last = text.split('\n', 1)[0]?.lastIndexOf('}') ?? -1
  if (last > 0) return last
  throw new Wrong(`has $${text.slice(0, 20)} without a closing brace`)
}
