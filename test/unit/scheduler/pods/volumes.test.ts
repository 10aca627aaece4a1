/** Pods are placed on the nodes that hold their volumes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { explain, type MountSource, type ObjectSpec, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { container, id, World } from '../fixtures.ts'

const mounting = (source: MountSource) => ({ mounts: [{ path: '/data', source }] })
const DATA = mounting({ volume: 'data' })
const OWN_DATA = mounting({ volume: 'data', perSlot: true })

const start = (facts: Partial<WorkloadSpec> = {}, one: object = DATA): World =>
  new World()
    .init('ash', 'birch', 'cedar')
    .apply({ name: 'db', count: 1, ...facts }, one)
    .settle()

const nodesOf = (world: World, workload = 'db'): readonly string[] =>
  world
    .running(workload)
    .sort((a, b) => a.slot - b.slot)
    .map(pod => world.state.nodes.get(pod.node)!.name)

const homeOf = (world: World, volume: string): string | null => {
  const spec = world.state.objects.get(`volume/${volume}`)?.spec
  return spec?.type === 'volume' && spec.node !== null ? world.state.nodes.get(spec.node)!.name : null
}

const reasonsOf = (world: World, workload = 'db'): readonly string[] =>
  world.state.workloads.get(workload)!.pending.map(({ reason }) => reason)

const put = (world: World, name: string, facts: Partial<ObjectSpec>): World =>
  world.ok({
    type: 'object/Put',
    spec: { type: 'volume', name, node: null, ...facts } as ObjectSpec,
    checkIndex: null,
  })

test('the first pod creates the volume, and all other pods that mount it run on the same node', () => {
  const world = start({ count: 3 })
  const [home] = nodesOf(world)
  assert.equal(nodesOf(world), [home, home, home])
  assert.is(homeOf(world, 'data'), home)
  world.apply({ name: 'backup', kind: 'batch', count: 1 }, DATA).step()
  assert.is(world.slot('backup.1').node, id(home!))
})

test('the volume is in the namespace of the workload, and outlives it', () => {
  const world = start({ name: 'prod/db' })
  const home = homeOf(world, 'prod/data')
  assert.ok(home, 'the volume is on a node')
  world.ok({ type: 'workload/Remove', name: 'prod/db' }).settle()
  assert.is(homeOf(world, 'prod/data'), home)
  for (let round = 0; round < 5; round++) {
    world.apply({ name: 'prod/db', count: 1 }, DATA).settle()
    assert.equal(nodesOf(world, 'prod/db'), [home])
    world.ok({ type: 'workload/Remove', name: 'prod/db' }).settle()
  }
})

test('an anonymous volume is removed only with an automatically removed container', () => {
  const anonymous = 'ab'.repeat(32)
  const kept = { labels: {}, keepContainers: true } as const
  const mounts = [anonymous, 'data'].map(volume => ({ path: `/${volume}`, source: { volume } }))
  for (const ttl of [{ ttlAfterEndMs: 0 }, {}]) {
    const world = new World().init('ash')
    const pod = { ...kept, containers: [container({ mounts })] }
    world.apply({ name: 'job', count: 1, pod, ...ttl }).settle()
    assert.is(homeOf(world, anonymous), 'ash')
    world.ok({ type: 'workload/Remove', name: 'job' }).settle()
    assert.is(world.state.objects.has(`volume/${anonymous}`), !('ttlAfterEndMs' in ttl))
    assert.is(homeOf(world, 'data'), 'ash')
  }
})

test('each slot may have a volume of its own', () => {
  const world = start({ count: 3 }, OWN_DATA)
  assert.is(new Set(nodesOf(world)).size, 3, 'the pods are spread')
  assert.equal(
    [1, 2, 3].map(slot => homeOf(world, `data-db.${slot}`)),
    nodesOf(world),
  )
  const before = nodesOf(world)
  world.ok({ type: 'workload/Stop', name: 'db' }).settle()
  world.ok({ type: 'workload/Restart', name: 'db' }).settle()
  assert.equal(nodesOf(world), before)
  assert.is(world.do({ type: 'workload/Rename', name: 'db', to: 'sql' }).ok, false)
})

test('a shared volume binds no pod to a node', () => {
  const world = new World().init('ash', 'birch', 'cedar')
  put(world, 'data', { shared: true } as Partial<ObjectSpec>)
  world.apply({ name: 'db', count: 3 }, DATA).settle()
  assert.is(new Set(nodesOf(world)).size, 3)
  assert.is(homeOf(world, 'data'), null)
})

test('a pod with a volume is not replaced while its node is dead, and resumes when the node returns', () => {
  const world = start()
  const { id: pod, node } = world.slot('db.1')
  const home = world.state.nodes.get(node)!.name
  world.verdict(home, 'dead')
  world.step()
  assert.equal(reasonsOf(world), [
    `its volume data is on node ${home}, which is dead: it waits for that node`,
  ])
  assert.is(world.nextPlan(), null, 'the reason is written once')
  const explanation = explain(world.state, 'db.1', world.nowMs)?.sentences.join(' ') ?? ''
  assert.match(explanation, /is dead, and only it has the volume data: db\.1 resumes when \w+ is back/)
  assert.is(world.slot('db.1').id, pod)
  world.verdict(home, 'alive').settle()
  assert.is(world.slot('db.1').id, pod, 'the same pod keeps running')
  assert.equal(reasonsOf(world), [])
})

test('a slot waits for the node of its volume when that node is stopped or has left', () => {
  const world = start()
  const home = homeOf(world, 'data')!
  world.ok({ type: 'workload/Stop', name: 'db' }).settle()
  world.ok({ type: 'node/Stop', id: id(home), keepPodsMs: 60_000 })
  world.ok({ type: 'workload/Restart', name: 'db' })
  world.step()
  const reason = `its volume data is on node ${home}, which is stopped: it waits for that node`
  assert.equal(reasonsOf(world), [reason])
  const explanation = explain(world.state, 'db.1', world.nowMs)
  assert.ok(
    explanation?.type === 'slot' && explanation.pendingReason === reason,
    'explain gives the same reason',
  )
  world.ok({ type: 'node/Leave', id: id(home) })
  world.step()
  assert.match(reasonsOf(world)[0]!, /has left the cluster: move the volume to another node, or remove it$/)
  const other = ['ash', 'birch', 'cedar'].find(name => name !== home)!
  put(world, 'data', { node: id(other) } as Partial<ObjectSpec>).settle()
  assert.equal(nodesOf(world), [other])
})

test('an update of a pod with a volume stops the old pod first, so two pods never write at once', () => {
  const world = start({ update: { parallelism: 1, order: 'start-first' } })
  const home = homeOf(world, 'data')!
  world.apply(
    { name: 'db', count: 1, update: { parallelism: 1, order: 'start-first' } },
    { ...DATA, image: 'nginx:2' },
  )
  for (let round = 0; round < 20 && world.slot('db.1').generation === 1; round++) {
    world.step()
    assert.is(world.live('db').length, 1, 'the slot has one pod at a time')
    if (world.slot('db.1').generation === 1) world.obey()
    if (world.live('db').length === 0) world.step()
  }
  assert.equal(nodesOf(world.settle()), [home])
  assert.is(world.slot('db.1').generation, 2)
})

test('a drain stops a pod with a volume, which then waits for the node', () => {
  const world = start()
  const home = homeOf(world, 'data')!
  world.ok({ type: 'node/Drain', id: id(home) }).settle()
  assert.equal(world.live('db'), [])
  assert.equal(reasonsOf(world), [
    `its volume data is on node ${home}, which is drained: it waits for that node`,
  ])
  world.ok({ type: 'node/Activate', id: id(home) }).settle()
  assert.equal(nodesOf(world), [home])
})

test('pods follow a moved volume once those on the old node have terminated', () => {
  const world = start({ count: 2 })
  const home = homeOf(world, 'data')!
  const target = ['ash', 'birch', 'cedar'].find(name => name !== home)!
  put(world, 'data', { node: id(target) } as Partial<ObjectSpec>)
  world.step()
  assert.ok(world.live('db').every(pod => pod.desired === 'stopped' && pod.node === id(home)))
  world.report(world.slot('db.1'), { state: 'stopped' })
  world.step()
  assert.equal(reasonsOf(world), [
    `its volume data is still in use on node ${home}: it waits for the pods there to stop`,
  ])
  assert.equal(nodesOf(world.settle()), [target, target])
})

test('no pod runs while its volume is being copied, and pods then start on the target node', () => {
  const world = start({ count: 2 })
  const home = homeOf(world, 'data')!
  const target = ['ash', 'birch', 'cedar'].find(name => name !== home)!
  put(world, 'data', { node: id(home), movingTo: id(target) } as Partial<ObjectSpec>).settle()
  assert.equal(nodesOf(world), [])
  const reason = `its volume data is being copied from node ${home} to ${target}: it waits for the copy to finish`
  assert.equal(reasonsOf(world), [reason, reason])
  put(world, 'data', { node: id(target) } as Partial<ObjectSpec>).settle()
  assert.equal(nodesOf(world), [target, target])
})

test('a pod excluded from an update by a partition still stops for a volume move', () => {
  const world = start()
  const home = homeOf(world, 'data')!
  const target = ['ash', 'birch', 'cedar'].find(name => name !== home)!
  const update = { parallelism: 1, order: 'stop-first', partition: 1 } as const
  world.apply({ name: 'db', count: 1, update }, { ...DATA, command: ['new'] }).settle()
  assert.equal(nodesOf(world), [home])
  put(world, 'data', { node: id(home), movingTo: id(target) } as Partial<ObjectSpec>).settle()
  assert.equal(nodesOf(world), [])
  put(world, 'data', { node: id(target) } as Partial<ObjectSpec>).settle()
  assert.equal(nodesOf(world), [target])
})

test('a moved volume waits for a dead node that may still write to it, until the node is removed', () => {
  const world = start()
  const home = homeOf(world, 'data')!
  const target = ['ash', 'birch', 'cedar'].find(name => name !== home)!
  world.verdict(home, 'dead')
  put(world, 'data', { node: id(target) } as Partial<ObjectSpec>).settle()
  assert.match(reasonsOf(world)[0]!, /may still write to it: it waits until \w+ is back or removed$/)
  world.ok({ type: 'node/Leave', id: id(home) }).settle()
  assert.equal(nodesOf(world), [target])
})

test('writing a volume without a node keeps its current node', () => {
  const world = start()
  const home = homeOf(world, 'data')!
  put(world, 'data', { bytes: 2 ** 30 } as Partial<ObjectSpec>)
  assert.is(homeOf(world, 'data'), home)
  const spec = { type: 'volume', name: 'data', node: id('nobody') } as const
  world.refused({ type: 'object/Put', spec, checkIndex: null }, 'E_NOT_FOUND')
})

test('the pods of a recreated global workload regain their volumes, even after new nodes join', () => {
  const world = start({ kind: 'global' }, OWN_DATA)
  const homes = () => [1, 2, 3].map(slot => homeOf(world, `data-db.${slot}`))
  const before = homes()
  world.ok({ type: 'workload/Remove', name: 'db' }).settle()
  world.join('aaa').join('zoo')
  world.apply({ name: 'db', kind: 'global', count: 0 }, OWN_DATA).settle()
  assert.equal(homes(), before)
  assert.is(nodesOf(world).length, 5)
  assert.equal(reasonsOf(world), [])
})

test('scaling down removes a pod on a dead node before running pods', () => {
  const world = start({ count: 3 }, OWN_DATA)
  const lost = world.slot('db.1')
  world.verdict(world.state.nodes.get(lost.node)!.name, 'dead')
  world.ok({ type: 'workload/Scale', name: 'db', count: 2 }).settle()
  assert.equal(
    world
      .live('db')
      .filter(pod => pod !== lost)
      .map(({ slot }) => slot),
    [2, 3],
  )
})

test('a volume in use cannot be removed', () => {
  const world = start()
  const remove = { type: 'object/Remove', key: 'volume/data', checkIndex: null } as const
  world.refused(remove, 'E_CONFLICT')
  world.ok({ type: 'workload/Stop', name: 'db' }).settle()
  world.ok(remove)
})

test.run()
