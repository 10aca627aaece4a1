/**
 * Builds the OpenAPI 3 documents, one per group version. kubectl uses them to validate manifests, and for
 * `kubectl explain`.
 */
import type { Json, JsonMap } from '../../../api/manifests/json.ts'
import type { Kind } from '../core/kind.ts'
import type { Definitions } from '../schema/definitions.ts'
import { type Operation, type Parameter, pathsOf } from './operations.ts'

const DEFINITIONS = '#/components/schemas/'
const META = 'io.k8s.apimachinery.pkg.apis.meta.v1'

/**
 * Builds the `paths` object. The callbacks render operations and parameters, whose format differs between OpenAPI 2 and
 * 3.
 */
export const pathItems = (
  kinds: readonly Kind[],
  operationOf: (operation: Operation) => JsonMap,
  parameterOf: (parameter: Parameter) => JsonMap,
): JsonMap =>
  Object.fromEntries(
    kinds.flatMap(pathsOf).map(({ path, parameters, operations }) => [
      path,
      {
        ...Object.fromEntries(operations.map(each => [each.method, operationOf(each)])),
        parameters: parameters.map(parameterOf),
      },
    ]),
  )

export const openapi3 = (definitions: Definitions, kinds: readonly Kind[], version: string): string => {
  const paths = pathItems(kinds, each => operationOf(definitions, each), parameterOf)
  const text = JSON.stringify(paths)
  const schemas = withReferences(definitions, text).map(
    name => `${JSON.stringify(name)}:${definitions.texts.get(name)}`,
  )
  const info = JSON.stringify({ title: 'Kubernetes', version })
  return `{"openapi":"3.0.0","info":${info},"paths":${text},"components":{"schemas":{${schemas.join(',')}}}}\n`
}

const REFERENCE = /#\/components\/schemas\/([\w.-]+)"/g

/** Returns the sorted names of all definitions that a JSON text references, directly or transitively. */
export const withReferences = (definitions: Definitions, text: string): readonly string[] => {
  const found = new Set<string>()
  const search = (part: string): void => {
    for (const [, name] of part.matchAll(REFERENCE)) {
      if (found.has(name!) || !definitions.texts.has(name!)) continue
      found.add(name!)
      search(definitions.texts.get(name!)!)
    }
  }
  search(text)
  return [...found].sort()
}

/** The fields of an operation that OpenAPI 2 and 3 share. */
export const commonFieldsOf = ({ description, id, tag, action, kind }: Operation): JsonMap => ({
  tags: [tag],
  description,
  operationId: id,
  'x-kubernetes-action': action,
  'x-kubernetes-group-version-kind': kind,
})

const operationOf = (definitions: Definitions, operation: Operation): JsonMap => {
  const { parameters, accepts } = operation
  const schema = (name: string | null): JsonMap => (name === null ? {} : { $ref: `${DEFINITIONS}${name}` })
  const body = accepts === null ? null : schema(nameOfAccepted(definitions, operation))
  return {
    ...commonFieldsOf(operation),
    parameters: parameters.map(parameterOf),
    ...(body === null ? {} : { requestBody: { content: contentOf(accepts, body) } }),
    responses: {
      200: {
        description: 'OK',
        content: { 'application/json': { schema: schema(nameOfReturned(definitions, operation)) } },
      },
      401: { description: 'Unauthorized' },
    },
  }
}

const PATCHES = ['apply-patch+yaml', 'json-patch+json', 'merge-patch+json', 'strategic-merge-patch+json']

const contentOf = (accepts: Operation['accepts'], schema: Json): JsonMap =>
  accepts === 'patch'
    ? Object.fromEntries(PATCHES.map(type => [`application/${type}`, { schema }]))
    : { '*/*': { schema } }

export const nameOfAccepted = (definitions: Definitions, { accepts, kind }: Operation): string | null => {
  if (accepts === 'patch') return `${META}.Patch`
  return accepts === 'options' ? `${META}.DeleteOptions` : definitions.nameOf(kind)
}

export const nameOfReturned = (definitions: Definitions, { returns, kind }: Operation): string | null => {
  if (returns === 'status') return `${META}.Status`
  return definitions.nameOf(returns === 'list' ? { ...kind, kind: `${kind.kind}List` } : kind)
}

const parameterOf = ({ name, in: location, type, description }: Parameter): JsonMap => ({
  name,
  in: location,
  description,
  schema: { type, uniqueItems: true },
  ...(location === 'path' ? { required: true } : {}),
})
