/** Renders values as YAML that is safe for a terminal. */
import { stringify } from 'yaml'
import { escapeJson, isDangerous } from './escape.ts'

/** If the value contains control characters, all strings are double-quoted and those characters are escaped. */
export const yamlOf = (value: unknown): string => {
  const plain = stringify(value, { lineWidth: 0 }).trimEnd()
  if (!isDangerous(plain)) return plain
  const quoted = { lineWidth: 0, defaultStringType: 'QUOTE_DOUBLE', defaultKeyType: 'QUOTE_DOUBLE' } as const
  return escapeJson(stringify(value, quoted).trimEnd())
}
