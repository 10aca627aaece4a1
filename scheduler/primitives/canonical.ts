/** Equality and canonical JSON of plain data. The order of keys does not matter. */

/**
 * JSON with sorted keys. Plain data has no undefined, functions, maps or cycles. `quoted`: JSON of a text; for a faster one where many
 * values have the same keys.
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

/** Equal as plain data. */
export const isSame = (a: unknown, b: unknown): boolean => {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  if (Array.isArray(a) || Array.isArray(b)) return isSameList(a, b)
  // Each write compares two whole specs, so this avoids a list of all keys. Plain data inherits no keys.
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

/** By code units, so equal on every machine, unlike a locale's order. */
export const compareText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
