/** ConfigMaps and Secrets, which are the cluster's configs in the Kubernetes API. */

import { X509Certificate } from 'node:crypto'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { allObjects } from '../../../../../scheduler/state/object-table.ts'
import { bearer, closeAll, post, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { ask } from '../../../../harness/api/client.ts'
import { CORE, object, sender } from './core.ts'

const cluster = await startApiCluster()
const send = sender(cluster)
const APPLIED = 'kubectl.kubernetes.io/last-applied-configuration'

test.after(closeAll)

const configMap = (name: string, fields: object) => object('ConfigMap', name, fields)
const secret = (name: string, fields: object) => object('Secret', name, fields)
const base64 = (text: string): string => Buffer.from(text).toString('base64')

test('a ConfigMap and a Secret of the same name are separate, and both APIs can change each', async () => {
  await send(
    201,
    'POST',
    '/configmaps',
    configMap('web', { data: { a: '1' }, binaryData: { t: base64('x') } }),
  )
  await send(201, 'POST', '/secrets', secret('web', { stringData: { password: 'hunter2' } }))
  await post(cluster.local, '/configs', { name: 'web', data: { a: base64('2') } })
  await post(cluster.local, '/secrets', { name: 'web:secret', data: { user: base64('me') } })
  const { data, binaryData } = await send(200, 'GET', '/configmaps/web')
  assert.equal({ data, binaryData }, { data: { a: '2' }, binaryData: { t: base64('x') } })
  assert.equal((await send(200, 'GET', '/secrets/web')).data, {
    password: base64('hunter2'),
    user: base64('me'),
  })
  assert.equal(
    (await send(200, 'GET', '/secrets')).items.map(({ metadata }) => metadata.name),
    ['web'],
  )
  await send(200, 'DELETE', '/configmaps/web')
  await send(200, 'GET', '/secrets/web')
})

test('secret values are never stored in plaintext, not even in last-applied-configuration', async () => {
  const annotations = { [APPLIED]: '{"stringData":{"password":"correct horse"}}', team: 'x' }
  const body = secret('db', { stringData: { password: 'correct horse' } })
  await send(201, 'POST', '/secrets', { ...body, metadata: { name: 'db', annotations } })
  const rows = JSON.stringify([...allObjects(cluster.world.log.state)])
  assert.not.match(rows, /correct horse/)
  assert.not.match(rows, new RegExp(base64('correct horse').replace(/=*$/, '')))
  assert.equal((await send(200, 'GET', '/secrets/db')).metadata.annotations, annotations)
})

test("invalid ConfigMaps and Secrets are rejected with Kubernetes' messages", async () => {
  const bad = await send(422, 'POST', '/configmaps', configMap('bad', { data: { 'a/b': '1' } }))
  assert.match(
    bad.message ?? '',
    /^ConfigMap "bad" is invalid: data\[a\/b\]: Invalid value: "a\/b": a valid config key/,
  )
  const tls = await send(422, 'POST', '/secrets', secret('tls', { type: 'kubernetes.io/tls' }))
  assert.is(
    tls.message,
    'Secret "tls" is invalid: [data[tls.crt]: Required value, data[tls.key]: Required value]',
  )
  await send(201, 'POST', '/configmaps', configMap('fixed', { data: { a: '1' }, immutable: true }))
  const fixed = await send(422, 'PUT', '/configmaps/fixed', configMap('fixed', { data: { a: '2' } }))
  assert.is(
    fixed.message,
    'ConfigMap "fixed" is invalid: [immutable: Forbidden: field is immutable when `immutable` is set, data: Forbidden: field is immutable when `immutable` is set]',
  )
})

test('reading secrets requires a permission', async () => {
  const response = await ask(cluster.remote, `${CORE}/secrets/db`, bearer(await cluster.tokenFor('viewer')))
  assert.is(response.status, 403)
})

test('every namespace has kube-root-ca.crt, which is recreated after deletion', async () => {
  const path = '/configmaps/kube-root-ca.crt'
  const first = await send(200, 'GET', path)
  const text = (first.data as { 'ca.crt': string })['ca.crt']
  assert.ok(new X509Certificate(text).ca, 'it is a CA certificate')
  await send(200, 'DELETE', path)
  const second = await send(200, 'GET', path)
  assert.is((second.data as { 'ca.crt': string })['ca.crt'], text)
  assert.is.not(
    second.metadata.uid,
    first.metadata.uid,
    'the uid changes, because clients wait for the deletion',
  )
  const names = (await send(200, 'GET', '/configmaps')).items.map(({ metadata }) => metadata.name)
  assert.is(names.filter(name => name === 'kube-root-ca.crt').length, 1)
  const elsewhere = await ask(cluster.local, '/api/v1/namespaces/nosuch/configmaps')
  assert.equal(elsewhere.json<{ items: readonly unknown[] }>().items, [], 'there is no such namespace')
})

test.run()
