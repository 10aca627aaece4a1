/**
 * Kubernetes' protobuf bodies as JSON documents. kubectl sends them for `create namespace`, `create service`, `autoscale` and evictions. The
 * schema says what a value is, and `fields.ts` which field it belongs to.
 */

import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { brotliDecompress } from 'node:zlib'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import {
  BODY_VALUES_MAX,
  findJsonExcess,
  measureJson,
  TOO_MANY_VALUES,
} from '../../../../api/requests/body-limits.ts'
import {
  bytesAt,
  type CountValue,
  createValueCounter,
  numberAt,
  type Part,
  partsOf,
} from '../../../../encoding/protobuf.ts'
import { loadedOnce } from '../../core/loaded-once.ts'
import { type Schema, schemaOf } from '../../schema/schema.ts'

/**
 * By the definition of the message, such as `io.k8s.api.core.v1.Volume`, and the number of the field: its name in JSON. `name?`: a zero
 * means something. `=DEFINITION`: the fields of this message belong to the one around it.
 */
type FieldNames = ReadonlyMap<string, Readonly<Record<string, string>>>

/** `CREDITS.txt` says where they are from. */
const FILE = new URL('fields.jsonl.br', import.meta.url)

const loadFieldNames = loadedOnce(async (): Promise<FieldNames> => {
  const bytes = await promisify(brotliDecompress)(await readFile(FILE))
  const lines = bytes.toString().split('\n')
  return new Map(lines.map(line => JSON.parse(line) as [string, Record<string, string>]))
})

/** `k8s` and a zero byte. */
const MAGIC = Buffer.from([0x6b, 0x38, 0x73, 0])

/** Only the schemas of custom resources are recursive. Real documents have up to about 30 levels. */
const DEPTH_MAX = 100

/** Throws an Error that says what is wrong. */
export const parseProtobuf = async (bytes: Buffer): Promise<JsonMap> => {
  if (!bytes.subarray(0, MAGIC.length).equals(MAGIC))
    throw new Error('provided data does not appear to be a protobuf message, expected prefix [107 56 115 0]')
  const countValue = createValueCounter(BODY_VALUES_MAX, () => new Error(TOO_MANY_VALUES))
  const unknown = partsOf(bytes.subarray(MAGIC.length), countValue)
  const type = partsOf(bytesAt(unknown, 1), countValue)
  const [apiVersion, kind] = [bytesAt(type, 1).toString(), bytesAt(type, 2).toString()]
  const [version = '', group = ''] = apiVersion.split('/', 3).reverse()
  const schema =
    (await schemaOf({ group, version, kind })) ?? (await schemaOf({ group: '', version: 'v1', kind }))
  if (schema === null) throw new Error(`no kind "${kind}" is registered for version "${apiVersion}"`)
  const document = new Message(await loadFieldNames(), countValue).read(bytesAt(unknown, 2), schema)
  return { ...document, apiVersion, kind }
}

class Message {
  readonly #names: FieldNames
  readonly #countValue: CountValue
  #depth = 0

  constructor(names: FieldNames, countValue: CountValue) {
    this.#names = names
    this.#countValue = countValue
  }

  /** `definition`: of a message whose fields belong to `schema`. */
  read(bytes: Buffer, schema: Schema, definition = schema.name ?? ''): JsonMap {
    if (++this.#depth > DEPTH_MAX) throw new Error(`the body nests more than ${DEPTH_MAX} levels deep`)
    const names = this.#names.get(definition) ?? {}
    const document: Record<string, Json> = {}
    for (const [field, parts] of Map.groupBy(partsOf(bytes, this.#countValue), ({ field }) => field)) {
      const mark = names[field]
      // Of a newer version.
      if (mark === undefined) continue
      if (mark.startsWith('=')) {
        for (const { value } of parts)
          Object.assign(document, this.read(bytesOf(value), schema, mark.slice(1)))
        continue
      }
      const name = mark.replace('?', '')
      const part = schema.properties.get(name)
      if (part === undefined) continue
      const value = this.#field(parts, part)
      if (mark.endsWith('?') || !isZero(value)) document[name] = value
    }
    this.#depth--
    return document
  }

  #field(parts: readonly Part[], schema: Schema): Json {
    if (schema.type === 'list') return parts.map(({ value }) => this.#value(value, schema.items!))
    if (schema.type !== 'map') return this.#value(parts.at(-1)!.value, schema)
    const entries = parts.map(({ value }) => {
      const entry = partsOf(bytesOf(value), this.#countValue)
      return [bytesAt(entry, 1).toString(), this.#value(bytesAt(entry, 2), schema.items!)] as const
    })
    return Object.fromEntries(entries)
  }

  #value(value: number | Buffer, schema: Schema): Json {
    const { type, format } = schema
    if (type === 'boolean') return value !== 0
    if (typeof value === 'number') return value
    if (type === 'string' && format !== 'date-time')
      return value.toString(format === 'byte' ? 'base64' : 'utf8')
    if (type === 'object') return this.read(value, schema)
    const parts = partsOf(value, this.#countValue)
    if (type === 'string') return formatTime(parts)
    if (type === 'quantity') return bytesAt(parts, 1).toString()
    if (type === 'integer-or-string')
      return numberAt(parts, 1) === 0 ? numberAt(parts, 2) : bytesAt(parts, 3).toString()
    // A list inside of a map or list is a message of its own.
    if (type === 'list')
      return parts.filter(({ field }) => field === 1).map(part => this.#value(part.value, schema.items!))
    const raw = bytesAt(parts, 1)
    return raw.length === 0 ? null : this.#embeddedJson(raw.toString())
  }

  /** Its values count for the limit of the whole body. */
  #embeddedJson(text: string): Json {
    const excess = findJsonExcess(text, DEPTH_MAX - this.#depth)
    if (excess !== null) throw new Error(excess)
    for (let left = measureJson(text).values; left > 0; left--) this.#countValue()
    return JSON.parse(text) as Json
  }
}

const bytesOf = (value: number | Buffer): Buffer => (typeof value === 'number' ? Buffer.alloc(0) : value)

const isZero = (value: Json): boolean =>
  value === '' ||
  value === 0 ||
  value === false ||
  value === null ||
  (typeof value === 'object' && Object.keys(value).length === 0)

/** Times are messages of seconds and nanoseconds. */
const formatTime = (parts: readonly Part[]): string | null => {
  const [seconds, nanoseconds] = [numberAt(parts, 1), numberAt(parts, 2)]
  if (seconds === 0 && nanoseconds === 0) return null
  const text = new Date(seconds * 1_000).toISOString()
  const fraction = nanoseconds === 0 ? '' : `.${String(Math.floor(nanoseconds / 1_000)).padStart(6, '0')}`
  return text.replace('.000Z', `${fraction}Z`)
}
