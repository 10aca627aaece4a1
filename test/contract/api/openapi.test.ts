/** The OpenAPI document is valid, and describes what the real server accepts and returns. */
import { Validator } from '@seriousme/openapi-schema-validator'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DialectFactory } from '../../../node/api/dialect.ts'
import type { ApiRequest } from '../../../node/api/requests/request.ts'
import type { Route } from '../../../node/api/requests/route.ts'
import { nativeDialect, PREFIX } from '../../../node/dialects/native/native.ts'
import type { NodeId } from '../../../scheduler/index.ts'
import { closeAll, post, ROUTES, startApiCluster } from '../../harness/api/api-cluster.ts'
import { type ApiResponse, ask } from '../../harness/api/client.ts'
import { AT_MS, spec } from '../../harness/api/world.ts'
import { textOf } from '../../tidy/sources.ts'

type Schema = { $ref?: string; anyOf?: Schema[]; properties?: Record<string, Schema> }
type Content = { content?: Record<string, { schema?: Schema }> }
type Operation = {
  operationId: string
  parameters: { name?: string; $ref?: string }[]
  requestBody?: Content
  responses: Record<string, Content>
}
type Document = {
  paths: Record<string, Record<string, Operation>>
  components: { schemas: Record<string, Schema>; responses: { Error: Content } }
}

const TEXT = textOf('cli/docs/reference/openapi.json')
/** The document lets responses gain fields. This copy does not, so that an undocumented field fails the test. */
const DOCUMENT: Document = JSON.parse(TEXT, (_key, value) =>
  value?.type === 'object' && value.properties ? { additionalProperties: false, ...value } : value,
)
const OPERATIONS = new Map<string, Operation>(
  Object.entries(DOCUMENT.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(
      ([method, operation]) =>
        [
          `${method.toUpperCase()} ${path.slice(PREFIX.length).replace(/\{(\w+)\}/g, ':$1')}`,
          operation,
        ] as const,
    ),
  ),
)

/** This cluster has a quorum, and the caller is not a member. */
const REJECTED: Readonly<Record<string, number>> = { 'POST /recovery': 409, 'POST /readmission': 403 }

const ajv = new Ajv2020({ strict: false, validateFormats: false, validateSchema: false })
ajv.addSchema({ components: DOCUMENT.components }, 'api')

const assertValid = (schema: Schema | undefined, value: unknown, what: string): void => {
  assert.ok(schema, `${what} has a schema`)
  const validate = ajv.compile(JSON.parse(JSON.stringify(schema).replaceAll('"#/', '"api#/')))
  assert.ok(validate(value), `${what}: ${JSON.stringify(validate.errors)} in ${JSON.stringify(value)}`)
}

const assertDocumented = (route: string, { status, headers, text }: ApiResponse): void => {
  const response =
    status >= 400 ? DOCUMENT.components.responses.Error : OPERATIONS.get(route)?.responses[status]
  const type = headers['content-type'] ?? ''
  const media = response?.content?.[type]
  assert.ok(media, `${route} documents the status ${status} with ${type}`)
  if (!type.endsWith('json')) return
  const values = type === 'application/json' ? [text] : text.split('\n').filter(line => line !== '')
  for (const value of values) assertValid(media.schema, JSON.parse(value), `the response of ${route}`)
}

/** Starts a cluster whose routes record the query parameters that their handlers read. */
const startRecordingCluster = async () => {
  const read = new Map<string, Set<string>>()
  const recording = ({ method, path, handler }: Route): Route['handler'] => {
    const names = new Set<string>()
    read.set(`${method} ${path.slice(PREFIX.length)}`, names)
    const spy = (values: object): object =>
      new Proxy(values, { get: (target, name) => names.add(String(name)) && Reflect.get(target, name) })
    return (request, params) => {
      const get = (target: ApiRequest, name: keyof ApiRequest): unknown =>
        name === 'query' || name === 'parameters' ? spy(target[name]) : target[name]
      return handler(new Proxy(request, { get }), params)
    }
  }
  const factory: DialectFactory = deps => {
    const dialect = nativeDialect(deps)
    return {
      ...dialect,
      mount: routes => dialect.mount({ add: route => routes.add({ ...route, handler: recording(route) }) }),
    }
  }
  const cluster = await startApiCluster(['ash', 'birch', 'cedar'], {}, [
    deps => (deps.node.name === 'ash' ? factory(deps) : nativeDialect(deps)),
  ])
  return { ...cluster, read }
}

const openapi = suite('openapi')
openapi.after.each(closeAll)

openapi('the document is valid OpenAPI 3.1, with unique operation ids and no broken reference', async () => {
  const validator = new Validator()
  assert.equal(await validator.validate(JSON.parse(TEXT)), { valid: true })
  assert.is(validator.version, '3.1')
  validator.resolveRefs()
  for (const [name, schema] of Object.entries(DOCUMENT.components.schemas))
    assert.ok(ajv.validateSchema(schema), `${name}: ${ajv.errorsText()}`)
  assert.is(new Set([...OPERATIONS.values()].map(({ operationId }) => operationId)).size, OPERATIONS.size)
})

openapi(
  'every route is documented, with the parameters that it reads and the response that it sends',
  async () => {
    const { world, local, read } = await startRecordingCluster()
    assert.equal([...OPERATIONS.keys()].sort(), [...read.keys()].sort())
    world.members.set('peer-cedar', { ...world.members.get('peer-cedar')!, state: 'dead' })
    world.log.commit({
      type: 'node/Verdict',
      id: 'peer-cedar' as NodeId,
      state: 'dead',
      reason: 'test',
      atMs: AT_MS,
    })
    await post(local, '/configs', { name: 'app', create: true, data: { a: 'MQ==' } })
    await post(local, '/secrets', { name: 'db', create: true, data: { a: 'MQ==' } })
    const container = { image: 'nginx', ports: [80], health: { http: '/' }, mounts: ['cache:/cache'] }
    const shop = {
      name: 'shop',
      sites: [{ host: 'example.com', hsts: true }],
      pod: { containers: [container] },
    }
    const job = { name: 'job', kind: 'batch', schedule: '0 3 * * *', pod: { containers: [{ image: 'job' }] } }
    for (const file of [shop, job]) assert.is((await post(local, '/workloads', { spec: file })).status, 200)

    const send = async (route: string, path: string, body: unknown, status = 200): Promise<void> => {
      const operation = OPERATIONS.get(route)!
      const schema = operation.requestBody?.content?.['application/json']?.schema
      if (schema !== undefined) assertValid(schema, body, `the request of ${route}`)
      const response = await ask(local, PREFIX + path, { method: route.split(' ')[0]!, body })
      assert.is(response.status, status, `${route}: ${response.text}`)
      assertDocumented(route, response)
      const documented = operation.parameters.map(({ name, $ref }) => name ?? $ref?.split('/').at(-1))
      assert.equal(
        [...read.get(route)!].filter(name => !documented.includes(name)),
        [],
        `parameters of ${route}`,
      )
    }
    await send('POST /workloads/:name/run', '/workloads/job/run', {})
    await send('GET /workloads/:name/runs', '/workloads/job/runs', undefined)
    await send('POST /workloads', '/workloads', { spec: { ...shop, count: 2 }, dryRun: true })
    await send('POST /machines', '/machines', { max: 5, command: '/bin/true' })
    await send('POST /volumes', '/volumes', { name: 'other' })
    for (const { route, path, body, status } of ROUTES) {
      if (!world.log.state.workloads.has('web')) world.apply(spec('web'))
      if (route === 'GET /status' || route.includes('/nodes/')) world.settle()
      for (const { id } of world.log.state.pods.values())
        world.lines.set(id, [{ container: 'main', stream: 'stdout', atMs: AT_MS, line: 'hello' }])
      await send(route, path, body, REJECTED[route] ?? status)
    }
  },
)

openapi('a request body has exactly the documented fields', async () => {
  const { world, local } = await startApiCluster()
  world.apply(spec('web'))
  world.settle()
  const listFields = ({ $ref, anyOf = [], properties = {} }: Schema): readonly string[] =>
    $ref === undefined
      ? [...Object.keys(properties), ...anyOf.flatMap(listFields)]
      : listFields(DOCUMENT.components.schemas[$ref.split('/').at(-1)!]!)
  for (const { route, path } of ROUTES.filter(({ method }) => method === 'POST')) {
    const { requestBody, responses } = OPERATIONS.get(route)!
    const schema = requestBody?.content?.['application/json']?.schema
    if (schema === undefined) continue
    const headers = 101 in responses ? { upgrade: 'tutti-session' } : {}
    const { why = '' } = (await post(local, path, { undocumented: 1 }, headers)).error()
    const accepted = why.replace('it accepts ', '').split(', ')
    assert.equal(accepted.sort(), [...new Set(listFields(schema))].sort(), route)
  }
})

openapi('nodes serve the committed document and the schema of workload files', async () => {
  const { local } = await startApiCluster()
  for (const file of ['openapi.json', 'workload.schema.json'])
    assert.is((await ask(local, `${PREFIX}/${file}`)).text, textOf(`cli/docs/reference/${file}`))
})

openapi.run()
