/**
 * Typed access to the fields of a parsed Compose file. All scalars arrive as strings, exactly as written. Absent fields
 * are read as null.
 */
import { nearest } from '../../../node/api/manifests/nearest.ts'
import { formatValue, parseMemory } from '../../../node/api/manifests/quantities.ts'
import { splitWords } from '../../../node/api/manifests/shell-words.ts'

export type Path = readonly (string | number)[]
export type Tree = Readonly<Record<string, unknown>>
export type Pairs = Readonly<Record<string, string | null>>

export type Notes = {
  /** Reports a validation error. `message` continues a sentence that starts with the field's path. */
  refuse(path: Path, message: string): void
  /** Reports a field that has no effect, or that behaves differently than in Docker. */
  warn(path: Path, message: string): void
}

export const isTree = (value: unknown): value is Tree =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Returns the object without its null and undefined fields. */
export const compact = (fields: Tree): Tree =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null && value !== undefined))

/** Returns null if the object has no fields. */
export const some = (fields: Tree): Tree | null => (Object.keys(fields).length === 0 ? null : fields)

/**
 * Converts a map, or a list of `A=1` and `A`, into a map. A name without a value maps to null. Returns null for any
 * other input.
 */
export const pairsOf = (value: unknown, separator = /=/): Pairs | null => {
  if (isTree(value))
    return Object.values(value).every(item => item === null || typeof item === 'string')
      ? (value as Pairs)
      : null
  if (!Array.isArray(value) || !value.every(item => typeof item === 'string')) return null
  return Object.fromEntries(
    value.map((item: string) => {
      const at = item.search(separator)
      return at < 0 ? [item, null] : [item.slice(0, at), item.slice(at + 1)]
    }),
  )
}

/**
 * Reads the fields of one YAML map, and reports invalid and unknown fields to `notes`. Invalid fields are read as null
 * or empty.
 */
export class TreeReader {
  readonly path: Path
  readonly notes: Notes
  readonly #tree: Tree
  readonly #read = new Set<string>()

  constructor(tree: Tree, path: Path, notes: Notes) {
    this.#tree = tree
    this.path = path
    this.notes = notes
  }

  /** Returns the raw value, or null if the field is absent. Marks the field as known. */
  value(name: string): unknown {
    this.#read.add(name)
    return Object.hasOwn(this.#tree, name) ? (this.#tree[name] ?? null) : null
  }

  refuse(name: string, message: string): null {
    this.notes.refuse([...this.path, name], message)
    return null
  }

  warn(name: string, message: string): void {
    this.notes.warn([...this.path, name], message)
  }

  text(name: string): string | null {
    const value = this.value(name)
    if (value === null || typeof value === 'string') return value
    return this.refuse(name, `must be a string, got ${formatValue(value)}`)
  }

  flag(name: string): boolean | null {
    const text = this.text(name)?.toLowerCase() ?? null
    if (text === null) return null
    if (['true', 'yes', 'on', '1'].includes(text)) return true
    return ['false', 'no', 'off', '0'].includes(text)
      ? false
      : this.refuse(name, `must be true or false, got ${formatValue(text)}`)
  }

  number(name: string): number | null {
    const text = this.text(name)
    if (text === null) return null
    const value = Number(text)
    return Number.isFinite(value) && text.trim() !== ''
      ? value
      : this.refuse(name, `must be a number, got ${formatValue(text)}`)
  }

  integer(name: string, min: number, max: number): number | null {
    const value = this.number(name)
    if (value === null || (Number.isInteger(value) && value >= min && value <= max)) return value
    const range = max === Number.MAX_SAFE_INTEGER ? `from ${min}` : `from ${min} to ${max}`
    return this.refuse(name, `must be an integer ${range}, got ${value}`)
  }

  /** Reads a duration in microseconds, which is also the default unit. */
  microseconds(name: string): number | null {
    const text = this.text(name)
    if (text === null) return null
    const [, amount, unit = 'us'] = /^(-?\d+(?:\.\d+)?)(us|µs|ms|s)?$/.exec(text) ?? []
    if (amount === undefined)
      return this.refuse(name, `must be a number of microseconds, or such as 50ms, got ${formatValue(text)}`)
    return Math.round(Number(amount) * (unit === 's' ? 1_000_000 : unit === 'ms' ? 1000 : 1))
  }

  bytes(name: string): number | null {
    const text = this.text(name)
    if (text === null) return null
    // -1 means unlimited in Docker.
    if (text === '-1') return -1
    const parsed = parseMemory(text)
    return parsed.ok ? parsed.value : this.refuse(name, parsed.message)
  }

  /** Reads a list of strings. A single string counts as a list of one. */
  texts(name: string): readonly string[] {
    const value = this.value(name)
    if (value === null) return []
    const list = typeof value === 'string' ? [value] : value
    if (Array.isArray(list) && list.every(item => typeof item === 'string')) return list
    this.refuse(name, `must be a list of strings, got ${formatValue(value)}`)
    return []
  }

  /** Reads a list whose items are strings or maps. */
  items(name: string): readonly (string | Tree)[] {
    const value = this.value(name)
    if (value === null) return []
    if (Array.isArray(value) && value.every(item => typeof item === 'string' || isTree(item))) return value
    this.refuse(name, `must be a list, got ${formatValue(value)}`)
    return []
  }

  pairs(name: string, separator?: RegExp): Pairs {
    const value = this.value(name)
    const pairs = value === null ? {} : pairsOf(value, separator)
    if (pairs === null) this.refuse(name, 'must be a map of strings, or a list of NAME=VALUE')
    return pairs ?? {}
  }

  /** Reads a command: a list of arguments, or a string that is split by shell rules. Null if the field is absent. */
  words(name: string): readonly string[] | null {
    const value = this.value(name)
    if (typeof value !== 'string') return value === null ? null : this.texts(name)
    const split = splitWords(value)
    return split.ok ? split.words : this.refuse(name, split.message)
  }

  /** Returns a reader for a nested map, or null if the field is absent. */
  map(name: string): TreeReader | null {
    const value = this.value(name)
    if (value === null) return null
    if (isTree(value)) return new TreeReader(value, [...this.path, name], this.notes)
    return this.refuse(name, `must be a map, got ${formatValue(value)}`)
  }

  /** Rejects each field that has not been read as unknown. Extension fields (`x-…`) are allowed. */
  end(): void {
    for (const name of Object.keys(this.#tree)) {
      if (this.#read.has(name) || name.startsWith('x-')) continue
      const guess = nearest(name, [...this.#read])
      this.refuse(name, `is not a known field${guess === null ? '' : ` — did you mean "${guess}"?`}`)
    }
  }
}
