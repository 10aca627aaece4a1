/** Pods on nodes that their constraints no longer allow are moved according to the update policy. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { WorkloadSpec } from '../../../../scheduler/index.ts'
import { constraint, id, nodeFacts, World } from '../fixtures.ts'

const place = (...constraints: WorkloadSpec['place']['constraints']): WorkloadSpec['place'] => ({
  strategy: 'spread',
  constraints,
  spread: [],
  maxPerNode: null,
})
const notOnAsh = place(constraint('node.name', '!=', 'ash'))

/** Runs for a minute, and returns the lowest and highest number of running pods. */
const runningRange = (world: World): readonly [number, number] => {
  const counts: number[] = []
  for (let round = 0; round < 60; round++) {
    world.step()
    world.obey()
    counts.push(world.running().length)
    world.wait(1_000)
  }
  return [Math.min(...counts), Math.max(...counts)]
}

for (const [order, expected] of [
  ['stop-first', [3, 4]],
  ['start-first', [4, 5]],
] as const)
  test(`a new constraint moves the pods that violate it, ${order}`, () => {
    const update = { parallelism: 1, order }
    const world = new World().init('ash', 'birch').apply({ count: 4, update }).settle()
    const staying = world.running().filter(pod => pod.node === id('birch'))
    world.apply({ count: 4, update, place: notOnAsh })
    assert.equal(runningRange(world), expected)
    assert.equal(world.spread(), { ash: 0, birch: 4 })
    assert.ok(staying.every(pod => world.running().some(other => other.id === pod.id)))
    assert.ok(
      world.pods('web').some(pod => pod.reason === 'moved off node ash, which its constraints rule out'),
    )
  })

test('misplaced pods that fit nowhere else keep running, and their slots give the reason', () => {
  const world = new World().init('ash', 'birch').apply().settle()
  world.apply({ place: place(constraint('disk', '==', 'ssd')) }).settle()
  assert.is(world.running().length, 3)
  assert.match(world.state.workloads.get('web')!.pending[0]?.reason ?? '', /2 nodes lack label disk=ssd/)
})

test('a misplaced batch pod runs to completion', () => {
  const world = new World().init('ash', 'birch').apply({ kind: 'batch', count: 4 }).settle()
  assert.equal(world.apply({ kind: 'batch', count: 4, place: notOnAsh }).settle().spread(), {
    ash: 2,
    birch: 2,
  })
})

test('pods also move when a label of their node changes', () => {
  const world = new World()
    .init()
    .join('birch', { labels: { zone: 'a' } })
    .join('cedar', { labels: { zone: 'a' } })
  world.apply({ count: 2, place: place(constraint('zone', '==', 'a')) }).settle()
  assert.equal(world.spread(), { ash: 0, birch: 1, cedar: 1 })
  world.ok({ type: 'node/Update', node: nodeFacts('cedar', { labels: { zone: 'b' } }) }).settle()
  assert.equal(world.spread(), { ash: 0, birch: 2, cedar: 0 })
})

test.run()
