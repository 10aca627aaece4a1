/** Which requests are for Mesos, where other APIs have the same paths. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DialectDeps } from '../../../../node/api/dialect.ts'
import { mesosDialect } from '../../../../node/dialects/mesos/mesos.ts'

const { owns } = mesosDialect({} as DialectDeps)
const isOwn = (method: string, path: string, headers: Readonly<Record<string, string>> = {}): boolean =>
  owns({ method, path, headers, query: {} })

test('Kubernetes keeps its lists, and Docker its containers', () => {
  assert.is(isOwn('POST', '/api/v1'), true)
  assert.is(isOwn('GET', '/api/v1'), false)
  assert.is(isOwn('GET', '/containers'), true)
  assert.is(isOwn('GET', '/containers/json'), false)
  assert.is(isOwn('GET', '/metrics/snapshot'), true)
  assert.is(isOwn('GET', '/metrics'), false)
})

test('the version is for Mesos only when a client in Python sends no name', () => {
  assert.is(isOwn('GET', '/version', { 'accept-encoding': 'identity' }), true)
  assert.is(isOwn('GET', '/version', { 'accept-encoding': 'identity', 'user-agent': 'curl/8' }), false)
  assert.is(isOwn('GET', '/version'), false, 'clients of Docker in JavaScript send no name either')
})

test('a list of tasks is for Mesos when it has parameters of Mesos', () => {
  const ask = (query: Readonly<Record<string, string>>) =>
    owns({ method: 'GET', path: '/tasks', headers: {}, query })
  assert.is(ask({ limit: '-1', order: 'asc' }), true)
  assert.is(ask({ filters: '{}' }), false)
})

test('older endpoints work with and without the name of the program', () => {
  for (const path of ['/state', '/state.json', '/master/state', '/slave(1)/state', '/quota/eng', '/health'])
    assert.is(isOwn('GET', path), true, path)
  assert.is(isOwn('GET', '/stateful'), false)
})

test.run()
