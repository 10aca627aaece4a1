import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { constraint, id, nodeFacts, spec, World } from '../fixtures.ts'

/** The events of one step, as `tutti events` prints them. */
const eventsDuring = (world: World, act: () => unknown): readonly string[] => {
  const count = world.events.length
  act()
  return world.events
    .slice(count)
    .map(({ subject, verb, text }) => `${subject} ${verb}${text && `: ${text}`}`)
}

test('each assigned event names the node, even in a plan that records no candidates', () => {
  const world = new World().init('ash', 'birch').apply({ count: 200 })
  const texts = new Set(eventsDuring(world, () => world.step()).map(text => text.split(': ')[1]))
  assert.equal(texts, new Set(['to ash (scale)', 'to birch (scale)']))
})

// Scripts filter by these subjects and verbs, so they must not change.
test('each command produces events for what it changed', () => {
  const world = new World()
  const steps: readonly (readonly [act: () => unknown, ...events: string[]])[] = [
    [
      () => world.init('ash', 'birch'),
      'cluster initialised: demo by node ash',
      'node/ash joined: as the first node',
      'token/t1 created: join token',
      'node/birch joined: at 10.0.0.20 with token t1',
    ],
    [() => world.ok({ type: 'cluster/SetVoters', votersMax: 3 }), 'cluster changed: at most 3 nodes vote'],
    [
      () => world.ok({ type: 'cluster/SetZoneLoss', waitMs: 60_000 }),
      'cluster changed: the pods of a lost zone are rescheduled after 60 s',
    ],
    [
      () => world.ok({ type: 'cluster/SetZoneLoss', waitMs: null }),
      'cluster changed: the pods of a lost zone are not rescheduled',
    ],
    [
      () => world.ok({ type: 'cluster/SetRegionLoss', waitMs: 0 }),
      'cluster changed: the pods of a lost region are rescheduled after 0 s',
    ],
    [
      () => world.apply({ count: 2 }).step(),
      'workload/web created: service, 2 desired',
      'pod/web.1 assigned: to birch (scale)',
      'pod/web.2 assigned: to ash (scale)',
    ],
    [
      () => world.report(world.slot('web.1'), { state: 'running', health: 'healthy' }),
      'pod/web.1 running',
      'pod/web.1 healthy',
    ],
    [
      () => world.report(world.slot('web.1'), { health: 'unhealthy', restarts: 2, reason: 'exit code 1' }),
      'pod/web.1 restarted: exit code 1',
      'pod/web.1 unhealthy: exit code 1',
    ],
    [() => world.ok({ type: 'workload/Scale', name: 'web', count: 1 }), 'workload/web scaled: from 2 to 1'],
    [() => world.apply({ count: 3 }), 'workload/web changed: its pods keep running'],
    [() => world.apply({ count: 1 }, { image: 'nginx:2' }), 'workload/web changed: its pods are replaced'],
    [() => world.ok({ type: 'workload/Stop', name: 'web' }), 'workload/web stopped'],
    [
      () => world.ok({ type: 'workload/Restart', name: 'web' }).ok({ type: 'workload/Restart', name: 'web' }),
      'workload/web started',
      'workload/web restarted',
    ],
    [
      () => world.settle(),
      'pod/web.2 retired: scaled down to 1',
      'pod/web.1 retired: replaced by generation 4',
      'pod/web.1 stopped: replaced by generation 4',
      'pod/web.2 stopped: scaled down to 1',
      'pod/web.1 assigned: to birch (update)',
      'pod/web.1 running',
      'workload/web updated: all pods have the version of generation 4',
    ],
    [
      () =>
        world
          .apply({ name: 'stuck', place: { ...spec().place, constraints: [constraint('disk', 'exists')] } })
          .step(),
      'workload/stuck created: service, 3 desired',
      'pod/stuck.1 pending: no node fits: 2 nodes lack label disk',
      'pod/stuck.2 pending: no node fits: 2 nodes lack label disk',
      'pod/stuck.3 pending: no node fits: 2 nodes lack label disk',
    ],
    [
      () => world.ok({ type: 'node/Drain', id: id('ash') }).ok({ type: 'node/Activate', id: id('ash') }),
      'node/ash drained',
      'node/ash activated',
    ],
    [
      () => world.ok({ type: 'node/Drain', id: id('ash'), ailing: 'its disk is slow' }),
      'node/ash drained: its disk is slow',
    ],
    [
      () =>
        world
          .ok({ type: 'node/SetDisk', id: id('birch'), problem: 'full' })
          .ok({ type: 'node/SetDisk', id: id('birch'), problem: null }),
      'node/birch disk: its disk is full: it gets no new pods',
      'node/birch disk: its disk has recovered, and it accepts new pods',
    ],
    [
      () =>
        world
          .ok({ type: 'node/Stop', id: id('birch'), keepPodsMs: 60_000 })
          .ok({ type: 'node/Update', node: nodeFacts('birch') }),
      'node/birch stopped: it is expected back: its pods are kept for 60 s',
      'node/birch alive: it is running again',
    ],
    [
      () => world.ok({ type: 'node/Stop', id: id('birch'), keepPodsMs: 0 }).verdict('birch', 'dead'),
      'node/birch stopped: its pods stop too, and are rescheduled',
      'node/birch dead: no answer',
    ],
    [
      () =>
        world
          .ok({ type: 'node/Update', node: nodeFacts('birch') })
          .ok({ type: 'node/Update', node: nodeFacts('birch', { address: '10.1.1.1' }) }),
      'node/birch alive: it is reachable again',
      'node/birch changed: now at 10.1.1.1',
    ],
    [() => world.ok({ type: 'node/Leave', id: id('birch') }), 'node/birch left'],
    [() => world.ok({ type: 'token/Revoke', id: 't1' }), 'token/t1 revoked'],
    [() => world.ok({ type: 'workload/Remove', name: 'web' }), 'workload/web removed'],
  ]
  for (const [act, ...events] of steps) assert.equal(eventsDuring(world, act), events)
})

test.run()
