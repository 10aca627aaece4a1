import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Dialect } from '../../../../node/api/dialect.ts'
import { createRouter, createRoutes } from '../../../../node/api/http/router.ts'
import { json } from '../../../../node/api/requests/reply.ts'
import type { Method, Route } from '../../../../node/api/requests/route.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'

const route = (method: Method, path: string): Route => ({
  method,
  path,
  access: { role: 'viewer', scope: 'any' },
  handler: () => json({}),
})

const routes = createRoutes()
routes.add(route('GET', '/tutti/v1/pods'))
routes.add(route('GET', '/tutti/v1/workloads/:name'))
routes.add(route('POST', '/tutti/v1/workloads/:name/scale'))

test('a route is found by method and path, with decoded parameters', () => {
  const match = routes.match('GET', '/tutti/v1/workloads/a%2Fb%20c')
  assert.is(match.type, 'found')
  assert.equal(match.type === 'found' && { ...match.params }, { name: 'a/b c' })
})

test('a parameter may be as long as a name with its namespace, percent-encoded', () => {
  const name = `${'é'.repeat(250)}/${'x'.repeat(250)}`
  const match = routes.match('GET', `/tutti/v1/workloads/${encodeURIComponent(name)}`)
  assert.equal(match.type === 'found' && { ...match.params }, { name })
})

test('HEAD matches the GET route', () => {
  assert.is(routes.match('HEAD', '/tutti/v1/pods').type, 'found')
  assert.equal(routes.match('HEAD', '/tutti/v1/workloads/web/scale'), {
    type: 'wrong-method',
    allowed: ['POST'],
  })
})

test('a trailing wildcard matches a name with slashes', () => {
  const own = createRoutes()
  own.add(route('GET', '/v2/apps/*'))
  const match = own.match('GET', '/v2/apps/prod/db/mysql')
  assert.equal(match.type === 'found' && { ...match.params }, { '*': 'prod/db/mysql' })
})

test('a known path with a wrong method lists the allowed methods', () => {
  assert.equal(routes.match('PUT', '/tutti/v1/pods'), { type: 'wrong-method', allowed: ['GET'] })
  assert.equal(routes.match('BREW', '/tutti/v1/pods'), { type: 'wrong-method', allowed: ['GET'] })
})

test('unknown and malformed paths have no route', () => {
  for (const path of [
    '/',
    '/tutti/v1',
    '/tutti/v1/pods/../../x',
    '//',
    `/tutti/v1/workloads/${'x'.repeat(20_000)}`,
    '/__proto__',
  ])
    assert.is(routes.match('GET', path).type, 'none', path)
})

test('invalid percent-encoding is a client error', () => {
  assert.throws(
    () => routes.match('GET', '/tutti/v1/workloads/%zz'),
    (thrown: unknown) => thrown instanceof Failure && thrown.code === 'E_INVALID',
  )
})

test('registering a duplicate route throws', () => {
  assert.throws(() => routes.add(route('GET', '/tutti/v1/pods')))
})

/** Builds a dialect that shares a path with another, as Mesos and Kubernetes share `/api/v1`. */
const sharing = (name: string, owns: Dialect['owns'], own: readonly Route[]): Dialect => ({
  name,
  owns,
  mount: table => own.forEach(table.add),
  errorReply: () => json({}),
})
const streams = sharing(
  'streams',
  ({ method, path, headers }) => path === '/api/v1' && (method === 'POST' || 'stream-id' in headers),
  [route('POST', '/api/v1'), route('GET', '/api/v1')],
)
const objects = sharing('objects', ({ path }) => path.startsWith('/api/'), [
  route('GET', '/api/v1'),
  route('POST', '/api/v1/:kind'),
])
const request = (method: string, path: string, headers = {}) => ({ method, path, headers, query: {} })

test('two APIs that share a path are distinguished by method and headers', async () => {
  const shared = createRouter([streams, objects])
  for (const [sent, api, at] of [
    [request('POST', '/api/v1'), streams, 0],
    [request('GET', '/api/v1'), objects, 0],
    [request('GET', '/api/v1', { 'stream-id': '7' }), streams, 1],
    [request('POST', '/api/v1/pods'), objects, 1],
  ] as const) {
    const match = await shared.match(sent)
    const expected: Route[] = []
    api.mount({ add: own => void expected.push(own) })
    assert.is(shared.dialectOf(sent), api)
    assert.is(match.type === 'found' && match.route, expected[at])
  }
})

test('the allowed methods come only from the API that owns the request', async () => {
  const match = await createRouter([streams, objects]).match(request('PUT', '/api/v1'))
  assert.equal(match, { type: 'wrong-method', allowed: ['GET'] })
})

test('the first API handles requests that no API owns', () => {
  assert.is(createRouter([streams, objects]).dialectOf(request('GET', '/other')), streams)
})

test.run()
