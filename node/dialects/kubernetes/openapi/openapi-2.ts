/**
 * Builds the OpenAPI 2 document, which covers all groups. Clients older than Kubernetes 1.24 use it, and accept it only
 * as protobuf.
 */
import { isMap, type Json, type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import type { Kind } from '../core/kind.ts'
import type { Yielder } from '../core/yielder.ts'
import type { Definitions } from '../schema/definitions.ts'
import { commonFieldsOf, nameOfAccepted, nameOfReturned, pathItems, withReferences } from './openapi-3.ts'
import type { Operation, Parameter } from './operations.ts'

const BYTES = 2

const varint = (value: number): readonly number[] => {
  const bytes: number[] = []
  let rest = value
  for (; rest > 127; rest = Math.floor(rest / 128)) bytes.push((rest % 128) | 128)
  return [...bytes, rest]
}

const field = (number: number, bytes: Uint8Array): Uint8Array =>
  Buffer.concat([Buffer.from([...varint(number * 8 + BYTES), ...varint(bytes.length)]), bytes])

const text = (number: number, value: string): Uint8Array => field(number, Buffer.from(value))

/** Encodes a string, or a list of strings as a repeated field. An absent value yields no field. */
const texts = (number: number, value: Json | undefined): readonly Uint8Array[] =>
  (Array.isArray(value) ? (value as readonly string[]) : typeof value === 'string' ? [value] : []).map(each =>
    text(number, each),
  )

const message = (number: number, ...fields: readonly Uint8Array[]): Uint8Array =>
  field(number, Buffer.concat(fields))

type Input = {
  readonly definitions: Definitions
  readonly kinds: readonly Kind[]
  readonly version: string
  readonly pace: Yielder
}

type Parts = { readonly paths: JsonMap; readonly names: readonly string[] }

const partsOf = ({ definitions, kinds }: Input): Parts => {
  const paths = pathItems(kinds, each => operationOf(definitions, each), parameterOf)
  const references = JSON.stringify(paths).replaceAll('#/definitions/', '#/components/schemas/')
  return { paths, names: withReferences(definitions, references) }
}

/** Converts a definition to OpenAPI 2, which allows other fields next to `$ref` and has no `oneOf`. */
const definitionText = ({ texts: known }: Definitions, name: string): string =>
  known
    .get(name)!
    .replace(/"allOf":\[\{("\$ref":"[^"]*")\}\]/g, '$1')
    .replace(/"oneOf":\[[^\]]*\]/g, '"type":"string"')
    .replaceAll('"#/components/schemas/', '"#/definitions/')

export const openapi2 = async (input: Input): Promise<string> => {
  const { paths, names } = partsOf(input)
  const definitions: string[] = []
  for (const name of names) {
    definitions.push(`${JSON.stringify(name)}:${definitionText(input.definitions, name)}`)
    await input.pace()
  }
  const info = JSON.stringify({ title: 'Kubernetes', version: input.version })
  return `{"swagger":"2.0","info":${info},"paths":${JSON.stringify(paths)},"definitions":{${definitions.join(',')}}}\n`
}

const META_TYPES = ['application/json', 'application/yaml']

const operationOf = (definitions: Definitions, operation: Operation): JsonMap => {
  const { parameters, accepts } = operation
  const schema = (name: string | null): JsonMap => (name === null ? {} : { $ref: `#/definitions/${name}` })
  const bodySchema = schema(nameOfAccepted(definitions, operation))
  const body = { name: 'body', in: 'body', required: accepts !== 'options', schema: bodySchema }
  return {
    ...commonFieldsOf(operation),
    produces: META_TYPES,
    consumes: ['*/*'],
    parameters: [...(accepts === null ? [] : [body]), ...parameters.map(parameterOf)],
    responses: {
      200: { description: 'OK', schema: schema(nameOfReturned(definitions, operation)) },
      401: { description: 'Unauthorized' },
    },
  }
}

const parameterOf = ({ name, in: location, type, description }: Parameter): JsonMap => ({
  name,
  in: location,
  description,
  type,
  uniqueItems: true,
  ...(location === 'path' ? { required: true } : {}),
})

/**
 * Builds the document as protobuf: the message `Document` in openapiv2/OpenAPIv2.proto of
 * github.com/google/gnostic-models. Operations have only what clients read: their kinds and parameters.
 */
export const openapi2Protobuf = async (input: Input): Promise<Uint8Array> => {
  const { paths, names } = partsOf(input)
  const definitions: Uint8Array[] = []
  for (const name of names) {
    const schema = JSON.parse(definitionText(input.definitions, name)) as JsonMap
    definitions.push(message(1, text(1, name), message(2, ...schemaFields(schema))))
    await input.pace()
  }
  const items: Uint8Array[] = []
  for (const [path, item] of Object.entries(paths)) {
    items.push(message(2, text(1, path), message(2, ...pathFields(item as JsonMap))))
    await input.pace()
  }
  return Buffer.concat([
    text(1, '2.0'),
    message(2, text(1, 'Kubernetes'), text(2, input.version)),
    message(8, ...items),
    message(9, ...definitions),
  ])
}

/** Encodes gnostic's `Any` message. Its `yaml` field is given JSON, which is valid YAML. */
const any = (field: number, value: Json): Uint8Array => message(field, text(2, JSON.stringify(value)))

const extensions = (field: number, fields: JsonMap): readonly Uint8Array[] =>
  Object.entries(fields)
    .filter(([name]) => name.startsWith('x-'))
    .map(([name, value]) => message(field, text(1, name), any(2, value)))

const schemaFields = (schema: JsonMap): readonly Uint8Array[] => {
  const { $ref, format, default: fallback, required, additionalProperties, type } = schema
  const { items, properties, enum: values = [] } = schema
  const parts = Object.entries(mapOf(properties)).map(([name, part]) =>
    message(1, text(1, name), message(2, ...schemaFields(part as JsonMap))),
  )
  return [
    ...texts(1, $ref),
    ...texts(2, format),
    ...(fallback === undefined ? [] : [any(5, fallback)]),
    ...texts(19, required),
    ...(values as readonly Json[]).map(value => any(20, value)),
    ...(isMap(additionalProperties) ? [message(21, message(1, ...schemaFields(additionalProperties)))] : []),
    ...(type === undefined ? [] : [message(22, ...texts(1, type))]),
    ...(isMap(items) ? [message(23, message(1, ...schemaFields(items)))] : []),
    ...(isMap(properties) ? [message(25, ...parts)] : []),
    ...extensions(31, schema),
  ]
}

const METHOD_FIELDS: Readonly<Record<string, number>> = { get: 2, put: 3, post: 4, delete: 5, patch: 8 }

/**
 * Encodes a query parameter as the nested messages ParametersItem, Parameter, NonBodyParameter and
 * QueryParameterSubSchema.
 */
const parameterMessage = ({ name, type }: JsonMap): Uint8Array =>
  message(8, message(1, message(2, message(3, text(2, 'query'), ...texts(4, name), ...texts(6, type)))))

const pathFields = (item: JsonMap): readonly Uint8Array[] =>
  Object.entries(METHOD_FIELDS).flatMap(([method, field]) => {
    const operation = item[method]
    if (!isMap(operation)) return []
    const parameters = (operation.parameters as readonly JsonMap[]).filter(
      ({ in: location }) => location === 'query',
    )
    return [
      message(
        field,
        ...texts(5, operation.operationId),
        ...parameters.map(parameterMessage),
        ...extensions(13, operation),
      ),
    ]
  })
