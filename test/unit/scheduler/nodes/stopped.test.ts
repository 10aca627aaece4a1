/** A node that is stopped for a restart keeps its pods, gets no new ones, and does not count as lost. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { explain, KEEP_PODS_MS, restoreState, snapshotOf } from '../../../../scheduler/index.ts'
import { id, nodeFacts, World } from '../fixtures.ts'

const stopped = (): World => {
  const world = new World().init('ash', 'birch')
  for (const name of ['ash', 'birch']) world.ok({ type: 'node/Update', node: nodeFacts(name) })
  return world
    .apply({ count: 4 })
    .settle()
    .ok({ type: 'node/Stop', id: id('birch'), keepPodsMs: KEEP_PODS_MS })
}

test('a stopped node keeps its pods and gets no new ones until it returns', () => {
  const world = stopped()
  const before = world.live().map(pod => pod.id)
  assert.is(world.nextPlan(), null)
  world.apply({ count: 8 }).step()
  assert.equal(
    world.live().filter(pod => pod.node === id('birch') && !before.includes(pod.id)),
    [],
  )
  world.ok({ type: 'node/Update', node: nodeFacts('birch') })
  assert.is(world.node('birch').stopped, undefined)
  assert.is(world.events.at(-1)?.text, 'it is running again')
  world.apply({ count: 12 }).settle()
  assert.equal(world.spread(), { ash: 6, birch: 6 })
})

const dead = { type: 'node/Verdict', id: id('birch'), state: 'dead', reason: 'gone', counted: true } as const
const stop = { type: 'node/Stop', id: id('birch'), keepPodsMs: KEEP_PODS_MS } as const

test('the death of a stopped node does not count as a loss', () => {
  const world = stopped().ok(dead)
  assert.is(world.node('birch').losses, undefined)
  assert.is(world.settle().running().length, 4, 'its pods are rescheduled')
  world.ok({ type: 'node/Update', node: nodeFacts('birch') }).ok(dead)
  assert.is(world.node('birch').losses, 1, 'a death without a stop counts as a loss')
  world.ok(stop)
  assert.is(world.node('birch').stopped, undefined, 'a dead node is not marked as stopped')
})

test('a run-once batch waits for its stopped node until the node returns or is removed', () => {
  const restart = { policy: 'never', backoffMs: 0, backoffMsMax: 0, attemptsMax: null } as const
  const batch = (): World =>
    new World().init('ash', 'birch').apply({ kind: 'batch', count: 2, restart }).settle()
  const nodesOf = (world: World) => world.running().map(pod => world.state.nodes.get(pod.node)?.name)
  const waiting = batch().ok(stop).ok(dead)
  assert.is(waiting.nextPlan(), null)
  const run = waiting.running().find(pod => pod.node === id('birch'))
  assert.ok(run)
  const { sentences = [] } = explain(waiting.state, `web.${run.slot}`, waiting.nowMs) ?? {}
  assert.ok(sentences.some(sentence => sentence.endsWith('until: tutti node rm birch.')))
  waiting.ok({ type: 'node/Leave', id: id('birch') }).settle()
  assert.equal(nodesOf(waiting), ['ash', 'ash'], 'the pod is rescheduled after the node is removed')
  assert.equal(
    nodesOf(batch().ok(dead).settle()),
    ['ash', 'ash'],
    'the pod is rescheduled after a death without a stop',
  )
  const off = batch()
    .ok({ ...stop, keepPodsMs: 0 })
    .ok(dead)
    .settle()
  assert.equal(nodesOf(off), ['ash', 'ash'], 'the pod is rescheduled after it stopped with its node')
})

test('a stopped node is explained, and survives a snapshot', () => {
  const world = stopped()
  world.wait(18_500)
  const sentence = 'birch is stopped: its pods are kept for 42 s more.'
  assert.is(explain(world.state, 'birch', world.nowMs)?.sentences[0], sentence)
  const pod = world.live().find(one => one.node === id('birch'))
  assert.ok(explain(world.state, `${pod?.workload}.${pod?.slot}`, world.nowMs)?.sentences.includes(sentence))
  assert.equal(snapshotOf(restoreState(snapshotOf(world.state))), snapshotOf(world.state))
})

test('keepPodsMs must be an integer from 0 to one hour', () => {
  for (const keepPodsMs of [3_600_001, -1, 0.5])
    stopped().refused({ type: 'node/Stop', id: id('ash'), keepPodsMs }, 'E_INVALID')
})

test.run()
