/** Formats warnings for the client, about requested settings that have no effect, as an HTTP header. Pure. */

/** Header values must be printable ASCII, but the field names in a warning may not be. */
const NOT_PRINTABLE = /[^\x20-\x7e]/g

/** Clients reject responses with large headers; the limit of Node.js is 16 KiB. */
const HEADER_LENGTH_MAX = 12 * 1024
const WARNING_LENGTH_MAX = 1_024

const formatWarning = (text: string): string =>
  `299 - ${JSON.stringify(text.slice(0, WARNING_LENGTH_MAX)).replace(NOT_PRINTABLE, '?')}`

/** Builds the HTTP `Warning` header. Some clients, such as kubectl, print each warning. */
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
