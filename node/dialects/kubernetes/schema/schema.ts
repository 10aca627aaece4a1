/** The schema of a kind: its fields and their types, and the merge strategies of its lists and maps. */
import { memoized } from '../../../../scheduler/index.ts'
import type { Json } from '../../../api/manifests/json.ts'
import type { KindNames } from '../core/kind.ts'
import { type Definitions, loadDefinitions } from './definitions.ts'

export type SchemaType =
  /** A struct, whose fields are in `properties`. */
  | 'object'
  /** A map with arbitrary keys. `items` is the schema of its values. */
  | 'map'
  | 'list'
  | 'string'
  | 'integer'
  | 'number'
  | 'boolean'
  /** For example `80`, `http` or `25%`. */
  | 'integer-or-string'
  /** For example `500m`, `1Gi` or a number. */
  | 'quantity'
  | 'any'

/** The schema of one value in a document. Child schemas are built lazily, because some schemas are recursive. */
export type Schema = {
  /** The name of the definition, such as `io.k8s.api.core.v1.PodSpec`. Null for an inline schema. */
  readonly name: string | null
  readonly type: SchemaType
  readonly format: 'int32' | 'int64' | 'double' | 'byte' | 'date-time' | null
  /**
   * Undefined if there is no default. A zero value (`{}`, `''`, `0`, `false`) only means that kube-apiserver always
   * serializes the field.
   */
  readonly default: Json | undefined
  /** The fields of an object. Empty for other types. */
  readonly properties: ReadonlyMap<string, Schema>
  readonly required: readonly string[]
  /** The schema of the items of a list, or of the values of a map. Null for other types. */
  readonly items: Schema | null
  /** The merge key for strategic merge patches. Null if the list has none. */
  readonly mergeKey: string | null
  readonly mergeStrategies: readonly ('merge' | 'replace' | 'retainKeys')[]
  /**
   * The list or map type for server-side apply. It defines how items are identified, and whether the whole value has a
   * single owner.
   */
  readonly ownership: 'atomic' | 'set' | 'map' | 'granular'
  /** The key fields of a list whose `ownership` is `map`. */
  readonly mapKeys: readonly string[]
}

/** Returns null if Kubernetes publishes no schema for the kind. */
export const schemaOf = async (
  names: Pick<KindNames, 'group' | 'version' | 'kind'>,
): Promise<Schema | null> => {
  const definitions = await loadDefinitions()
  const name = definitions.nameOf(names)
  return name === null ? null : schemaNamed(definitions, name)
}

/** A schema in the format of OpenAPI 3. */
type Published = {
  readonly type?: 'object' | 'array' | 'string' | 'integer' | 'number' | 'boolean'
  readonly format?: string
  readonly default?: Json
  readonly properties?: Readonly<Record<string, Published>>
  readonly required?: readonly string[]
  readonly items?: Published
  readonly additionalProperties?: Published
  readonly $ref?: string
  /** Wraps a reference, because OpenAPI 3 allows no other fields next to `$ref`. */
  readonly allOf?: readonly Published[]
  readonly 'x-kubernetes-patch-merge-key'?: string
  readonly 'x-kubernetes-patch-strategy'?: string
  readonly 'x-kubernetes-list-type'?: 'atomic' | 'set' | 'map'
  readonly 'x-kubernetes-list-map-keys'?: readonly string[]
  readonly 'x-kubernetes-map-type'?: 'atomic' | 'granular'
}

const QUANTITY = 'io.k8s.apimachinery.pkg.api.resource.Quantity'
const REFERENCE = '#/components/schemas/'

/** A cache, so that each definition is parsed once. */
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

const typeOf = ({ type, format, properties, additionalProperties }: Published): SchemaType => {
  if (format === 'int-or-string') return 'integer-or-string'
  if (format === 'quantity') return 'quantity'
  if (type === 'array') return 'list'
  if (type !== 'object') return type ?? 'any'
  if (properties !== undefined) return 'object'
  return additionalProperties === undefined ? 'any' : 'map'
}

class PublishedSchema implements Schema {
  readonly name: string | null
  readonly type: SchemaType
  readonly format: Schema['format']
  readonly #definitions: Definitions
  readonly #published: Published
  #properties: ReadonlyMap<string, Schema> | null = null
  #items: Schema | null = null

  constructor(definitions: Definitions, name: string | null, published: Published) {
    this.name = name
    this.#definitions = definitions
    this.#published = published
    this.type = typeOf(published)
    this.format = FORMATS.find(format => format === published.format) ?? null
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

  /** Resolves a child schema. Fields next to a reference override those of the referenced definition. */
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
