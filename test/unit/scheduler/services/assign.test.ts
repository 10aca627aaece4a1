/** Allocation of the virtual IP addresses and node ports of services. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type ObjectSpec,
  type ServicePort,
  type ServiceSpec,
  servicesOf,
} from '../../../../scheduler/index.ts'
import { type Act, spec, World } from '../fixtures.ts'

const port = (facts: Partial<ServicePort> = {}): ServicePort => ({
  name: 'http',
  port: 80,
  targetPort: 80,
  protocol: 'tcp',
  ...facts,
})
const setNetwork = {
  type: 'cluster/SetNetwork',
  network: { pods: '10.80.0.0/14', services: '10.84.0.0/16' },
} as const
const workload = (name: string, service?: ServiceSpec): Act => ({
  type: 'workload/Apply',
  spec: { ...spec({ name, count: 1 }), ...(service ? { service } : {}) },
  checkIndex: null,
})
const object = (name: string, service: ServiceSpec = {}): Act => ({
  type: 'object/Put',
  spec: { type: 'service', name, ...service } as ObjectSpec,
  checkIndex: null,
})
const viewOf = ({ state }: World, name: string) => servicesOf(state).find(view => view.name === name)!
const rejectionMessage = (world: World, act: Act): string => {
  const outcome = world.do(act)
  return outcome.ok ? 'ok' : outcome.refusal.message
}

test('a service with ports keeps its address across changes and a rename', () => {
  const world = new World()
    .init('ash')
    .ok(setNetwork)
    .ok(workload('web', { ports: [port()] }))
  const { address } = viewOf(world, 'web')
  assert.match(address!, /^10\.84\.\d+\.\d+$/)
  world.ok(workload('web', { ports: [port({ port: 81 })] }))
  world.ok({ type: 'workload/Rename', name: 'web', to: 'shop' })
  assert.is(viewOf(world, 'shop').address, address)
  world.ok(object('web', { ports: [port()] }))
  assert.is.not(viewOf(world, 'web').address, address, 'the address is in use under the new name')
  world.ok({ type: 'workload/Remove', name: 'shop' }).ok(workload('shop', { ports: [port()] }))
  assert.ok(viewOf(world, 'shop').address)
})

test('a service without ports, or a headless one, has no address', () => {
  const world = new World().init('ash').ok(setNetwork).ok(workload('plain')).ok(workload('bare', {}))
  world.ok(workload('headless', { ports: [port()], address: 'none' })).ok(object('alias'))
  for (const { name, address } of servicesOf(world.state)) assert.is(address, null, name)
  world.ok(workload('headless', { ports: [port()] }))
  assert.ok(viewOf(world, 'headless').address)
  world.ok(workload('headless', {}))
  assert.not('assigned' in world.state.workloads.get('headless')!)
})

test('a requested address must be free and in the service CIDR', () => {
  const world = new World().init('ash')
  const act = object('db', { ports: [port()], address: '10.84.3.7' })
  assert.is(rejectionMessage(world, act), 'address: the cluster has no addresses for services yet')
  world.ok(setNetwork).ok(act)
  assert.is(viewOf(world, 'db').address, '10.84.3.7')
  const request = (address: string) => rejectionMessage(world, workload('web', { ports: [port()], address }))
  assert.is(request('10.84.3.7'), 'service.address: 10.84.3.7 is the address of service db')
  for (const address of ['10.84.0.53', '10.84.255.255', '10.1.1.1'])
    assert.is(
      request(address),
      `service.address: ${address} is not one of 10.84.1.0 to 10.84.255.254, which services have`,
    )
})

test('existing services get addresses when the cluster network is configured', () => {
  const world = new World().init('ash').ok(workload('web', { ports: [port({ nodePort: null })] }))
  world.ok(object('prod/db', { ports: [port()] }))
  const before = viewOf(world, 'web')
  assert.is(before.address, null)
  const eventCount = world.events.length
  world.ok(setNetwork)
  assert.ok(viewOf(world, 'web').address)
  assert.ok(viewOf(world, 'prod/db').address)
  assert.is(viewOf(world, 'web').ports[0]!.nodePort, before.ports[0]!.nodePort)
  assert.equal(
    world.events.slice(eventCount).map(({ subject }) => subject),
    ['cluster'],
  )
})

test('a dynamic node port is allocated once, and shared by TCP and UDP', () => {
  const dns = [port({ name: 'udp', port: 53, protocol: 'udp', nodePort: null })]
  const world = new World()
    .init('ash')
    .ok(setNetwork)
    .ok(object('dns', { ports: dns }))
  const [first] = viewOf(world, 'dns').ports
  assert.ok(first!.nodePort! >= 30_000 && first!.nodePort! <= 32_767)
  world.ok(object('dns', { ports: [port({ name: 'tcp', port: 53, nodePort: null }), ...dns] }))
  assert.equal(
    viewOf(world, 'dns').ports.map(({ nodePort }) => nodePort),
    [first!.nodePort, first!.nodePort],
  )
  world.ok(object('dns', { ports: [port({ port: 53 })] }))
  assert.is(viewOf(world, 'dns').ports[0]!.nodePort, null)
})

test('a node port has one owner, whom the rejection names', () => {
  const world = new World().init('ash').ok(setNetwork)
  world.ok(workload('web', { ports: [port({ nodePort: 8_080 })] }))
  const request = (facts: Partial<ServicePort>) =>
    rejectionMessage(world, object('api', { ports: [port(), port({ name: 'b', port: 81, ...facts })] }))
  assert.is(
    request({ nodePort: 8_080 }),
    'ports[1].nodePort: port 8080/tcp leads to service web on every node',
  )
  assert.is(request({ nodePort: 8_080, protocol: 'udp' }), 'ok')
  assert.is(request({ nodePort: 7_701 }), 'ports[1].nodePort: port 7701/tcp is in use by node ash itself')
  world.apply({ name: 'old', count: 1 }, { ports: [{ name: 'a', container: 80, host: 90, protocol: 'tcp' }] })
  world.settle()
  assert.is(request({ nodePort: 90 }), 'ports[1].nodePort: port 90/tcp belongs to old.1 on node ash')
  const published = { ports: [port({ nodePort: 90 })] }
  assert.is(
    rejectionMessage(world, workload('old', published)),
    'ok',
    "the workload's own pods release the port",
  )
})

test('a service object and a workload with a service cannot share a name', () => {
  const world = new World()
    .init('ash')
    .ok(setNetwork)
    .ok(workload('web', { ports: [port()] }))
    .ok(workload('api'))
  assert.is(
    rejectionMessage(world, object('web')),
    'name: workload web has a service of its own by this name',
  )
  world.ok(object('api'))
  assert.is(viewOf(world, 'api').source, 'service')
  assert.match(rejectionMessage(world, workload('api', {})), 'service: service/api exists and has the name')
  world.refused({ type: 'workload/Rename', name: 'web', to: 'api' }, 'E_CONFLICT')
  world.ok({ type: 'workload/Remove', name: 'api' })
  world.refused({ type: 'workload/Rename', name: 'web', to: 'api' }, 'E_CONFLICT')
})

test('a rollback is rejected if another service has since taken its node port', () => {
  const world = new World().init('ash').ok(setNetwork)
  const previous = spec({ count: 1 }, { image: 'a' })
  const act = (facts: object) =>
    ({ type: 'workload/Apply', spec: { ...previous, ...facts }, checkIndex: null }) as const
  world.ok(act({ service: { ports: [port({ nodePort: 8_080 })] } }))
  world
    .ok(act({ pod: spec({}, { image: 'b' }).pod }))
    .ok(object('api', { ports: [port({ nodePort: 8_080 })] }))
  world.refused({ type: 'workload/Rollback', name: 'web', version: 1 }, 'E_INVALID')
})

test.run()
