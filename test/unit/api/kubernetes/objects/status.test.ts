/** The status of kinds that are only kept: a controller of the user's own writes it. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { ask } from '../../../../harness/api/client.ts'
import { sender } from './core.ts'

const made = await startApiCluster()
const send = sender(made)
const WAYS = '/apis/networking.k8s.io/v1/namespaces/default/ingresses'
const way = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name: 'way' },
  spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
}
const status = { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } }

test.after(closeAll)

test('a written status stays when the object changes, and changes nothing else itself', async () => {
  await send(201, 'POST', WAYS, way)
  const written = await send(200, 'PUT', `${WAYS}/way/status`, { ...way, spec: {}, status })
  assert.equal([written.status, written.spec], [status, way.spec])
  await send(200, 'PUT', `${WAYS}/way`, { ...way, spec: { ...way.spec, ingressClassName: 'any' } })
  const { status: shown, spec } = await send(200, 'GET', `${WAYS}/way/status`)
  assert.equal([shown, spec.ingressClassName], [status, 'any'])
})

test('a patch changes a part of the status', async () => {
  const answer = await ask(made.local, `${WAYS}/way/status`, {
    method: 'PATCH',
    headers: { 'content-type': 'application/merge-patch+json' },
    body: { spec: null, status: { loadBalancer: { ingress: [{ hostname: 'way.example' }] } } },
  })
  assert.is(answer.status, 200, answer.text)
  const { status: shown, spec } = await send(200, 'GET', `${WAYS}/way`)
  assert.equal(shown, { loadBalancer: { ingress: [{ hostname: 'way.example' }] } })
  assert.is(spec.ingressClassName, 'any')
})

test('a controller replaces what the cluster says of its own nodes', async () => {
  const name = 'served'
  const { status: first } = await send(201, 'POST', WAYS, { ...way, metadata: { name } })
  assert.match(JSON.stringify(first), /"ip"/)
  const headers = { 'content-type': 'application/merge-patch+json' }
  await ask(made.local, `${WAYS}/${name}/status`, { method: 'PATCH', headers, body: { status } })
  assert.equal((await send(200, 'GET', `${WAYS}/${name}`)).status, status)
})

test('a status for an older version of the object is refused', async () => {
  const { metadata } = await send(200, 'GET', `${WAYS}/way`)
  await send(200, 'PUT', `${WAYS}/way/status`, { ...way, status })
  await send(409, 'PUT', `${WAYS}/way/status`, { ...way, metadata, status: {} })
})

test.run()
