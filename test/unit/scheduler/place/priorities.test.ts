/** Placement order by priority, and preemption. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { explain, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { World } from '../fixtures.ts'

const cpu = (cpuMillis: number) => ({ resources: { cpuMillis, memoryBytes: 0 } })
const port = (host: number) => ({
  ports: [{ name: 'http', container: 80, host, protocol: 'tcp' as const }],
})

const pendingOf = (world: World, name: string): readonly string[] =>
  world.state.workloads.get(name)!.pending.map(({ slot, reason }) => `${slot}: ${reason}`)

test('higher-priority pods get the remaining capacity first', () => {
  const world = new World().init('ash')
  world.apply({ name: 'a', count: 4 }, cpu(1_000)).apply({ name: 'z', count: 3, priority: 1 }, cpu(1_000))
  world.step()
  assert.equal([world.live('a').length, world.live('z').length], [1, 3])
})

test('a pod that fits nowhere preempts a lower-priority pod, which is rescheduled when capacity is free', () => {
  const world = new World().init('ash').apply({ count: 4 }, cpu(1_000)).settle()
  world.apply({ name: 'db', count: 1, priority: 10 }, cpu(1_000)).step()
  assert.equal(pendingOf(world, 'db'), ['1: it waits for preempted pods to stop: web.4'])
  assert.is(world.nextPlan(), null)
  world.settle()
  assert.equal([world.running('web').length, world.running('db').length], [3, 1])
  const why =
    /^4: web\.4 was preempted by db\.1, which has priority 10; no node fits: 1 node has 0 of 1 CPU free$/
  assert.match(pendingOf(world, 'web')[0]!, why)
  assert.match(
    explain(world.state, 'web.4', world.nowMs)!.sentences.join(' '),
    /preempted by db\.1, which has priority 10/,
  )
  assert.match(explain(world.state, 'db.1', world.nowMs)!.sentences.join(' '), /It preempted web\.4/)
  world.join('birch').settle()
  assert.is(world.running('web').length, 4)
})

test('preemption picks a minimal set of lowest-priority victims on one node', () => {
  const world = new World().init('ash', 'birch')
  world
    .apply({ name: 'low', kind: 'global' }, cpu(500))
    .apply({ name: 'mid', kind: 'global', priority: 5 }, cpu(2_000))
  world
    .apply({ name: 'tiny', kind: 'global' }, cpu(100))
    .apply({ name: 'top', kind: 'global', priority: 9 }, cpu(1_000))
    .settle()
  world.apply({ name: 'db', count: 1, priority: 7 }, cpu(800)).settle()
  assert.is(world.running('db').length, 1)
  assert.equal(
    [world.running('low').length, world.running('tiny').length, world.running('mid').length],
    [1, 2, 2],
  )
})

test('pods of equal priority never preempt each other', () => {
  const world = new World().init('ash').apply({ count: 4, priority: 3 }, cpu(1_000)).settle()
  world.apply({ name: 'db', count: 1, priority: 3 }, cpu(1_000)).settle()
  assert.is(world.running('web').length, 4)
  assert.match(pendingOf(world, 'db')[0]!, /^1: no node fits/)
})

test('a pod that would not fit on an empty node preempts nothing', () => {
  const world = new World().init('ash').apply({ count: 4 }, cpu(1_000)).settle()
  world.apply({ name: 'db', count: 1, priority: 3 }, cpu(5_000)).settle()
  assert.is(world.running('web').length, 4)
})

test('a conflict over a fixed port triggers preemption', () => {
  const world = new World()
    .init('ash')
    .apply({ count: 1 }, port(80))
    .apply({ name: 'other', count: 3 })
    .settle()
  world.apply({ name: 'proxy', kind: 'global', priority: 1 }, port(80)).settle()
  assert.equal(
    [world.running('web').length, world.running('proxy').length, world.running('other').length],
    [0, 1, 3],
  )
})

test('an update preempts nothing while its old pods are serving', () => {
  const update = { parallelism: 1, order: 'start-first' } as const
  const facts: Partial<WorkloadSpec> = { name: 'db', count: 1, priority: 9, update }
  const world = new World().init('ash').apply({ count: 3 }, cpu(1_000)).apply(facts, cpu(1_000)).settle()
  const before = world.running('web').map(({ id }) => id)
  world.apply(facts, { ...cpu(1_000), image: 'next' }).settle()
  assert.equal(
    world.running('web').map(({ id }) => id),
    before,
  )
  assert.is(world.running('db')[0]!.generation, 2)
})

test('several higher-priority pods preempt no more pods than they need', () => {
  const world = new World().init('ash', 'birch', 'cedar').apply({ count: 12 }, cpu(1_000)).settle()
  world.apply({ name: 'db', count: 5, priority: 2 }, cpu(1_000)).settle()
  assert.equal([world.running('web').length, world.running('db').length], [7, 5])
  assert.is(world.events.filter(({ verb }) => verb === 'retired').length, 5)
})

test.run()
