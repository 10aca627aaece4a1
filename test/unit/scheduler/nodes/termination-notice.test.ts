import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isPastNotice } from '../../../../scheduler/index.ts'
import { id, nodeFacts, World } from '../fixtures.ts'

const WITHIN_MS = 120_000
const CPU = { resources: { cpuMillis: 2_000, memoryBytes: 0 } }

const giveNotice = (world: World, name: string, withinMs = WITHIN_MS): World =>
  world.ok({ type: 'node/Drain', id: id(name), withinMs })

/** Plans and reports once a second for `ms`, and calls `each` after every round. */
const pass = (world: World, ms: number, each: () => void = () => undefined): World => {
  for (const endMs = world.nowMs + ms; world.nowMs < endMs; world.wait(1_000)) {
    world.step()
    world.obey()
    each()
  }
  return world
}

test('after a termination notice, pods are replaced before they stop', () => {
  const world = giveNotice(new World().init('ash', 'birch', 'cedar').apply().settle(), 'ash')
  pass(world, 20_000, () => assert.is(new Set(world.running().map(({ slot }) => slot)).size, 3))
  assert.is(world.spread().ash, 0)
})

test('a disruption budget protects pods for only half of the notice period', () => {
  const unreachable = { stopAfterMs: 30_000 }
  const world = new World().init('ash', 'birch').apply({ count: 4, maxUnavailable: 1, unreachable }).settle()
  const [sick] = world.running().filter(({ node }) => node === id('birch'))
  world.report(sick!, { health: 'unhealthy' })
  giveNotice(world, 'ash')
  world.obey = () => {
    for (const pod of world.live())
      if (pod.desired === 'stopped') world.report(pod, { state: 'stopped' })
      else if (pod.id !== sick!.id && pod.state === 'assigned')
        world.report(pod, { state: 'running', health: 'none' })
    return true
  }
  pass(world, WITHIN_MS / 2 - 2_000)
  assert.is(world.spread().ash, 2, 'one pod is already unavailable')
  pass(world, 20_000)
  assert.equal(world.spread(), { ash: 0, birch: 4 })
})

test('an unschedulable pod runs until shortly before termination, and moves when capacity appears', () => {
  const world = new World().init('ash', 'birch').apply({ count: 4 }, CPU).settle()
  giveNotice(world, 'ash')
  pass(world, 60_000)
  assert.is(world.spread().ash, 2, 'the pods outlast the ten seconds of a normal drain')
  world.join('cedar')
  pass(world, 10_000)
  assert.equal(world.spread(), { ash: 0, birch: 2, cedar: 2 })

  giveNotice(world, 'birch')
  pass(world, WITHIN_MS - 5_000)
  assert.is(world.live().length, 2, 'the other pods have stopped gracefully')
})

test('a batch pod runs until shortly before termination', () => {
  const batch = {
    kind: 'batch',
    count: 1,
    restart: { policy: 'on-failure', backoffMs: 1, backoffMsMax: 1, attemptsMax: null },
  } as const
  const world = new World().init('ash').apply(batch)
  world.step()
  world.obey()
  world.join('birch')
  giveNotice(world, 'ash')
  pass(world, 100_000)
  assert.is(world.spread().ash, 1)
  pass(world, 15_000)
  assert.equal(world.spread(), { ash: 0, birch: 1 })
})

test('a termination notice is cleared when the node is activated, or restarts after the deadline', () => {
  const world = giveNotice(new World().init('ash', 'birch'), 'ash')
  assert.not.ok(isPastNotice(world.node('ash'), world.nowMs))
  assert.match(world.events.at(-1)!.text, /its machine terminates in 120 s/)
  world.wait(WITHIN_MS)
  assert.ok(isPastNotice(world.node('ash'), world.nowMs))
  world.verdict('ash', 'dead').ok({ type: 'node/Update', node: nodeFacts('ash') })
  assert.not.ok(isPastNotice(world.node('ash'), world.nowMs))
  assert.not.ok(world.node('ash').schedulable, 'the node stays drained')
  giveNotice(world, 'ash', 0).ok({ type: 'node/Activate', id: id('ash') })
  assert.not.ok(isPastNotice(world.node('ash'), world.nowMs))
  world.refused({ type: 'node/Drain', id: id('ash'), withinMs: -1 }, 'E_INVALID')
})

test.run()
