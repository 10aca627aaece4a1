/** Docker's servers take the names of fields in any case, as Go reads JSON. Here they get the one that the documentation has. Pure. */

/** The fields of an object, in words, or with what is below them. `''` has those with nothing below, and `*` stands for any name. */
export type Names = string | { readonly [field: string]: Names }

type Struct = {
  /** With the struct below it, if there is one. */
  readonly fields: ReadonlyMap<string, Struct | null>
  /** Of a map whose names are the client's, such as networks. */
  readonly any: Struct | null
  /** From small letters to the documented name. Only needed for a name that is not known as it is. */
  folded(): ReadonlyMap<string, string>
}

export type Respell = (document: unknown) => unknown

/** Made at its first use: most nodes need few of them. */
export const respell = (names: Names): Respell => {
  let struct: Struct | null = null
  return document => {
    struct ??= structOf(names)
    return spelled(document, struct)
  }
}

const structOf = (names: Names): Struct => {
  const { '*': any, '': plain = '', ...below } = typeof names === 'string' ? { '': names } : names
  const fields = new Map<string, Struct | null>()
  for (const field of String(plain).split(' ')) if (field !== '') fields.set(field, null)
  // `Mounts[]` is a list of such objects.
  for (const [field, inner] of Object.entries(below)) fields.set(field.replace('[]', ''), structOf(inner))
  let folded: ReadonlyMap<string, string> | null = null
  return {
    fields,
    any: any === undefined ? null : structOf(any),
    folded() {
      folded ??= new Map([...fields.keys()].map(field => [field.toLowerCase(), field]))
      return folded
    },
  }
}

/** The same object, unless a name changes. A field in its documented spelling wins over others. */
const spelled = (value: unknown, struct: Struct): unknown => {
  if (typeof value !== 'object' || value === null) return value
  // No list of Docker's has lists of objects.
  if (Array.isArray(value)) return value.map(item => (Array.isArray(item) ? item : spelled(item, struct)))
  const entries = Object.entries(value).flatMap(([name, inner]): readonly (readonly [string, unknown])[] => {
    const known = struct.fields.has(name) ? name : (struct.folded().get(name.toLowerCase()) ?? name)
    if (known !== name && Object.hasOwn(value, known)) return []
    const below = struct.fields.get(known) ?? struct.any
    return [[known, below === null ? inner : spelled(inner, below)]]
  })
  return Object.fromEntries(entries)
}
