/**
 * Parses env files as `docker run --env-file` and Compose's `format: raw` do: values are literal, without quoting or
 * interpolation.
 */
import { type Variables, valueIn } from './interpolate.ts'

/**
 * A name without `=` gets its value from `outside`, and is omitted if it is not set there. Docker rejects `export`
 * before a name and whitespace after it; this parser ignores both. Throws an Error with the line number.
 */
export const readEnvFile = (text: string, outside: Variables): Readonly<Record<string, string>> =>
  Object.fromEntries(
    text.split('\n').flatMap((line, at): readonly (readonly [string, string])[] => {
      const pair = line.trimStart()
      if (pair === '' || pair.startsWith('#')) return []
      const sign = pair.indexOf('=')
      const name = (sign < 0 ? pair : pair.slice(0, sign)).replace(/^export\s+(?=\S)/, '').trimEnd()
      if (name === '' || /\s/.test(name))
        throw new Error(
          `line ${at + 1} is not NAME=VALUE: ${name === '' ? 'it has no name' : `"${name}" has a space`}`,
        )
      const value = sign >= 0 ? pair.slice(sign + 1) : valueIn(outside, name)
      return value === undefined ? [] : [[name, value]]
    }),
  )
