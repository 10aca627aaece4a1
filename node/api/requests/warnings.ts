/** What a request asked for and has no effect, for the client. Pure. */

/** Headers have no other characters, and names of fields may. */
const NOT_PRINTABLE = /[^\x20-\x7e]/g

/** Clients reject responses with long headers: Node.js from 16 KiB on. */
const HEADER_LENGTH_MAX = 12 * 1024
const WARNING_LENGTH_MAX = 1_024

const formatWarning = (text: string): string =>
  `299 - ${JSON.stringify(text.slice(0, WARNING_LENGTH_MAX)).replace(NOT_PRINTABLE, '?')}`

/** As HTTP has it. Some clients print each of them. */
export const warningHeader = (warnings: readonly string[]): { readonly warning?: string } => {
  const distinct = new Set(warnings)
  const values: string[] = []
  let length = 0
  for (const text of distinct) {
    const value = formatWarning(text)
    length += value.length
    if (length > HEADER_LENGTH_MAX) {
      values.push(formatWarning(`${distinct.size - values.length} more warnings are left out`))
      break
    }
    values.push(value)
  }
  return values.length === 0 ? {} : { warning: values.join(', ') }
}
