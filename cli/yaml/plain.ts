/**
 * Converts a YAML document into plain data. Scalars can keep their source text, and the source offset of each value is
 * recorded.
 */
import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  type Scalar,
  type YAMLMap,
} from 'yaml'
import type { Complain, Limits } from './documents.ts'

export type Path = readonly (string | number)[]

/**
 * Prefix of marker keys. A field with Compose's `!reset` or `!override` tag gets a sibling key with this prefix and a
 * null value, which makes the merge discard the field's value from earlier files.
 */
export const DROPS = '\0'
const DROPPING: ReadonlySet<unknown> = new Set(['!reset', '!override'])

/**
 * How a scalar is converted:
 * - `text`: the source text, even where YAML would convert it (`1.10`, `0755`, `~`).
 * - `word`: like `text`, but `~` is null.
 * - `command`: like `word`, and lines that end with a backslash are joined.
 * - `value`: YAML's own typed value.
 */
export type FieldKind = 'text' | 'word' | 'command' | 'value'

export type PlainDocument = {
  readonly value: unknown
  /**
   * Returns the source offset of the value at `path`, or of its key if `isName`. For a missing value, the offset of its
   * nearest ancestor.
   */
  offsetOf(path: Path, isName: boolean): number
}

type Offsets = { readonly name: number; readonly value: number; readonly isScalar: boolean }

type ReaderOptions = {
  readonly limits: Limits
  readonly complain: Complain
  /** Whether fields may have the Compose tags `!reset` and `!override`. */
  readonly canDrop?: boolean
}

/** Thrown to abort the conversion of a document after the error has been reported. */
class ReadAborted extends Error {}

/** Returns null if the document is invalid. The errors are reported to `options.complain`. */
export const toPlain = (
  document: Document.Parsed,
  kindOf: (path: Path) => FieldKind,
  options: ReaderOptions,
): PlainDocument | null => {
  const reader = new Reader(kindOf, options)
  try {
    const value = reader.read(document.contents, [])
    return reader.isValid
      ? { value, offsetOf: (path, isName) => reader.offsetOf(value, path, isName, document.contents) }
      : null
  } catch (thrown) {
    if (thrown instanceof ReadAborted) return null
    throw thrown
  }
}

class Reader {
  isValid = true
  readonly #kindOf: (path: Path) => FieldKind
  readonly #limits: Limits
  readonly #complain: Complain
  readonly #canDrop: boolean
  readonly #anchors = new Map<string, unknown>()
  /**
   * Caches each alias's target. An alias refers to the last anchor before it in the source, even when it is expanded
   * again inside another alias.
   */
  readonly #targets = new Map<Alias, unknown>()
  readonly #offsets = new WeakMap<object, ReadonlyMap<string | number, Offsets>>()
  #count = 0
  /** The current nesting depth of alias and merge expansions. */
  #aliasDepth = 0

  constructor(kindOf: (path: Path) => FieldKind, { limits, complain, canDrop = false }: ReaderOptions) {
    this.#kindOf = kindOf
    this.#limits = limits
    this.#complain = complain
    this.#canDrop = canDrop
  }

  /** `isDropping`: the node has a `!reset` or `!override` tag, which the enclosing map has already handled. */
  read(node: unknown, path: Path, isDropping = false): unknown {
    const { depth } = this.#limits
    this.#countValue(node)
    if (isAlias(node)) return this.#expand(node, () => this.read(this.#targetOf(node), path))
    const isAnchor = this.#aliasDepth === 0 && isNode(node) && 'anchor' in node && node.anchor !== undefined
    if (isAnchor) this.#anchors.set(node.anchor as string, node)
    if (isNode(node) && !isDropping && /^!./.test(node.tag ?? ''))
      this.#report(
        startOf(node),
        `${node.tag} is not a known tag: a string that starts with ! must be quoted`,
      )
    if (isScalar(node)) return scalarValue(node, this.#kindOf(path))
    if (!isMap(node) && !isSeq(node)) return null
    if (path.length >= depth) throw this.#abort(node, `is nested deeper than ${depth} levels`)
    return isMap(node) ? this.#readMap(node, path) : this.#readList(node.items, path)
  }

  offsetOf(value: unknown, path: Path, isName: boolean, root: unknown): number {
    let offset = startOf(root)
    let inside = value
    for (const [at, part] of path.entries()) {
      const found = typeof inside === 'object' && inside !== null && this.#offsets.get(inside)?.get(part)
      if (!found) return offset
      const isValue = typeof part === 'number' || (at === path.length - 1 && !isName && found.isScalar)
      offset = isValue ? found.value : found.name
      inside = (inside as Record<string | number, unknown>)[part]
    }
    return offset
  }

  #readList(items: readonly unknown[], path: Path): unknown[] {
    const offsets = new Map<number, Offsets>()
    const list = items.map((item, at) => {
      offsets.set(at, offsetsOf(item, item))
      return this.read(item, [...path, at])
    })
    this.#offsets.set(list, offsets)
    return list
  }

  #readMap(map: YAMLMap, path: Path): Record<string, unknown> {
    const values = new Map<string, unknown>()
    const offsets = new Map<string, Offsets>()
    const merged: unknown[] = []
    for (const { key, value } of map.items) {
      const named = isAlias(key) ? this.#targetOf(key) : key
      if (isScalar(named) && named.source === '<<' && named.type === 'PLAIN') {
        merged.push(value)
        continue
      }
      const name = isScalar(named) ? String(scalarValue(named, 'text') ?? '') : null
      if (name === null) this.#report(startOf(key), 'a key must be a string')
      else if (values.has(name))
        this.#report(startOf(key), `Map keys must be unique: "${name}" is there already`)
      else {
        const isDropping = this.#canDrop && isNode(value) && DROPPING.has(value.tag)
        if (isDropping) values.set(`${DROPS}${name}`, null)
        if (!isDropping || value.tag !== '!reset')
          values.set(name, this.read(value, [...path, name], isDropping))
        offsets.set(name, offsetsOf(key, value))
      }
    }
    // Merge keys (`<<`): the map's own keys take precedence over merged keys, and earlier merged maps over later
    // ones.
    for (const part of merged.flatMap(source => this.#mergedMaps(source, path))) {
      for (const [name, value] of Object.entries(part)) {
        if (values.has(name)) continue
        values.set(name, value)
        offsets.set(name, this.#offsets.get(part)!.get(name)!)
      }
    }
    const plain = Object.fromEntries(values)
    this.#offsets.set(plain, offsets)
    return plain
  }

  /** Returns the maps of a merge key: `<<: *a`, `<<: [*a, *b]` or `<<: { … }`. */
  #mergedMaps(source: unknown, path: Path): readonly Record<string, unknown>[] {
    this.#countValue(source)
    return this.#expand(source, () => {
      const found = isAlias(source) ? this.#targetOf(source) : source
      if (isMap(found)) return [this.#readMap(found, path)]
      if (isSeq(found)) return found.items.flatMap(item => this.#mergedMaps(item, path))
      throw this.#abort(source, '<< requires a map or a list of maps')
    })
  }

  #countValue(node: unknown): void {
    const { values } = this.#limits
    if (++this.#count > values)
      throw this.#abort(node, `the workload holds more than ${values} values after expanding aliases`)
  }

  #expand<T>(source: unknown, read: () => T): T {
    if (++this.#aliasDepth > this.#limits.depth) throw this.#abort(source, 'an anchor refers to itself')
    const result = read()
    this.#aliasDepth--
    return result
  }

  #targetOf(alias: Alias): unknown {
    const target = this.#targets.get(alias) ?? this.#anchors.get(alias.source)
    if (target === undefined)
      throw this.#abort(
        alias,
        `no anchor &${alias.source} is defined before this: a string that starts with * must be quoted`,
      )
    this.#targets.set(alias, target)
    return target
  }

  #report(offset: number, message: string): void {
    this.isValid = false
    this.#complain(offset, message)
  }

  #abort(node: unknown, message: string): ReadAborted {
    this.#report(startOf(node), message)
    return new ReadAborted()
  }
}

const startOf = (node: unknown): number => (isNode(node) ? (node.range?.[0] ?? 0) : 0)

const offsetsOf = (name: unknown, value: unknown): Offsets => ({
  name: startOf(name),
  value: startOf(value ?? name),
  isScalar: isScalar(value),
})

const scalarValue = (scalar: Scalar, kind: FieldKind): unknown => {
  const { value, source = '', type, tag } = scalar
  if (kind === 'command' && typeof value === 'string') return joinLines(scalar, value)
  if (type !== 'PLAIN' || tag !== undefined) return value
  // Keep values such as 22:22 as strings. YAML 1.1 would read them as base-60 numbers.
  if (kind === 'value') return typeof value === 'number' && source.includes(':') ? source : value
  return value === null && (kind !== 'text' || source === '') ? null : source
}

/**
 * Joins continuation lines as a shell does. YAML line folding turns backslash-newline into backslash-space, which would
 * make the space part of an argument.
 */
const joinLines = ({ type, srcToken }: Scalar, value: string): string => {
  if (type !== 'PLAIN' && type !== 'BLOCK_FOLDED') return value
  const raw = srcToken !== undefined && 'source' in srcToken ? srcToken.source : ''
  const ends = [...raw.matchAll(/\\([ \n])/g)].map(match => match[1])
  let at = 0
  return value.replace(/\\[ \n]/g, found => (ends[at++] === '\n' ? ' ' : found))
}
