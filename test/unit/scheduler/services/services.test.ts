/** Service views are correct after every change, and unchanged views keep their identity. */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  isReady,
  type ObjectSpec,
  restoreState,
  type ServicePort,
  type ServiceView,
  servicesOf,
  snapshotOf,
} from '../../../../scheduler/index.ts'
import { type Action, actions, startCluster } from '../arbitrary.ts'
import { constraint, container, spec, World } from '../fixtures.ts'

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
const put = (object: ObjectSpec) => ({ type: 'object/Put', spec: object, checkIndex: null }) as const

const act = (name: string, run: (world: World) => void): Action =>
  ({ name, run, toString: () => name }) as Action

const ports = fc.constantFrom(
  [],
  [port()],
  [port({ nodePort: null })],
  [port({ nodePort: 30_001 }), port({ name: 'b', port: 81, nodePort: null })],
)
const selectors = fc.constantFrom([constraint('app', '==', 'web')], [constraint('app', '!=', 'web')], [])

/** Random actions that create, change and remove services while pods and nodes change. */
const steps = fc.oneof(
  { weight: 4, arbitrary: actions },
  {
    weight: 1,
    arbitrary: fc
      .tuple(fc.constantFrom('web', 'api', 'db'), ports, selectors)
      .map(([name, own, selector]) =>
        act(`put service ${name}`, w => w.do(put({ type: 'service', name, ports: own, selector }))),
      ),
  },
  {
    weight: 1,
    arbitrary: fc
      .constantFrom('web', 'api', 'db')
      .map(name =>
        act(`remove service ${name}`, w =>
          w.do({ type: 'object/Remove', key: `service/${name}`, checkIndex: null }),
        ),
      ),
  },
  {
    weight: 2,
    arbitrary: fc.tuple(ports, fc.constantFrom({}, { app: 'web' }, { app: 'x' })).map(([own, labels]) =>
      act(`apply web with ${own.length} ports`, w => {
        const pod = { labels, containers: [container()] }
        const one = { ...spec({ count: 3, pod }), service: { ports: own } }
        w.do({ type: 'workload/Apply', spec: one, checkIndex: null })
      }),
    ),
  },
  {
    weight: 1,
    arbitrary: fc.constant(act('rename web', w => w.do({ type: 'workload/Rename', name: 'web', to: 'job' }))),
  },
)

const checkUnique = (values: readonly unknown[]): void =>
  assert.is(new Set(values).size, values.length, values.join(' '))

test('a service is marked as stopped when its workload is stopped or scaled to zero', () => {
  const world = new World().init('ash').ok(setNetwork)
  const service = { ports: [port()] }
  const stoppedOf = () => servicesOf(world.state).map(({ isStopped }) => isStopped)
  world.ok({ type: 'workload/Apply', spec: { ...spec({ name: 'web' }), service }, checkIndex: null })
  assert.equal(stoppedOf(), [undefined])
  world.ok({ type: 'workload/Stop', name: 'web' })
  assert.equal(stoppedOf(), [true])
  world.ok({ type: 'workload/Restart', name: 'web' }).ok({ type: 'workload/Scale', name: 'web', count: 0 })
  assert.equal(stoppedOf(), [true])
})

test('cached views equal freshly computed ones, and contain only ready pods on live nodes', () => {
  fc.assert(
    fc.property(fc.array(steps, { minLength: 10, maxLength: 50 }), list => {
      const world = startCluster(new World()).ok(setNetwork)
      for (const { run } of list) {
        run(world)
        const { state } = world
        const views = servicesOf(state)
        assert.equal(views, servicesOf(restoreState(structuredClone(snapshotOf(state)))))
        checkUnique(views.flatMap(({ address }) => address ?? []))
        checkUnique(views.flatMap(view => view.ports.flatMap(one => one.nodePort ?? []).map(String)))
        for (const { pod: id } of views.flatMap(({ members }) => members)) {
          const pod = state.pods.get(id)!
          assert.ok(isReady(pod) && pod.desired === 'running')
          assert.is(state.nodes.get(pod.node)!.state, 'alive')
        }
      }
    }),
    { numRuns: 100, seed: 6 },
  )
})

test('a change of one pod rebuilds only the views of its services', () => {
  const world = new World().init('ash', 'birch').ok(setNetwork)
  for (const name of ['web', 'api'])
    world.apply({ name, count: 2, pod: { labels: { app: name }, containers: [container()] } })
  world.ok(put({ type: 'service', name: 'front', selector: [constraint('app', '==', 'web')] })).settle()
  const before = servicesOf(world.state)
  assert.is(servicesOf(world.state), before)
  const changed = (): readonly string[] => {
    const known = new Set<ServiceView>(before)
    return servicesOf(world.state).flatMap(view => (known.has(view) ? [] : view.name))
  }
  world.report(world.slot('web.1'), { reason: 'still fine' })
  assert.equal(changed(), [], 'an irrelevant report rebuilds no view')
  world.report(world.slot('web.1'), { health: 'unhealthy' })
  assert.equal(changed(), ['front', 'web'])
})

test('an endpoint uses the port of its protocol, and omits a host port bound to loopback', () => {
  const world = new World().init('ash').ok(setNetwork)
  const dns = { name: 'dns', container: 53, host: 5_300, protocol: 'udp' } as const
  const tcp = { name: 'dns-tcp', container: 53, host: 5_301, protocol: 'tcp' } as const
  const admin = {
    name: 'admin',
    container: 80,
    host: 5_302,
    protocol: 'tcp',
    hostAddress: '127.0.0.1',
  } as const
  const service = {
    ports: [port({ port: 53, targetPort: 53 }), port({ name: 'admin', targetPort: 'admin' })],
  }
  const one = { ...spec({ count: 1 }, { ports: [dns, tcp, admin] }), service }
  world.ok({ type: 'workload/Apply', spec: one, checkIndex: null }).settle()
  const hosts = (): readonly unknown[] =>
    servicesOf(world.state)[0]!.ports.map(({ endpoints }) =>
      endpoints.map(({ own, host }) => [own, host?.port]),
    )
  assert.equal(hosts(), [[[null, 5_301]], []])
  world.report(world.slot('web.1'), { address: '10.80.1.2' })
  assert.equal(hosts(), [
    [[{ address: '10.80.1.2', port: 53 }, 5_301]],
    [[{ address: '10.80.1.2', port: 80 }, undefined]],
  ])
})

test.run()
