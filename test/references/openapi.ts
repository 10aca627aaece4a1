/** Builds the OpenAPI 3.1 document of the native API. */
import { errorCodes } from '../../cli/output/codes.ts'
import { ERRORS } from '../../node/diagnostics/errors.ts'
import { PREFIX } from '../../node/dialects/native/native.ts'
import { API_VERSION } from '../../node/dialects/native/schema/api.ts'
import type { Endpoint, NativeApi } from './endpoints.ts'
import { COMPONENTS, type Schema } from './type-schemas.ts'
import { DEFINITIONS, WORKLOAD_FILE, type WorkloadSchema } from './workload-schema.ts'

const STRING = { type: 'string' }
const INTEGER = { type: 'integer', format: 'int64' }

const PATH_PARAMETERS: Readonly<Record<string, string>> = {
  name: 'The name. Encode the slash after a namespace, as in `shop%2Fweb`.',
  target: 'A workload, a slot such as `web.2`, or a pod id. Encode the slash after a namespace as `%2F`.',
  tenant: 'A namespace, or a Mesos role.',
  id: 'The id of the token.',
  node: 'The name of the node.',
  label: 'The label of the set-aside data.',
}

/** The parameters that the server reads for every route. Only writes have a request id. */
const PARAMETERS = {
  node: { name: 'node', in: 'query', description: 'Forwards the request to this node.', schema: STRING },
  consistency: {
    name: 'consistency',
    in: 'query',
    description:
      "`local`, the default for reads, uses the node's own replica. `linear` is linearizable. `bounded:500ms` allows that much staleness.",
    schema: { type: 'string', pattern: '^(local|linear|bounded:.+)$' },
  },
  timeout: {
    name: 'timeout',
    in: 'query',
    description: 'How many milliseconds the node may wait for the leader.',
    schema: { type: 'integer', minimum: 1 },
  },
  requestId: {
    name: 'tutti-request-id',
    in: 'header',
    description: 'The idempotency key. Writes to the Raft log with the same id are applied once.',
    schema: STRING,
  },
}

const HEADERS = {
  'tutti-node': { description: 'The node that handled the request.', schema: STRING },
  'tutti-index': {
    description: 'The index of the last log entry that the node had applied.',
    schema: INTEGER,
  },
  'tutti-term': { description: 'The Raft term.', schema: INTEGER },
  'tutti-age-ms': {
    description: 'How stale the state may be. Absent if the node has never heard from a leader.',
    schema: INTEGER,
  },
}

const refTo = (kind: string, name: string): Schema => ({ $ref: `#/components/${kind}/${name}` })

const withoutEditorKeywords = (key: string, value: unknown): unknown =>
  key === 'patternErrorMessage' ? undefined : value

export const buildOpenApi = (api: NativeApi, workload: WorkloadSchema): Schema => {
  const components = new Map(api.components)
  const paths: Record<string, Record<string, Schema>> = {}
  for (const { name, endpoints } of api.groups)
    for (const endpoint of endpoints) {
      const operation = buildOperation(endpoint, name, components)
      paths[PREFIX + endpoint.path] = {
        ...paths[PREFIX + endpoint.path],
        [endpoint.method.toLowerCase()]: operation,
      }
    }
  const embedded = JSON.parse(
    JSON.stringify(workload.definitions, withoutEditorKeywords).replaceAll(DEFINITIONS, COMPONENTS),
  ) as Schema
  const schemas = [...components, ...Object.entries(embedded)].sort(([a], [b]) => (a < b ? -1 : 1))
  return {
    openapi: '3.1.0',
    info: {
      title: 'Tutti',
      version: API_VERSION,
      description:
        'The native API, which every node serves. Later versions may add routes, fields and enum values. `tutti help api` is the introduction.',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    servers: [
      {
        url: 'https://{address}',
        description: 'Any node that was started with `--api`. Its certificate is signed by the cluster CA.',
        variables: { address: { default: 'localhost:7700' } },
      },
      { url: 'http://127.0.0.1:8001', description: '`tutti proxy`, which needs no token.' },
    ],
    security: [{ token: [] }],
    tags: api.groups.map(({ name, description }) => ({ name, description })),
    paths,
    components: {
      securitySchemes: {
        token: {
          type: 'http',
          scheme: 'bearer',
          description: "A token from `tutti token create --role ROLE`. A node's Unix socket needs none.",
        },
      },
      parameters: PARAMETERS,
      headers: HEADERS,
      responses: {
        Error: { description: describeErrors(), content: { 'application/json': { schema: api.error } } },
      },
      schemas: Object.fromEntries(schemas),
    },
  }
}

const describeErrors = (): string => {
  const byStatus = [...Map.groupBy(errorCodes(), code => ERRORS[code].status)].sort(([a], [b]) => a - b)
  const lines = byStatus.map(([status, codes]) => `- ${status}: ${codes.join(', ')}`)
  return ['An error. Its code determines the status:', '', ...lines].join('\n')
}

const buildOperation = (endpoint: Endpoint, tag: string, components: Map<string, Schema>): Schema => {
  const { id, method, path, summary, details, access, query } = endpoint
  const inPath = [...path.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => ({
    name,
    in: 'path',
    required: true,
    description: PATH_PARAMETERS[name],
    schema: STRING,
  }))
  const inQuery = query.map(({ name, isOptional, comment, schema }) => ({
    name,
    in: 'query',
    required: isOptional ? undefined : true,
    description: comment,
    schema: schema.type === 'number' ? INTEGER : schema,
  }))
  // An operation's own parameter replaces a common one of that name.
  const common = Object.keys(PARAMETERS).filter(
    name => (name !== 'requestId' || method !== 'GET') && !query.some(own => own.name === name),
  )
  const grant = access.grant === undefined ? '' : ` and the permission \`${access.grant}\``
  const scope = access.scope === 'cluster' ? ' Tokens that are bound to a namespace are denied.' : ''
  return {
    operationId: id,
    tags: [tag],
    summary,
    description: `${details} Requires the role \`${access.role}\`${grant}.${scope}`.trim(),
    'x-tutti-access': { role: access.role, permission: access.grant, scope: access.scope },
    parameters: [...inPath, ...inQuery, ...common.map(name => refTo('parameters', name))],
    requestBody: buildRequestBody(endpoint, components),
    responses: { ...buildSuccess(endpoint), default: refTo('responses', 'Error') },
  }
}

/** Also replaces the body's component by its strict form. */
const buildRequestBody = (
  { body, upload }: Endpoint,
  components: Map<string, Schema>,
): Schema | undefined => {
  if (upload !== undefined) return { required: true, content: { [upload]: {} } }
  if (body === undefined) return undefined
  const name = typeof body.$ref === 'string' ? body.$ref.slice(COMPONENTS.length) : null
  const strict = toStrict(name === null ? body : components.get(name)!)
  if (name !== null) components.set(name, strict)
  return {
    required: strict.required !== undefined || strict.anyOf !== undefined,
    content: { 'application/json': { schema: name === null ? strict : body } },
  }
}

/** Nodes reject unknown fields in a request. Its `spec` is a workload file, which has no static type. */
const toStrict = (body: Schema): Schema => {
  if (Array.isArray(body.anyOf)) return { ...body, anyOf: body.anyOf.map(toStrict) }
  const properties = body.properties as Readonly<Record<string, Schema>>
  const spec = properties.spec && { ...properties.spec, $ref: COMPONENTS + WORKLOAD_FILE }
  return { ...body, properties: { ...properties, ...(spec && { spec }) }, additionalProperties: false }
}

const buildSuccess = ({ json, lines, download, upgrade }: Endpoint): Schema => {
  if (upgrade !== undefined) {
    const description = `The connection switches protocols. The request needs the headers \`Connection: Upgrade\` and \`Upgrade: ${upgrade}\`.`
    return { 101: { description } }
  }
  const headers = Object.fromEntries(Object.keys(HEADERS).map(name => [name, refTo('headers', name)]))
  if (download !== undefined)
    return { 200: { description: 'The content.', headers, content: { [download]: {} } } }
  if (lines === undefined)
    return { 200: { description: 'Success.', headers, content: { 'application/json': { schema: json } } } }
  const description = 'A stream of newline-delimited JSON. The schema describes one line.'
  return { 200: { description, headers, content: { 'application/x-ndjson': { schema: lines } } } }
}
