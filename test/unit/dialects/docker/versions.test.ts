import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { forPeer } from '../../../../node/api/operations/images/engines.ts'
import { checkVersion, clientApiOf, isApiBelow } from '../../../../node/dialects/docker/protocol/versions.ts'

test('an unversioned path means the newest version, plus the fields that were removed', () => {
  const { isBelow, keepsFieldsOf } = clientApiOf({ path: '/networks' })
  assert.equal([isBelow('1.52'), keepsFieldsOf('1.52'), keepsFieldsOf('1.44')], [false, true, true])
  checkVersion({ path: '/networks' })
})

test('versions are compared numerically', () => {
  assert.ok(isApiBelow({ path: '/v1.27/networks' }, '1.28'), '1.27 is below 1.28')
  assert.not(isApiBelow({ path: '/v1.28/networks' }, '1.28'))
  assert.throws(() => checkVersion({ path: '/v1.9/networks' }), /client version 1\.9 is too old/)
})

test("unsupported versions are rejected with Docker's messages", () => {
  checkVersion({ path: '/v1.24/networks' })
  checkVersion({ path: '/v1.52/networks' })
  assert.throws(
    () => checkVersion({ path: '/v1.53/networks' }),
    /client version 1\.53 is too new\. Maximum supported API version is 1\.52/,
  )
})

test('a forwarded request has a path that older nodes accept, and preserves its version', () => {
  const request = { path: '/v1.50/containers/web/json', headers: { accept: '*/*' } }
  const sent = forPeer(request)
  assert.is(sent.path, '/v1.41/containers/web/json')
  const arrived = { ...sent, isForwarded: true }
  assert.equal([isApiBelow(arrived, '1.50'), isApiBelow(arrived, '1.51')], [false, true])
  assert.ok(
    isApiBelow({ ...sent, isForwarded: false }, '1.42'),
    'the version header is ignored unless the request was forwarded',
  )
  assert.is(forPeer({ ...request, path: '/v1.30/info' }).path, '/v1.30/info')
  assert.equal(forPeer(arrived), arrived, 'forwarding again changes nothing')
})

test.run()
