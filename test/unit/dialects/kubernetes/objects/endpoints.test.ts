/** Endpoints and EndpointSlices: generated for Services with a selector, and written by clients for those without. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { servicesOf } from '../../../../../scheduler/index.ts'
import { closeAll, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { spec } from '../../../../harness/api/world.ts'
import { object, sender } from './core.ts'

const cluster = await startApiCluster(['ash', 'birch'])
const send = sender(cluster)
const { world } = cluster
const SLICES = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices'

type Subset = { readonly addresses?: readonly JsonMap[]; readonly ports?: readonly JsonMap[] }
type Endpoints = { readonly subsets?: readonly Subset[] }

test.after(closeAll)

test("a Service's Endpoints list its pods, with their names and nodes", async () => {
  const [container] = spec('web').pod.containers
  const ports = [{ name: 'http', container: 8080, host: null, protocol: 'tcp' as const }]
  world.apply(
    spec('web', { count: 2, pod: { labels: { app: 'web' }, containers: [{ ...container!, ports }] } }),
  )
  world.settle()
  const fields = { spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 'http' }] } }
  await send(201, 'POST', '/services', object('Service', 'front', fields))
  const { subsets = [] } = (await send(200, 'GET', '/endpoints/front')) as Endpoints
  const targets = subsets.flatMap(({ addresses = [] }) => addresses)
  assert.equal(targets.map(({ nodeName }) => nodeName).sort(), ['ash', 'birch'])
  const pods = await send(200, 'GET', '/pods')
  assert.equal(
    targets.map(({ targetRef }) => (targetRef as JsonMap).name).sort(),
    pods.items.map(({ metadata }) => metadata.name).sort(),
  )
  const { items } = await send(200, 'GET', `${SLICES}?labelSelector=kubernetes.io/service-name=front`)
  assert.is(items.length, subsets.length)
})

test('a Service without a selector routes to manual Endpoints, matched by port name', async () => {
  const ports = [
    { name: 'http', port: 80 },
    { name: 'admin', port: 81 },
  ]
  await send(201, 'POST', '/services', object('Service', 'outside', { spec: { ports } }))
  await send(404, 'GET', '/endpoints/outside')
  const subset = { addresses: [{ ip: '192.0.2.7' }], ports: [{ name: 'http', port: 8080 }] }
  await send(201, 'POST', '/endpoints', object('Endpoints', 'outside', { subsets: [subset] }))
  const backends = () =>
    servicesOf(world.log.state)
      .find(({ name }) => name === 'outside')
      ?.ports.map(({ endpoints }) => endpoints.map(({ host }) => host))
  assert.equal(backends(), [[{ address: '192.0.2.7', port: 8080 }], []])
  await send(200, 'DELETE', '/endpoints/outside')
  assert.equal(backends(), [[], []])
})

test('manual Endpoints default to TCP, and are deleted with their Service', async () => {
  await send(201, 'POST', '/services', object('Service', 'gone', { spec: { ports: [{ port: 80 }] } }))
  const subsets = [{ addresses: [{ ip: '192.0.2.8' }], ports: [{ port: 8080 }] }]
  const written = (await send(
    201,
    'POST',
    '/endpoints',
    object('Endpoints', 'gone', { subsets }),
  )) as Endpoints
  assert.equal(written.subsets?.[0]?.ports, [{ port: 8080, protocol: 'TCP' }])
  await send(200, 'DELETE', '/services/gone')
  await send(404, 'GET', '/endpoints/gone')
})

test('a Service whose selector matches no pod has one empty EndpointSlice', async () => {
  const fields = { spec: { selector: { app: 'nosuch' }, ports: [{ port: 80 }] } }
  await send(201, 'POST', '/services', object('Service', 'empty', fields))
  const { items } = await send(200, 'GET', `${SLICES}?labelSelector=kubernetes.io/service-name=empty`)
  const [slice] = items as unknown as readonly JsonMap[]
  assert.is(items.length, 1)
  assert.equal([slice?.endpoints, slice?.ports], [null, null])
})

test('the Endpoints of a Service with a selector are read-only, and loopback addresses are rejected', async () => {
  const subsets = [{ addresses: [{ ip: '127.0.0.1' }], ports: [{ port: 1 }] }]
  await send(403, 'PUT', '/endpoints/front', object('Endpoints', 'front', { subsets }))
  await send(422, 'POST', '/endpoints', object('Endpoints', 'local', { subsets }))
})

test.run()
