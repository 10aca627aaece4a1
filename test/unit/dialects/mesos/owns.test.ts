/** Which requests go to Mesos on paths that other APIs also use. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DialectDeps } from '../../../../node/api/dialect.ts'
import { mesosDialect } from '../../../../node/dialects/mesos/mesos.ts'

const { owns } = mesosDialect({} as DialectDeps)
const isOwn = (method: string, path: string, headers: Readonly<Record<string, string>> = {}): boolean =>
  owns({ method, path, headers, query: {} })

test('Mesos does not claim the similar paths of Kubernetes, Docker and metrics', () => {
  assert.is(isOwn('POST', '/api/v1'), true)
  assert.is(isOwn('GET', '/api/v1'), false)
  assert.is(isOwn('GET', '/containers'), true)
  assert.is(isOwn('GET', '/containers/json'), false)
  assert.is(isOwn('GET', '/metrics/snapshot'), true)
  assert.is(isOwn('GET', '/metrics'), false)
})

test('/version goes to Mesos only for a Python client without a User-Agent', () => {
  assert.is(isOwn('GET', '/version', { 'accept-encoding': 'identity' }), true)
  assert.is(isOwn('GET', '/version', { 'accept-encoding': 'identity', 'user-agent': 'curl/8' }), false)
  assert.is(isOwn('GET', '/version'), false, 'JavaScript clients of Docker send no User-Agent either')
})

test('/tasks goes to Mesos if it has Mesos query parameters', () => {
  const ownsQuery = (query: Readonly<Record<string, string>>) =>
    owns({ method: 'GET', path: '/tasks', headers: {}, query })
  assert.is(ownsQuery({ limit: '-1', order: 'asc' }), true)
  assert.is(ownsQuery({ filters: '{}' }), false)
})

test('legacy endpoints match with and without the process prefix', () => {
  for (const path of ['/state', '/state.json', '/master/state', '/slave(1)/state', '/quota/eng', '/health'])
    assert.is(isOwn('GET', path), true, path)
  assert.is(isOwn('GET', '/stateful'), false)
})

test.run()
