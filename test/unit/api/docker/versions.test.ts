import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { forPeer } from '../../../../node/api/operations/images/engines.ts'
import { checkVersion, clientApiOf, isApiBelow } from '../../../../node/dialects/docker/protocol/versions.ts'

test('a path without a version means the newest one, and keeps the fields that others have lost', () => {
  const { isBelow, keepsFieldsOf } = clientApiOf({ path: '/networks' })
  assert.equal([isBelow('1.52'), keepsFieldsOf('1.52'), keepsFieldsOf('1.44')], [false, true, true])
  checkVersion({ path: '/networks' })
})

test('versions are compared by number, not as text', () => {
  assert.ok(isApiBelow({ path: '/v1.27/networks' }, '1.28'), '1.27 is below 1.28')
  assert.not(isApiBelow({ path: '/v1.28/networks' }, '1.28'))
  assert.throws(() => checkVersion({ path: '/v1.9/networks' }), /client version 1\.9 is too old/)
})

test('versions out of range are refused in Docker’s words', () => {
  checkVersion({ path: '/v1.24/networks' })
  checkVersion({ path: '/v1.52/networks' })
  assert.throws(
    () => checkVersion({ path: '/v1.53/networks' }),
    /client version 1\.53 is too new\. Maximum supported API version is 1\.52/,
  )
})

test('a request for another node has a path that older nodes take, and keeps its version', () => {
  const request = { path: '/v1.50/containers/web/json', headers: { accept: '*/*' } }
  const sent = forPeer(request)
  assert.is(sent.path, '/v1.41/containers/web/json')
  const arrived = { ...sent, isForwarded: true }
  assert.equal([isApiBelow(arrived, '1.50'), isApiBelow(arrived, '1.51')], [false, true])
  assert.ok(isApiBelow({ ...sent, isForwarded: false }, '1.42'), 'a client cannot send that header')
  assert.is(forPeer({ ...request, path: '/v1.30/info' }).path, '/v1.30/info')
  assert.equal(forPeer(arrived), arrived, 'nothing is lost when it is sent on')
})

test.run()
