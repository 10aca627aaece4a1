/** Reads the fields of a document. A value of the wrong type throws an error with its place in the document. */
import { type Failure, invalidField } from '../../diagnostics/errors.ts'
import type { Json, JsonMap } from './json.ts'
import { formatValue } from './quantities.ts'

/** One map of a document. Null counts as absent, because clients written in Go send it for fields that are not set. */
export class DocumentReader {
  readonly #fields: JsonMap
  readonly #path: string

  /** `path`: where the map is, for errors; empty for the whole document. */
  constructor(value: Json, path = '') {
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      throw wrongType(path === '' ? 'the document' : path, 'a map', value)
    this.#fields = value as JsonMap
    this.#path = path
  }

  has(name: string): boolean {
    return this.#valueOf(name) !== undefined
  }

  /** Of its fields, those that are null included. */
  names(): readonly string[] {
    return Object.keys(this.#fields)
  }

  /** As it is, for fields that are passed on. Null counts as absent. */
  value(name: string): Json | undefined {
    return this.#valueOf(name)
  }

  /** Without `absent`, the field is required. */
  text(name: string, absent?: string): string {
    return this.#read(name, 'text', value => (typeof value === 'string' ? value : undefined), absent)
  }

  number(name: string, absent?: number): number {
    return this.#read(name, 'a number', value => (typeof value === 'number' ? value : undefined), absent)
  }

  /** Of a field in seconds. Undefined: absent. */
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

  /** Absent: empty. */
  texts(name: string): readonly string[] {
    const isTexts = (value: Json): value is readonly string[] =>
      Array.isArray(value) && value.every(item => typeof item === 'string')
    return this.#read(name, 'a list of texts', value => (isTexts(value) ? value : undefined), [])
  }

  /** Names and texts, such as labels. Absent: empty. */
  textMap(name: string): Readonly<Record<string, string>> {
    const map = this.map(name)
    return Object.fromEntries(Object.keys(map.#fields).map(key => [key, map.text(key)]))
  }

  /** Absent: an empty map. */
  map(name: string): DocumentReader {
    return new DocumentReader(this.#valueOf(name) ?? {}, this.#pathOf(name))
  }

  /** The maps of a list. Absent: none. */
  maps(name: string): readonly DocumentReader[] {
    const items = this.#read(name, 'a list', value => (Array.isArray(value) ? value : undefined), [])
    return items.map((item: Json, at) => new DocumentReader(item, `${this.#pathOf(name)}[${at}]`))
  }

  #read<Value>(
    name: string,
    wanted: string,
    take: (value: Json) => Value | undefined,
    absent: Value | undefined,
  ): Value {
    const value = this.#valueOf(name)
    if (value === undefined) {
      if (absent !== undefined) return absent
      throw invalidField(this.#pathOf(name), `${this.#pathOf(name)} is missing`)
    }
    const taken = take(value)
    if (taken === undefined) throw wrongType(this.#pathOf(name), wanted, value)
    return taken
  }

  #valueOf(name: string): Json | undefined {
    return Object.hasOwn(this.#fields, name) ? (this.#fields[name] ?? undefined) : undefined
  }

  #pathOf(name: string): string {
    return this.#path === '' ? name : `${this.#path}.${name}`
  }
}

export const wrongType = (path: string, wanted: string, value: Json): Failure =>
  invalidField(path, `${path} must be ${wanted}, got ${formatValue(value)}`)
