/** The Docker events that state changes produce. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { eventsOf, type Removed } from '../../../../node/dialects/docker/events/view-events.ts'
import { container, id } from '../../scheduler/fixtures.ts'
import { DockerWorld } from './world.ts'

/** Returns the events of the last log entry, such as `container start web.1`. */
const lastEvents = ({ state, changes }: DockerWorld, removed: Removed = new Map()): readonly string[] =>
  changes
    .flatMap(change => eventsOf(state, change, removed))
    .map(({ Type, Action, Actor }) => `${Type} ${Action} ${Actor.Attributes.name ?? Actor.ID}`)

test('a container emits events for create, start, health, restart, stop and destroy', () => {
  const world = new DockerWorld().init('ash').apply({ count: 1 })
  assert.equal(lastEvents(world), ['service create web'])
  world.step()
  assert.equal(lastEvents(world), ['container create web.1'])
  world.run(world.slot('web.1'))
  assert.equal(lastEvents(world), ['network connect bridge', 'container start web.1'])
  world.report(world.slot('web.1'), { health: 'healthy' })
  assert.equal(lastEvents(world), ['container health_status: healthy web.1'])
  world.run({ ...world.slot('web.1'), restarts: 1 }, { runtimeId: 'another' })
  const again = ['network disconnect bridge', 'network connect bridge', 'container start web.1']
  assert.equal(lastEvents(world), ['container die web.1', ...again])
  world.ok({ type: 'workload/Remove', name: 'web' })
  assert.equal(lastEvents(world), ['service remove web'], 'a stop request emits no container event')
  world.report(world.slot('web.1'), { state: 'stopped' })
  const last = ['container stop web.1', 'container destroy web.1']
  assert.equal(lastEvents(world), ['container die web.1', 'network disconnect bridge', ...last])
})

test('a standalone container keeps its id after a rename, and emits network and volume events', () => {
  const world = new DockerWorld().init('ash')
  const mounts = [{ path: '/data', source: { volume: 'data' } }]
  const pod = {
    labels: {},
    keepContainers: true,
    containers: [container({ image: 'nginx', mounts })],
  } as const
  const ids = () =>
    world.changes
      .flatMap(change => eventsOf(world.state, change, new Map()))
      .filter(({ Type }) => Type === 'container')
      .map(({ Actor }) => Actor.ID)
  world.apply({ name: 'db', count: 1, pod })
  const [id] = ids()
  assert.equal(lastEvents(world), ['container create db'])
  world.step()
  assert.equal(lastEvents(world), ['volume create data'])
  world.run(world.slot('db.1'))
  const used = ['volume mount data', 'network connect bridge']
  assert.equal(lastEvents(world), [...used, 'container start db'])
  const { spec } = world.state.workloads.get('db')!
  const networks = [{ name: 'back', aliases: [] }]
  world.ok({ type: 'object/Put', spec: { type: 'stored', kind: 'network', name: 'back' }, checkIndex: 0 })
  assert.equal(lastEvents(world), ['network create back'])
  world.ok({ type: 'workload/Apply', spec: { ...spec, networks }, checkIndex: null })
  assert.equal(lastEvents(world), ['network disconnect bridge', 'network connect back'])
  world.ok({ type: 'workload/Rename', name: 'db', to: 'store' })
  assert.equal(lastEvents(world), ['container rename store'])
  assert.equal(ids(), [id])
  world.end(world.slot('store.1'), 0)
  assert.equal(lastEvents(world), ['container die store', 'network disconnect back', 'volume unmount data'])
  world.ok({ type: 'workload/Remove', name: 'store' })
  assert.equal(lastEvents(world), ['container destroy store'])
  world.ok({ type: 'object/Remove', key: 'network/back', checkIndex: null })
  assert.equal(lastEvents(world), ['network destroy back'])
})

test('removing a running standalone container emits destroy only after it exits', () => {
  const world = new DockerWorld().init('ash')
  const pod = { labels: {}, keepContainers: true, containers: [container({ image: 'nginx' })] } as const
  world.apply({ name: 'db', count: 1, pod }).step()
  world.run(world.slot('db.1'))
  const removed: Removed = new Map()
  const running = world.slot('db.1')
  world.ok({ type: 'workload/Remove', name: 'db' })
  assert.equal(lastEvents(world, removed), [])
  world.report(running, { state: 'stopped' })
  assert.equal(lastEvents(world, removed), [
    'container die db',
    'network disconnect bridge',
    'container stop db',
    'container destroy db',
  ])
})

test('a die event has the exit code and a timestamp', () => {
  const world = new DockerWorld().init('ash').apply({ count: 1 })
  world.step()
  world.run(world.slot('web.1')).end(world.slot('web.1'), 7)
  const [change] = world.changes
  const [event] = eventsOf(world.state, change!, new Map())
  assert.is(event?.Actor.Attributes.exitCode, '7')
  assert.is(event?.time, Math.floor(world.nowMs / 1_000))
  assert.equal([event?.status, event?.id, event?.from], ['die', event?.Actor.ID, 'nginx'])
})

test('node failure and drain emit events with the old and new values, and leave emits remove', () => {
  const world = new DockerWorld().init('ash', 'birch')
  assert.equal(lastEvents(world), ['node create birch'])
  const changed = () => eventsOf(world.state, world.changes[0]!, new Map())[0]?.Actor.Attributes
  world.verdict('birch', 'dead')
  assert.equal(changed(), { name: 'birch', 'state.new': 'down', 'state.old': 'ready' })
  world.verdict('birch', 'alive').ok({ type: 'node/Drain', id: id('birch') })
  assert.equal(changed(), { name: 'birch', 'availability.new': 'drain', 'availability.old': 'active' })
  world.ok({ type: 'node/Leave', id: id('birch') })
  assert.equal(lastEvents(world), ['node remove birch'])
})

test('a status change that Docker does not show emits no event', () => {
  const world = new DockerWorld().init('ash').apply({ count: 1 })
  world.step()
  world.run(world.slot('web.1')).report(world.slot('web.1'), { reason: 'busy' })
  assert.ok(world.changes.length > 0, 'the row has changed')
  assert.equal(lastEvents(world), [])
})

test.run()
