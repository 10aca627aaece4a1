/**
 * Builds the JSON Schema of workload files. It walks the parser's zod schema and, beside it, that schema's TypeScript type,
 * which has the comments of the fields. zod's own conversion cannot describe shorthands and parse functions.
 *
 * The schema accepts every file that the parser accepts. The parser also checks rules between fields, which it omits.
 */
import type { Type, TypeReference } from 'typescript/unstable/sync'
import { z } from 'zod'
import { FILE_NAMES } from '../../node/dialects/native/manifest/as-file.ts'
import { OTHER_FORMS } from '../../node/dialects/native/manifest/other-fields.ts'
import { bool, ruleOf } from '../../node/dialects/native/manifest/readers.ts'
import { fieldKind, patternOf, workloadFields } from '../../node/dialects/native/manifest/workload-fields.ts'
import { describeScalar } from './scalar-forms.ts'
import type { SourceTypes } from './source-types.ts'
import type { Schema } from './type-schemas.ts'

export const DEFINITIONS = '#/definitions/'
export const WORKLOAD_FILE = 'WorkloadFile'

export type WorkloadSchema = Schema & { readonly definitions: Readonly<Record<string, Schema>> }

/** One way to write a value. A list knows the forms of its items, and a map those of its fields. */
type Form = {
  readonly schema: Schema
  readonly items?: readonly Form[]
  readonly fields?: ReadonlyMap<string, readonly Form[]>
}

/** 0 stands for any list index or map key. */
type Path = readonly (string | 0)[]

const STORED = 'Part of the stored form, as `tutti workloads -o yaml` prints it.'
/** Required fields, and the field of the stored form that replaces each. */
const STORED_SUBSTITUTES: Readonly<Record<string, string>> = { match: 'attribute' }
/** A value that a preprocessor cannot parse, but only move. */
const MARKER = '\u0001'

const join = (forms: readonly Form[]): Schema =>
  forms.length === 1 ? forms[0]!.schema : { anyOf: forms.map(({ schema }) => schema) }

const isScalar = ({ schema, items, fields }: Form): boolean => !items && !fields && schema.type !== 'null'

export const buildWorkloadSchema = (types: SourceTypes): WorkloadSchema => {
  const definitions: Record<string, Schema> = {}
  const objects = new Map<z.core.$ZodType, Form>()

  const listForms = (schema: z.core.$ZodType, type: Type, path: Path): readonly Form[] => {
    const { def } = (schema as z.core.$ZodTypes)._zod
    const below = (name: string, inner: z.core.$ZodType, at = path): readonly Form[] =>
      listForms(inner, types.findProperty(type, 'def', name), at)
    if (schema === bool)
      return [
        {
          schema: {
            type: ['boolean', 'string'],
            pattern: '^(?:true|false)$',
            patternErrorMessage: 'The value must be true or false.',
          },
        },
      ]
    switch (def.type) {
      case 'optional':
        return below('innerType', def.innerType)
      case 'nullable':
        return [...below('innerType', def.innerType), { schema: { type: 'null' } }]
      case 'union': {
        const options = types.checker.getTypeArguments(
          types.findProperty(type, 'def', 'options') as TypeReference,
        )
        return def.options.flatMap((option, at) => listForms(option, options[at]!, path))
      }
      case 'array': {
        const items = below('element', def.element, [...path, 0])
        return [{ schema: { type: 'array', items: join(items), ...findLengths(def) }, items }]
      }
      case 'record': {
        const values = join(below('valueType', def.valueType, [...path, 0]))
        const pattern = (ruleOf(schema) ?? ruleOf(def.keyType))?.pattern?.source
        const propertyNames = pattern && { pattern }
        return [
          { schema: { type: 'object', propertyNames, additionalProperties: values }, fields: new Map() },
        ]
      }
      case 'object':
        return [objects.get(schema) ?? defineObject(schema as z.core.$ZodObject, type, path)]
      case 'pipe': {
        if (ruleOf(schema) !== undefined) return [describeParsed(schema, path)]
        if (def.in._zod.def.type !== 'transform') return below('in', def.in)
        const full = below('out', def.out)
        return [...listShorthands(schema, def.in as z.core.$ZodTransform, full, path), ...full]
      }
      default:
        return [describePlain(schema, path)]
    }
  }

  const defineObject = (schema: z.core.$ZodObject, type: Type, path: Path): Form => {
    const { shape } = schema._zod.def
    const declared = new Map(
      types.listProperties(types.findProperty(type, 'shape')).map(each => [each.name, each]),
    )
    const fields = new Map<string, readonly Form[]>()
    const properties: Record<string, Schema> = {}
    for (const [key, field] of Object.entries(shape)) {
      const { type, comment } = declared.get(key)!
      if (comment === undefined) throw new Error(`the field ${patternOf([...path, key])} needs a comment`)
      fields.set(key, listForms(field, type, [...path, key]))
      properties[key] = { description: comment, ...join(fields.get(key)!) }
    }
    const words = path.filter(part => part !== 0).map(part => part.charAt(0).toUpperCase() + part.slice(1))
    const name = WORKLOAD_FILE + words.join('')
    const stored = OTHER_FORMS[patternOf(path)] ?? []
    definitions[name] = {
      type: 'object',
      ...describeRequired(
        Object.keys(shape).filter(key => shape[key]!._zod.optin === undefined),
        stored,
      ),
      properties,
      patternProperties: describeHidden(Object.keys(shape), stored),
      additionalProperties: false,
    }
    const form = { schema: { $ref: DEFINITIONS + name }, fields }
    objects.set(schema, form)
    return form
  }

  const type = types.findExport('node/dialects/native/manifest/workload-fields.ts', 'workloadFields')
  const workload = join(listForms(workloadFields, type, []))
  const exported = { type: 'object', required: ['spec'], properties: { spec: workload } }
  return {
    // Draft 7 is the version that all editors support.
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'Tutti workload',
    description: 'One document of a workload file, for `tutti apply -f`.',
    $comment: '`npm run docs` generates this file from the code.',
    type: ['object', 'null'],
    // The output of `tutti workloads -o yaml`, or one of its items, wraps each workload.
    if: { not: { anyOf: [{ required: ['items'] }, { required: ['spec'] }] } },
    // biome-ignore lint/suspicious/noThenProperty: it is a keyword of JSON Schema
    then: workload,
    else: {
      anyOf: [
        { type: 'null' },
        exported,
        { type: 'object', required: ['items'], properties: { items: { type: 'array', items: exported } } },
      ],
    },
    definitions,
  }
}

const findLengths = ({ checks = [] }: z.core.$ZodArrayDef): Schema => {
  const defs = checks.map(check => check._zod.def as z.core.$ZodChecks['_zod']['def'])
  return {
    minItems: defs.find(def => def.check === 'min_length')?.minimum,
    maxItems: defs.find(def => def.check === 'max_length')?.maximum,
  }
}

const describeRequired = (required: readonly string[], stored: readonly string[]): Schema => {
  // The stored fields of a health check are accepted only together with its `type`.
  if (stored.includes('type'))
    return { anyOf: [{ required: ['type'] }, { propertyNames: { not: { enum: stored } } }] }
  if (required.length === 0) return {}
  if (!required.some(key => key in STORED_SUBSTITUTES)) return { required }
  return { anyOf: [{ required }, { required: required.map(key => STORED_SUBSTITUTES[key] ?? key) }] }
}

/** Extension fields, and the aliases and other fields of the stored form. Editors do not suggest fields in patterns. */
const describeHidden = (keys: readonly string[], stored: readonly string[]): Schema => {
  const aliases = Object.keys(FILE_NAMES).filter(alias => keys.includes(FILE_NAMES[alias]!))
  const names = [...aliases, ...stored]
  return { '^x-': {}, ...(names.length > 0 && { [`^(?:${names.join('|')})$`]: { description: STORED } }) }
}

const describeParsed = (schema: z.core.$ZodType, path: Path): Form => {
  const scalar = describeScalar(schema, fieldKind(path))
  if (scalar !== undefined) return { schema: scalar }
  // `asFile` converts this list to other fields before the zod schema sees it.
  if (patternOf(path) === 'sites.*.rules') return { schema: { type: 'array', items: { type: 'object' } } }
  throw new Error(`${patternOf(path)} accepts none of the samples in scalar-forms.ts`)
}

const describePlain = (schema: z.core.$ZodType, path: Path): Form => {
  const { $schema: _, ...plain } = z.toJSONSchema(schema)
  const isLiteralText = schema._zod.def.type === 'string' && fieldKind(path) !== 'value'
  return { schema: isLiteralText ? { ...plain, type: describeScalar(schema, fieldKind(path))!.type } : plain }
}

/**
 * Finds what a preprocessor accepts besides the full form. If it only wraps a value in a list or map, the shorthand has
 * the forms of that item or field. Otherwise it parses the value, and samples show which types it accepts.
 */
const listShorthands = (
  whole: z.core.$ZodType,
  preprocessor: z.core.$ZodTransform,
  full: readonly Form[],
  path: Path,
): readonly Form[] => {
  const findMoved = (sample: unknown): readonly Form[] | undefined => {
    const { data } = z.safeParse(preprocessor, sample)
    if (typeof data !== 'object' || data === null || data === sample) return undefined
    const key = Object.entries(data).find(([, value]) => value === sample)?.[0]
    if (key === undefined) return undefined
    return full.flatMap(({ items, fields }) => (Array.isArray(data) ? items : fields?.get(key)) ?? [])
  }
  const scalars = findMoved(MARKER)?.filter(isScalar)
  if (scalars === undefined) return [describeParsed(whole, path)]
  return [...scalars, ...(findMoved([MARKER])?.filter(({ items }) => items) ?? [])]
}
