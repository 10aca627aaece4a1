/** Frameworks whose schedulers don't come back are removed, with all that they run. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createActorSystem } from '../../../../node/actor/system.ts'
import { silentLog } from '../../../../node/diagnostics/log.ts'
import { frameworksActor } from '../../../../node/dialects/mesos/scheduler/frameworks.actor.ts'
import type { Command } from '../../../../scheduler/index.ts'
import { prng } from '../../../harness/prng.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'
import { spec as specOf, World } from '../../scheduler/fixtures.ts'

const STEP_MS = 1_000
const KEY = 'framework/f1/framework'

const led = (failoverMs: number) => {
  const world = new World().init('ash')
  const spec = { type: 'stored', kind: 'framework', name: 'f1/framework', role: 'web', failoverMs } as const
  world.ok({ type: 'object/Put', spec, checkIndex: null })
  world.ok({
    type: 'workload/Apply',
    spec: specOf({ name: 'f1/task', count: 1 }),
    checkIndex: null,
    owner: KEY,
  })
  const clock = virtualClock(0)
  const connected = new Set<string>()
  const kept = new Set<string>()
  const system = createActorSystem({ clock, random: prng(1).random, log: silentLog })
  const submit = async (command: Command) => world.do(command)
  system.spawn('frameworks', () =>
    frameworksActor({
      consensus: { state: () => world.state, submit, status: () => ({ role: 'leader' }) as never },
      offers: {
        isSeeking: id => connected.has(id) || kept.has(id),
        seek(id) {
          kept.add(id)
          return () => kept.delete(id)
        },
      },
    }),
  )
  const run = async (ms: number): Promise<void> => {
    for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += STEP_MS) {
      clock.advance(STEP_MS)
      world.nowMs += STEP_MS
      await new Promise(resolve => setImmediate(resolve))
    }
  }
  return { world, connected, kept, run }
}

test('a framework and its tasks go when its scheduler has been away for longer than it said', async () => {
  const { world, connected, run } = led(100_000)
  await run(90_000)
  connected.add('f1')
  await run(90_000)
  connected.delete('f1')
  await run(90_000)
  assert.ok(world.state.objects.has(KEY), 'each absence counts by itself')
  await run(20_000)
  assert.not(world.state.objects.has(KEY))
  assert.not(world.state.workloads.has('f1/task'))
})

test('without a time, it may find another node after a death', async () => {
  const { world, run } = led(0)
  await run(25_000)
  assert.ok(world.state.objects.has(KEY))
  await run(10_000)
  assert.not(world.state.objects.has(KEY))
})

test('its share is kept for a moment', async () => {
  const { world, connected, kept, run } = led(60_000)
  await run(5_000)
  assert.ok(kept.has('f1'))
  await run(10_000)
  assert.not(kept.has('f1'))
  connected.add('f1')
  await run(5_000)
  connected.delete('f1')
  await run(5_000)
  assert.ok(kept.has('f1'))
  world.ok({ type: 'object/Remove', key: KEY, checkIndex: null })
  await run(2_000)
  assert.not(kept.has('f1'), 'not for one that was torn down')
})

test.run()
