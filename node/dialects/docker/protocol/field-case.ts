/**
 * Normalizes field names to their documented case. Docker accepts any case, because Go decodes JSON case-insensitively.
 * Pure.
 */

/**
 * The fields of an object: space-separated names, or a map from a name to its nested fields. In a map, `''` lists the
 * leaf fields and `*` matches any key.
 */
export type Names = string | { readonly [field: string]: Names }

type Struct = {
  /** Maps each field name to its nested struct, or to null for a leaf. */
  readonly fields: ReadonlyMap<string, Struct | null>
  /** The struct of the values, for a map with client-chosen keys such as network names. */
  readonly any: Struct | null
  /** Maps lowercase names to documented names. Only needed when a name has no exact match. */
  folded(): ReadonlyMap<string, string>
}

export type Normalizer = (document: unknown) => unknown

/** Returns a normalizer that builds its lookup tables on first use, because most nodes need few of them. */
export const caseNormalizer = (names: Names): Normalizer => {
  let struct: Struct | null = null
  return document => {
    struct ??= buildStruct(names)
    return normalize(document, struct)
  }
}

const buildStruct = (names: Names): Struct => {
  const { '*': any, '': plain = '', ...nested } = typeof names === 'string' ? { '': names } : names
  const fields = new Map<string, Struct | null>()
  for (const field of String(plain).split(' ')) if (field !== '') fields.set(field, null)
  // `Mounts[]` denotes an array of objects.
  for (const [field, inner] of Object.entries(nested)) fields.set(field.replace('[]', ''), buildStruct(inner))
  let folded: ReadonlyMap<string, string> | null = null
  return {
    fields,
    any: any === undefined ? null : buildStruct(any),
    folded() {
      folded ??= new Map([...fields.keys()].map(field => [field.toLowerCase(), field]))
      return folded
    },
  }
}

/** Returns a copy with normalized field names. If a field occurs in several spellings, the documented spelling wins. */
const normalize = (value: unknown, struct: Struct): unknown => {
  if (typeof value !== 'object' || value === null) return value
  // Docker's API never nests objects in an array of arrays.
  if (Array.isArray(value)) return value.map(item => (Array.isArray(item) ? item : normalize(item, struct)))
  const entries = Object.entries(value).flatMap(([name, inner]): readonly (readonly [string, unknown])[] => {
    const known = struct.fields.has(name) ? name : (struct.folded().get(name.toLowerCase()) ?? name)
    if (known !== name && Object.hasOwn(value, known)) return []
    const nested = struct.fields.get(known) ?? struct.any
    return [[known, nested === null ? inner : normalize(inner, nested)]]
  })
  return Object.fromEntries(entries)
}
