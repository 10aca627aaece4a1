/** Converts TypeScript types to JSON Schemas. A type with a name becomes a component of the OpenAPI document. */
import { type LiteralType, type Type, TypeFlags, type TypeReference } from 'typescript/unstable/sync'
import type { SourceTypes } from './source-types.ts'

export type Schema = { readonly [keyword: string]: unknown }

export type TypeSchemas = {
  /** Throws for a type that JSON cannot express. */
  convert(type: Type): Schema
  /** The schemas of the named types that `convert` has met. */
  readonly components: Map<string, Schema>
}

export const COMPONENTS = '#/components/schemas/'

/** Without a format, client generators choose 32-bit floats, which cannot hold a timestamp or a size in bytes. */
const NUMBER: Schema = { type: 'number', format: 'double' }

const has = (type: Type, flags: TypeFlags): boolean => (type.flags & flags) !== 0

export const createTypeSchemas = ({ checker, listProperties, readComment }: SourceTypes): TypeSchemas => {
  const components = new Map<string, Schema>()
  const typeIds = new Map<string, number>()

  /** `List<PodView>` is called `PodViewList`. Other generic types have no name. */
  const nameOf = (type: Type): string | undefined => {
    const name = type.getAliasSymbol()?.name
    const [item] = type.getAliasTypeArguments()
    if (item === undefined) return name
    return name === 'List' ? `${nameOf(item)}List` : undefined
  }

  const convert = (type: Type): Schema => {
    const name = nameOf(type)
    if (name === undefined) return expand(type)
    if ((typeIds.get(name) ?? type.id) !== type.id) throw new Error(`two types of the API are called ${name}`)
    if (!typeIds.has(name)) {
      // The name is registered first, because a type may contain itself.
      typeIds.set(name, type.id)
      components.set(name, { description: readComment(type.getAliasSymbol()), ...expand(type) })
    }
    return { $ref: COMPONENTS + name }
  }

  const expand = (type: Type): Schema => {
    if (has(type, TypeFlags.Unknown)) return {}
    if (has(type, TypeFlags.String | TypeFlags.TemplateLiteral)) return { type: 'string' }
    if (has(type, TypeFlags.Number)) return NUMBER
    if (has(type, TypeFlags.Null)) return { type: 'null' }
    if (type.isLiteralType()) return convertUnion([type])
    if (type.isUnionType()) return convertUnion(type.getTypes())
    if (type.isIntersectionType()) {
      // A branded string is a string, and the last of several list types is the narrowest.
      const plain = type.getTypes().findLast(part => has(part, TypeFlags.String) || checker.isArrayType(part))
      return plain === undefined ? convertObject(type) : convert(plain)
    }
    if (checker.isArrayLikeType(type)) return convertList(type as TypeReference)
    if (type.isObjectType() && !type.isClassOrInterface()) return convertObject(type)
    throw new Error(`${checker.typeToString(type)} is not a JSON type`)
  }

  const convertList = (type: TypeReference): Schema => {
    const items = checker.getTypeArguments(type)
    if (checker.isArrayType(type)) return { type: 'array', items: convert(items[0]!) }
    return { type: 'array', prefixItems: items.map(convert), minItems: items.length, maxItems: items.length }
  }

  const convertUnion = (members: readonly Type[]): Schema => {
    const literals = members.filter((member): member is LiteralType => member.isLiteralType())
    const enums = [
      ...Map.groupBy(
        literals.map(({ value }) => value),
        value => typeof value,
      ),
    ].map(
      ([type, values]): Schema =>
        type === 'boolean' && values.length === 2 ? { type } : { type, enum: values },
    )
    const others = members.filter(member => !member.isLiteralType() && !has(member, TypeFlags.Undefined))
    const isNullable = others.some(member => has(member, TypeFlags.Null))
    const options = [...enums, ...others.filter(member => !has(member, TypeFlags.Null)).map(convert)]
    const [only = {}] = options
    if (options.length > 1) return { anyOf: isNullable ? [...options, { type: 'null' }] : options }
    if (!isNullable) return only
    const isScalar = typeof only.type === 'string' && !('enum' in only)
    return isScalar ? { ...only, type: [only.type, 'null'] } : { anyOf: [...options, { type: 'null' }] }
  }

  const convertObject = (type: Type): Schema => {
    // A property of the type `never` only excludes a variant of a union.
    const properties = listProperties(type).filter(
      each => !has(each.type, TypeFlags.Never | TypeFlags.Undefined),
    )
    const required = properties.filter(({ isOptional }) => !isOptional).map(({ name }) => name)
    const [index] = checker.getIndexInfosOfType(type)
    const schemas = properties.map(({ name, type, comment }) => [
      name,
      { description: comment, ...convert(type) },
    ])
    return {
      type: 'object',
      required: required.length === 0 ? undefined : required,
      properties: schemas.length === 0 ? undefined : Object.fromEntries(schemas),
      additionalProperties: index && convert(index.valueType),
    }
  }

  return { convert, components }
}
