/** Services that clients create, and the implicit Services of workloads with ports. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { servicesOf } from '../../../../../scheduler/index.ts'
import { closeAll, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { spec } from '../../../../harness/api/world.ts'
import { object, sender } from './core.ts'

const cluster = await startApiCluster(['ash', 'birch'])
const send = sender(cluster)
const { world } = cluster
const service = (name: string, fields: object) => object('Service', name, { spec: fields })

test.after(closeAll)

test('a Service routes to the selected pods through a named targetPort', async () => {
  const [container] = spec('web').pod.containers
  const ports = [{ name: 'http', container: 8080, host: null, protocol: 'tcp' as const }]
  const pod = { labels: { app: 'web' }, containers: [{ ...container!, ports }] }
  world.apply(spec('web', { count: 2, pod }))
  world.settle()
  const ofPorts = [{ port: 80, targetPort: 'http' }]
  await send(201, 'POST', '/services', service('front', { selector: { app: 'web' }, ports: ofPorts }))
  const front = servicesOf(world.log.state).find(({ name }) => name === 'front')
  assert.is(front?.members.length, 2)
  assert.is(front?.ports[0]?.endpoints.length, 2)
})

test('a workload with service ports from another API appears as a Service that can be updated and deleted', async () => {
  const own = {
    ports: [{ name: 'main', port: 80, targetPort: 80, protocol: 'tcp', nodePort: 9090 }],
  } as const
  world.apply(spec('api', { service: own }))
  world.settle()
  const { spec: shown } = await send(200, 'GET', '/services/api')
  assert.is(shown.type, 'NodePort')
  assert.equal(shown.selector, { 'pod.workload': 'api' })
  assert.equal(shown.ports, [{ name: 'main', port: 80, targetPort: 80, protocol: 'TCP', nodePort: 9090 }])
  const changed = { ...shown, ports: [{ port: 81, targetPort: 80 }] }
  await send(200, 'PUT', '/services/api', service('api', changed))
  assert.is(world.log.state.workloads.get('api')?.spec.service?.ports?.[0]?.port, 81)
  await send(200, 'DELETE', '/services/api')
  assert.is(world.log.state.workloads.get('api')?.spec.service, undefined)
  await send(404, 'GET', '/services/api')
  // `kubectl expose` creates such a Service.
  await send(
    201,
    'POST',
    '/services',
    service('api', { selector: { 'pod.workload': 'api' }, ports: [{ port: 80 }] }),
  )
  assert.is(servicesOf(world.log.state).find(({ name }) => name === 'api')?.members.length, 1)
})

test('a LoadBalancer has the node addresses as ingress, and none while its port is in use', async () => {
  const balancer = { type: 'LoadBalancer', selector: { app: 'web' }, ports: [{ port: 8088 }] }
  const first = await send(201, 'POST', '/services', service('one', balancer))
  const { ingress = [] } = (first.status as { loadBalancer: { ingress?: object[] } }).loadBalancer
  assert.is(ingress.length, 2)
  const second = await send(201, 'POST', '/services', service('two', balancer))
  assert.equal(second.status, { loadBalancer: {} })
})

test('changing the type to ClusterIP keeps the cluster IP and releases the node ports', async () => {
  const { spec: before } = await send(200, 'GET', '/services/one')
  const after = await send(200, 'PUT', '/services/one', service('one', { ...before, type: 'ClusterIP' }))
  assert.is(after.spec.clusterIP, before.clusterIP)
  assert.equal(after.spec.ports, [{ port: 8088, targetPort: 8088, protocol: 'TCP' }])
})

test('a node port can be allocated to only one Service', async () => {
  const ports = [{ port: 80, nodePort: 30_080 }]
  await send(201, 'POST', '/services', service('first', { type: 'NodePort', ports }))
  const { message } = await send(422, 'POST', '/services', service('again', { type: 'NodePort', ports }))
  assert.is(
    message,
    'Service "again" is invalid: spec.ports[0].nodePort: Invalid value: 30080: provided port is already allocated',
  )
})

test("a NodePort must be in Kubernetes' range, but a LoadBalancer may use and write back any port", async () => {
  const ports = [{ port: 80, nodePort: 80 }]
  const { message } = await send(422, 'POST', '/services', service('low', { type: 'NodePort', ports }))
  assert.is(
    message,
    'Service "low" is invalid: spec.ports[0].nodePort: Invalid value: 80: provided port is not in the valid range. The range of valid ports is 30000-32767',
  )
  const balancer = await send(201, 'POST', '/services', service('lb', { type: 'LoadBalancer', ports }))
  const { status: _, ...sent } = balancer
  await send(200, 'PUT', '/services/lb', { ...sent, spec: { ...sent.spec, sessionAffinity: 'ClientIP' } })
})

test("invalid Services are rejected with Kubernetes' messages", async () => {
  const wrong = { type: 'ClusterIP', ports: [{ port: 0 }, { port: 1, name: 'a', nodePort: 30_000 }] }
  const { message } = await send(422, 'POST', '/services', service('bad', wrong))
  assert.is(
    message,
    'Service "bad" is invalid: [spec.ports[0].name: Required value, spec.ports[0].port: Invalid value: 0: must be between 1 and 65535, inclusive, ' +
      "spec.ports[0].targetPort: Invalid value: 0: must be between 1 and 65535, inclusive, spec.ports[1].nodePort: Forbidden: may not be used when `type` is 'ClusterIP']",
  )
})

test.run()
