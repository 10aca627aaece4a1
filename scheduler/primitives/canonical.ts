/** Deep equality and canonical JSON for plain data. Both ignore the order of keys. */

/**
 * Serializes plain data (no undefined, functions, maps or cycles) as JSON with sorted keys. `quoted` encodes a key.
 * Callers can pass a memoized encoder when many values have the same keys.
 */
export const canonicalText = (value: unknown, quoted: (key: string) => string = JSON.stringify): string => {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  let text = ''
  if (Array.isArray(value)) {
    for (const item of value) text += (text === '' ? '[' : ',') + canonicalText(item, quoted)
    return text === '' ? '[]' : `${text}]`
  }
  for (const key of Object.keys(value).sort())
    text += `${text === '' ? '{' : ','}${quoted(key)}:${canonicalText((value as Fields)[key], quoted)}`
  return text === '' ? '{}' : `${text}}`
}

/** Deep equality of plain data. */
export const isSame = (a: unknown, b: unknown): boolean => {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  if (Array.isArray(a) || Array.isArray(b)) return isSameList(a, b)
  // Counts keys instead of allocating key arrays, because each write compares two full specs. `for…in` is safe: plain
  // data inherits no keys.
  let surplus = 0
  for (const key in a) {
    const other = (b as Fields)[key]
    if ((other === undefined && !Object.hasOwn(b, key)) || !isSame((a as Fields)[key], other)) return false
    surplus -= 1
  }
  for (const _ in b) surplus += 1
  return surplus === 0
}

type Fields = Readonly<Record<string, unknown>>

const isSameList = (a: unknown, b: unknown): boolean => {
  if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return false
  for (let position = 0; position < a.length; position++) if (!isSame(a[position], b[position])) return false
  return true
}

/** Compares strings by UTF-16 code units. Unlike locale order, the result is the same on every machine. */
export const compareText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
