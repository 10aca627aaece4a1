/** Endpoints and EndpointSlices: what the cluster makes of Services, and what clients write for those without a selector. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { servicesOf } from '../../../../../scheduler/index.ts'
import { closeAll, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { spec } from '../../../../harness/api/world.ts'
import { object, sender } from './core.ts'

const made = await startApiCluster(['ash', 'birch'])
const send = sender(made)
const { world } = made
const SLICES = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices'

type Subset = { readonly addresses?: readonly JsonMap[]; readonly ports?: readonly JsonMap[] }
type Whole = { readonly subsets?: readonly Subset[] }

test.after(closeAll)

test('the pods of a Service are its Endpoints, with their names and nodes', async () => {
  const [container] = spec('web').pod.containers
  const ports = [{ name: 'http', container: 8080, host: null, protocol: 'tcp' as const }]
  world.apply(
    spec('web', { count: 2, pod: { labels: { app: 'web' }, containers: [{ ...container!, ports }] } }),
  )
  world.settle()
  const fields = { spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 'http' }] } }
  await send(201, 'POST', '/services', object('Service', 'front', fields))
  const { subsets = [] } = (await send(200, 'GET', '/endpoints/front')) as Whole
  const places = subsets.flatMap(({ addresses = [] }) => addresses)
  assert.equal(places.map(({ nodeName }) => nodeName).sort(), ['ash', 'birch'])
  const pods = await send(200, 'GET', '/pods')
  assert.equal(
    places.map(({ targetRef }) => (targetRef as JsonMap).name).sort(),
    pods.items.map(({ metadata }) => metadata.name).sort(),
  )
  const { items } = await send(200, 'GET', `${SLICES}?labelSelector=kubernetes.io/service-name=front`)
  assert.is(items.length, subsets.length)
})

test('a Service without a selector leads to the Endpoints that a client writes, each port to its own', async () => {
  const ports = [
    { name: 'http', port: 80 },
    { name: 'admin', port: 81 },
  ]
  await send(201, 'POST', '/services', object('Service', 'outside', { spec: { ports } }))
  await send(404, 'GET', '/endpoints/outside')
  const subset = { addresses: [{ ip: '192.0.2.7' }], ports: [{ name: 'http', port: 8080 }] }
  await send(201, 'POST', '/endpoints', object('Endpoints', 'outside', { subsets: [subset] }))
  const placesOf = () =>
    servicesOf(world.log.state)
      .find(({ name }) => name === 'outside')
      ?.ports.map(({ endpoints }) => endpoints.map(({ host }) => host))
  assert.equal(placesOf(), [[{ address: '192.0.2.7', port: 8080 }], []])
  await send(200, 'DELETE', '/endpoints/outside')
  assert.equal(placesOf(), [[], []])
})

test('Endpoints of a client have the protocol TCP unless they say otherwise, and go with their Service', async () => {
  await send(201, 'POST', '/services', object('Service', 'gone', { spec: { ports: [{ port: 80 }] } }))
  const subsets = [{ addresses: [{ ip: '192.0.2.8' }], ports: [{ port: 8080 }] }]
  const written = (await send(201, 'POST', '/endpoints', object('Endpoints', 'gone', { subsets }))) as Whole
  assert.equal(written.subsets?.[0]?.ports, [{ port: 8080, protocol: 'TCP' }])
  await send(200, 'DELETE', '/services/gone')
  await send(404, 'GET', '/endpoints/gone')
})

test('a Service whose selector means no pod has one EndpointSlice without places', async () => {
  const fields = { spec: { selector: { app: 'nosuch' }, ports: [{ port: 80 }] } }
  await send(201, 'POST', '/services', object('Service', 'empty', fields))
  const { items } = await send(200, 'GET', `${SLICES}?labelSelector=kubernetes.io/service-name=empty`)
  const [slice] = items as unknown as readonly JsonMap[]
  assert.is(items.length, 1)
  assert.equal([slice?.endpoints, slice?.ports], [null, null])
})

test('nobody writes the Endpoints of a Service with a selector, and none lead to the node itself', async () => {
  const subsets = [{ addresses: [{ ip: '127.0.0.1' }], ports: [{ port: 1 }] }]
  await send(403, 'PUT', '/endpoints/front', object('Endpoints', 'front', { subsets }))
  await send(422, 'POST', '/endpoints', object('Endpoints', 'local', { subsets }))
})

test.run()
