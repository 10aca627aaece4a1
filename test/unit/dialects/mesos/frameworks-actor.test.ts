/** A framework whose scheduler does not reconnect is removed, with all its tasks. */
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

const startLeader = (failoverMs: number) => {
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
  const reserved = new Set<string>()
  const system = createActorSystem({ clock, random: prng(1).random, log: silentLog })
  const submit = async (command: Command) => world.do(command)
  system.spawn('frameworks', () =>
    frameworksActor({
      consensus: { state: () => world.state, submit, status: () => ({ role: 'leader' }) as never },
      offers: {
        isSeeking: id => connected.has(id) || reserved.has(id),
        seek(id) {
          reserved.add(id)
          return () => reserved.delete(id)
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
  return { world, connected, reserved, run }
}

test('a framework and its tasks are removed when its scheduler is disconnected beyond the failover timeout', async () => {
  const { world, connected, run } = startLeader(100_000)
  await run(90_000)
  connected.add('f1')
  await run(90_000)
  connected.delete('f1')
  await run(90_000)
  assert.ok(world.state.objects.has(KEY), 'the timeout restarts with each disconnect')
  await run(20_000)
  assert.not(world.state.objects.has(KEY))
  assert.not(world.state.workloads.has('f1/task'))
})

test('a failover timeout of 0 still leaves 30 s to reconnect to another node', async () => {
  const { world, run } = startLeader(0)
  await run(25_000)
  assert.ok(world.state.objects.has(KEY))
  await run(10_000)
  assert.not(world.state.objects.has(KEY))
})

test("a disconnected framework's share stays reserved briefly", async () => {
  const { world, connected, reserved, run } = startLeader(60_000)
  await run(5_000)
  assert.ok(reserved.has('f1'))
  await run(10_000)
  assert.not(reserved.has('f1'))
  connected.add('f1')
  await run(5_000)
  connected.delete('f1')
  await run(5_000)
  assert.ok(reserved.has('f1'))
  world.ok({ type: 'object/Remove', key: KEY, checkIndex: null })
  await run(2_000)
  assert.not(reserved.has('f1'), 'a removed framework has no reserved share')
})

test.run()
