/** The schema of a kind's documents: which fields there are, and how lists and maps in them are merged. */
import { memoized } from '../../../../scheduler/index.ts'
import type { Json } from '../../../api/manifests/json.ts'
import type { KindNames } from '../core/kind.ts'
import { type Definitions, loadDefinitions } from './definitions.ts'

export type SchemaType =
  /** With the fields in `properties`. */
  | 'object'
  /** Any names; `items` is the schema of its values. */
  | 'map'
  | 'list'
  | 'string'
  | 'integer'
  | 'number'
  | 'boolean'
  /** `80`, `http`, `25%` */
  | 'integer-or-string'
  /** `500m`, `1Gi`, or a number */
  | 'quantity'
  | 'any'

/** What may stand at one place of a document. Parts are made when they are first asked for, because some schemas hold themselves. */
export type Schema = {
  /** `io.k8s.api.core.v1.PodSpec`; null: it has no definition of its own. */
  readonly name: string | null
  readonly type: SchemaType
  readonly format: 'int32' | 'int64' | 'double' | 'byte' | 'date-time' | null
  /** Undefined: none. Empty values (`{}`, `''`, `0`, `false`) only say that the original server never leaves the field out. */
  readonly default: Json | undefined
  /** Of an object. Other types have none. */
  readonly properties: ReadonlyMap<string, Schema>
  readonly required: readonly string[]
  /** Of a list or map. Other types have none. */
  readonly items: Schema | null
  /** For strategic merge patches. Null: the list is replaced. */
  readonly mergeKey: string | null
  readonly mergeStrategies: readonly ('merge' | 'replace' | 'retainKeys')[]
  /** For server-side apply: which items of a list are the same, and whether a list or map has one owner. */
  readonly ownership: 'atomic' | 'set' | 'map' | 'granular'
  /** Of a list with the ownership `map`. */
  readonly mapKeys: readonly string[]
}

/** Null: Kubernetes publishes none for this kind. */
export const schemaOf = async (
  names: Pick<KindNames, 'group' | 'version' | 'kind'>,
): Promise<Schema | null> => {
  const definitions = await loadDefinitions()
  const name = definitions.nameOf(names)
  return name === null ? null : schemaNamed(definitions, name)
}

/** A schema as OpenAPI 3 writes it. */
type Published = {
  readonly type?: 'object' | 'array' | 'string' | 'integer' | 'number' | 'boolean'
  readonly format?: string
  readonly default?: Json
  readonly properties?: Readonly<Record<string, Published>>
  readonly required?: readonly string[]
  readonly items?: Published
  readonly additionalProperties?: Published
  readonly $ref?: string
  /** A reference, because nothing may stand beside `$ref`. */
  readonly allOf?: readonly Published[]
  readonly 'x-kubernetes-patch-merge-key'?: string
  readonly 'x-kubernetes-patch-strategy'?: string
  readonly 'x-kubernetes-list-type'?: 'atomic' | 'set' | 'map'
  readonly 'x-kubernetes-list-map-keys'?: readonly string[]
  readonly 'x-kubernetes-map-type'?: 'atomic' | 'granular'
}

const QUANTITY = 'io.k8s.apimachinery.pkg.api.resource.Quantity'
const REFERENCE = '#/components/schemas/'

/** Each definition is parsed once. */
const schemasIn = memoized((_: Definitions) => new Map<string, Schema>())

const schemaNamed = (definitions: Definitions, name: string): Schema => {
  const schemas = schemasIn(definitions)
  const schema = schemas.get(name) ?? new PublishedSchema(definitions, name, parsed(definitions, name))
  schemas.set(name, schema)
  return schema
}

const parsed = (definitions: Definitions, name: string): Published => {
  const published = JSON.parse(definitions.texts.get(name)!) as Published
  return name === QUANTITY ? { ...published, format: 'quantity' } : published
}

class PublishedSchema implements Schema {
  readonly name: string | null
  readonly #definitions: Definitions
  readonly #published: Published
  #properties: ReadonlyMap<string, Schema> | null = null
  #items: Schema | null = null

  constructor(definitions: Definitions, name: string | null, published: Published) {
    this.name = name
    this.#definitions = definitions
    this.#published = published
  }

  get type(): SchemaType {
    const { type, format, properties, additionalProperties } = this.#published
    if (format === 'int-or-string') return 'integer-or-string'
    if (format === 'quantity') return 'quantity'
    if (type === 'array') return 'list'
    if (type !== 'object') return type ?? 'any'
    if (properties !== undefined) return 'object'
    return additionalProperties === undefined ? 'any' : 'map'
  }

  get format(): Schema['format'] {
    return FORMATS.find(format => format === this.#published.format) ?? null
  }

  get default(): Json | undefined {
    return this.#published.default
  }

  get properties(): ReadonlyMap<string, Schema> {
    this.#properties ??= new Map(
      Object.entries(this.#published.properties ?? {}).map(([name, part]) => [name, this.#schemaOf(part)]),
    )
    return this.#properties
  }

  get required(): readonly string[] {
    return this.#published.required ?? []
  }

  get items(): Schema | null {
    const part = this.#published.items ?? this.#published.additionalProperties
    this.#items ??= part === undefined ? null : this.#schemaOf(part)
    return this.#items
  }

  get mergeKey(): string | null {
    return this.#published['x-kubernetes-patch-merge-key'] ?? null
  }

  get mergeStrategies(): Schema['mergeStrategies'] {
    const text = this.#published['x-kubernetes-patch-strategy'] ?? ''
    return STRATEGIES.filter(strategy => text.split(',').includes(strategy))
  }

  get ownership(): Schema['ownership'] {
    const ofList = this.#published['x-kubernetes-list-type']
    const ofMap = this.#published['x-kubernetes-map-type']
    return ofList ?? ofMap ?? (this.type === 'list' || this.type === 'any' ? 'atomic' : 'granular')
  }

  get mapKeys(): readonly string[] {
    return this.#published['x-kubernetes-list-map-keys'] ?? []
  }

  /** What stands beside a reference is added to the definition. */
  #schemaOf(part: Published): Schema {
    const { allOf = [], $ref, ...own } = part
    const reference = $ref ?? allOf[0]?.$ref
    if (reference === undefined) return new PublishedSchema(this.#definitions, null, part)
    const name = reference.slice(REFERENCE.length)
    if (Object.keys(own).length === 0) return schemaNamed(this.#definitions, name)
    return new PublishedSchema(this.#definitions, name, { ...parsed(this.#definitions, name), ...own })
  }
}

const FORMATS = ['int32', 'int64', 'double', 'byte', 'date-time'] as const
const STRATEGIES = ['merge', 'replace', 'retainKeys'] as const
