/**
 * Typed access to the fields of a JSON document. A value of the wrong type throws an error that names the field's path.
 */
import { type Failure, invalidField } from '../../diagnostics/errors.ts'
import type { Json, JsonMap } from './json.ts'
import { formatValue } from './quantities.ts'

/** Reads one map of a document. Null is treated as absent, because Go clients send it for unset fields. */
export class DocumentReader {
  readonly #fields: JsonMap
  readonly #path: string

  /** `path` is the map's location, for error messages. It is empty for the document's root. */
  constructor(value: Json, path = '') {
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      throw wrongType(path === '' ? 'the document' : path, 'a map', value)
    this.#fields = value as JsonMap
    this.#path = path
  }

  has(name: string): boolean {
    return this.value(name) !== undefined
  }

  /** Returns the field names, including those whose value is null. */
  names(): readonly string[] {
    return Object.keys(this.#fields)
  }

  /** Returns the raw value, for fields that are passed through. Null is treated as absent. */
  value(name: string): Json | undefined {
    return Object.hasOwn(this.#fields, name) ? (this.#fields[name] ?? undefined) : undefined
  }

  /** Reads a string. Without a `fallback`, the field is required. */
  text(name: string, fallback?: string): string {
    return this.#read(name, 'a string', value => (typeof value === 'string' ? value : undefined), fallback)
  }

  number(name: string, fallback?: number): number {
    return this.#read(name, 'a number', value => (typeof value === 'number' ? value : undefined), fallback)
  }

  /** Reads a field in seconds and returns milliseconds, or undefined if the field is absent. */
  ms(name: string): number | undefined {
    return this.has(name) ? this.number(name) * 1_000 : undefined
  }

  flag(name: string): boolean {
    return this.#read(name, 'true or false', value => (typeof value === 'boolean' ? value : undefined), false)
  }

  textOrNull(name: string): string | null {
    return this.has(name) ? this.text(name) : null
  }

  numberOrNull(name: string): number | null {
    return this.has(name) ? this.number(name) : null
  }

  /** Reads a list of strings. Defaults to an empty list. */
  texts(name: string): readonly string[] {
    const isStrings = (value: Json): value is readonly string[] =>
      Array.isArray(value) && value.every(item => typeof item === 'string')
    return this.#read(name, 'a list of strings', value => (isStrings(value) ? value : undefined), [])
  }

  /** Reads a map of strings, such as labels. Defaults to an empty map. */
  textMap(name: string): Readonly<Record<string, string>> {
    const map = this.map(name)
    return Object.fromEntries(Object.keys(map.#fields).map(key => [key, map.text(key)]))
  }

  /** Reads a nested map. Defaults to an empty map. */
  map(name: string): DocumentReader {
    return new DocumentReader(this.value(name) ?? {}, this.#pathOf(name))
  }

  /** Reads a list of maps. Defaults to an empty list. */
  maps(name: string): readonly DocumentReader[] {
    const items = this.#read(name, 'a list', value => (Array.isArray(value) ? value : undefined), [])
    return items.map((item: Json, at) => new DocumentReader(item, `${this.#pathOf(name)}[${at}]`))
  }

  #read<Value>(
    name: string,
    expected: string,
    take: (value: Json) => Value | undefined,
    fallback: Value | undefined,
  ): Value {
    const value = this.value(name)
    if (value === undefined) {
      if (fallback !== undefined) return fallback
      throw invalidField(this.#pathOf(name), `${this.#pathOf(name)} is missing`)
    }
    const taken = take(value)
    if (taken === undefined) throw wrongType(this.#pathOf(name), expected, value)
    return taken
  }

  #pathOf(name: string): string {
    return this.#path === '' ? name : `${this.#path}.${name}`
  }
}

export const wrongType = (path: string, expected: string, value: Json): Failure =>
  invalidField(path, `${path} must be ${expected}, got ${formatValue(value)}`)
