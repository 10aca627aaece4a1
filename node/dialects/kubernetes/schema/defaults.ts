/** Applies the default values that a schema declares. Pure. */
import { memoized } from '../../../../scheduler/index.ts'
import { isMap, type Json, mapFields, mapItems } from '../../../api/manifests/json.ts'
import type { Schema } from './schema.ts'

/** Returns the same value if no default is missing. */
export const withSchemaDefaults = (value: Json, schema: Schema | null): Json => {
  if (schema === null) return value
  if (Array.isArray(value)) return mapItems(value, item => withSchemaDefaults(item, schema.items))
  if (!isMap(value)) return value
  let filled = mapFields(value, (part, name) =>
    typeof part === 'object' ? withSchemaDefaults(part, schema.properties.get(name) ?? schema.items) : part,
  )
  for (const { name, fallback } of defaultsOf(schema))
    if (!Object.hasOwn(value, name)) filled = { ...filled, [name]: fallback }
  return filled
}

const defaultsOf = memoized(({ properties }: Schema) =>
  [...properties].flatMap(([name, { default: fallback }]) =>
    isUseful(fallback) ? [{ name, fallback }] : [],
  ),
)

/**
 * A zero value as the schema's default only means that kube-apiserver always serializes the field, so it is not
 * applied.
 */
const isUseful = (value: Json | undefined): value is string | number | true =>
  typeof value === 'string' || typeof value === 'number' ? Boolean(value) : value === true
