/**
 * Fencing. The leader measures on its own clock how long a node is unreachable, and a new leader resumes from the
 * duration in the log.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createActorSystem } from '../../../node/actor/system.ts'
import { fencingActor } from '../../../node/control/fencing.actor.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import type { Command, State, UnreachablePolicy } from '../../../scheduler/index.ts'
import { prng } from '../../harness/prng.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'
import { World } from '../scheduler/fixtures.ts'

const STEP_MS = 100

/** `db.1` runs on `ash`, and `birch` is the leader. */
const setUp = (unreachable: UnreachablePolicy) => {
  const world = new World().init('ash').apply({ name: 'db', count: 1, unreachable }).settle().join('birch')
  const clock = virtualClock(0)
  const written: number[] = []
  const submit = async (command: Command) => {
    if (command.type === 'node/Fence') written.push(command.silentMs)
    return world.do(command)
  }
  const listeners = new Set<() => void>()
  const elect = () => {
    const system = createActorSystem({ clock, random: prng(1).random, log: silentLog })
    system.spawn('silence', () =>
      fencingActor({ consensus: { state: () => world.state, submit, subscribe } }),
    )
    return system
  }
  const subscribe = (listener: (change: { readonly state: State }) => void) => {
    const notify = () => listener({ state: world.state })
    listeners.add(notify)
    return () => listeners.delete(notify)
  }
  const run = async (ms: number): Promise<void> => {
    for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += STEP_MS) {
      clock.advance(STEP_MS)
      world.nowMs += STEP_MS
      for (const notify of listeners) notify()
      await new Promise(resolve => setImmediate(resolve))
    }
  }
  return { world, written, elect, run }
}

test('a dead node is fenced once its leases have expired, and a live node never', async () => {
  const { world, written, elect, run } = setUp({ stopAfterMs: 20_000 })
  elect()
  await run(100_000)
  assert.equal(written, [])
  world.verdict('ash', 'dead')
  await run(37_900)
  assert.equal(written, [], 'the pod may still run')
  await run(2_000)
  assert.is(written.length, 1)
  assert.ok(written[0]! >= 38_000)
  await run(100_000)
  assert.is(written.length, 1, 'a fenced node is not fenced again')
})

test('the fencing timer restarts if the node was alive in between', async () => {
  const { world, written, elect, run } = setUp({ stopAfterMs: 20_000 })
  elect()
  world.verdict('ash', 'dead')
  await run(37_000)
  world.verdict('ash', 'alive')
  world.nowMs += 1
  world.verdict('ash', 'dead')
  await run(37_000)
  assert.equal(written, [])
})

test('a new leader resumes the fencing timer from the duration in the log', async () => {
  const { world, written, elect, run } = setUp({ replaceAfterMs: 150_000 })
  const first = elect()
  world.verdict('ash', 'dead')
  await run(100_000)
  assert.is(written.length, 1, 'a long wait is checkpointed every minute')
  first.stop()
  await run(30_000)
  elect()
  await run(89_000)
  assert.ok(written.every(ms => ms < 150_000))
  await run(3_000)
  assert.ok(written.at(-1)! >= 150_000)
})

test.run()
