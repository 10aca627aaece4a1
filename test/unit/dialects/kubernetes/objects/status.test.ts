/** The status subresource of kinds that Tutti only stores. A user's own controller writes it. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { ask } from '../../../../harness/api/client.ts'
import { sender } from './core.ts'

const cluster = await startApiCluster()
const send = sender(cluster)
const INGRESSES = '/apis/networking.k8s.io/v1/namespaces/default/ingresses'
const ingress = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name: 'way' },
  spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
}
const status = { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } }

test.after(closeAll)

test('an object update preserves the status, and a status update preserves the spec', async () => {
  await send(201, 'POST', INGRESSES, ingress)
  const written = await send(200, 'PUT', `${INGRESSES}/way/status`, { ...ingress, spec: {}, status })
  assert.equal([written.status, written.spec], [status, ingress.spec])
  await send(200, 'PUT', `${INGRESSES}/way`, {
    ...ingress,
    spec: { ...ingress.spec, ingressClassName: 'any' },
  })
  const { status: shown, spec } = await send(200, 'GET', `${INGRESSES}/way/status`)
  assert.equal([shown, spec.ingressClassName], [status, 'any'])
})

test('a patch of the status subresource changes only the status', async () => {
  const response = await ask(cluster.local, `${INGRESSES}/way/status`, {
    method: 'PATCH',
    headers: { 'content-type': 'application/merge-patch+json' },
    body: { spec: null, status: { loadBalancer: { ingress: [{ hostname: 'way.example' }] } } },
  })
  assert.is(response.status, 200, response.text)
  const { status: shown, spec } = await send(200, 'GET', `${INGRESSES}/way`)
  assert.equal(shown, { loadBalancer: { ingress: [{ hostname: 'way.example' }] } })
  assert.is(spec.ingressClassName, 'any')
})

test('a status written by a controller overrides the generated node addresses', async () => {
  const name = 'served'
  const { status: first } = await send(201, 'POST', INGRESSES, { ...ingress, metadata: { name } })
  assert.match(JSON.stringify(first), /"ip"/)
  const headers = { 'content-type': 'application/merge-patch+json' }
  await ask(cluster.local, `${INGRESSES}/${name}/status`, { method: 'PATCH', headers, body: { status } })
  assert.equal((await send(200, 'GET', `${INGRESSES}/${name}`)).status, status)
})

test('a status update with a stale resourceVersion is rejected', async () => {
  const { metadata } = await send(200, 'GET', `${INGRESSES}/way`)
  await send(200, 'PUT', `${INGRESSES}/way/status`, { ...ingress, status })
  await send(409, 'PUT', `${INGRESSES}/way/status`, { ...ingress, metadata, status: {} })
})

test.run()
