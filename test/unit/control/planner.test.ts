import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createActorSystem } from '../../../node/actor/system.ts'
import type { Consensus } from '../../../node/consensus/consensus.ts'
import { plannerActor } from '../../../node/control/planner.actor.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { encode } from '../../../node/encoding/codec.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import type { NodeId, NodeRegistration, WorkloadSpec } from '../../../scheduler/index.ts'
import { workloadSpec } from '../../harness/agent-world.ts'
import { fakeLog } from '../../harness/fake-consensus.ts'
import { prng } from '../../harness/prng.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const facts: NodeRegistration = {
  id: 'ash' as NodeId,
  name: 'ash',
  address: '10.0.0.1',
  peerAddress: '10.0.0.1:7701',
  apiAddress: null,
  labels: {},
  capacity: { cpuMillis: 64_000, memoryBytes: 2 ** 36 },
  runtime: 'fake',
  portRange: [20_000, 29_999],
  version: '1',
}

/** Runs the leader's planner for `ms` over a log whose entries are limited to `bytesMax`. */
const planned = async (bytesMax: number, specs: readonly WorkloadSpec[], ms: number, readingMs = 0) => {
  const log = fakeLog()
  log.commit({ type: 'cluster/Init', atMs: 0, cluster: generateCluster(0), node: facts })
  for (const spec of specs) log.commit({ type: 'workload/Apply', atMs: 0, spec, checkIndex: null })
  const real = log.consensus('ash')
  const sizes: number[] = []
  const consensus: Consensus = {
    ...real,
    async submit(command, options) {
      const bytes = encode({ requestId: 'r'.repeat(32), command }).byteLength
      if (bytes > bytesMax) throw new Failure('E_TOO_LARGE', 'the request is too large for the log')
      if (command.type === 'plan/Apply') sizes.push(command.plan.changes.length)
      return real.submit(command, options)
    },
  }
  const clock = virtualClock()
  // On a slow machine, time passes between any two readings of the clock.
  let blockedMs = 0
  const monotonicMs = (): number => {
    blockedMs += readingMs
    return clock.monotonicMs() + blockedMs
  }
  const system = createActorSystem({
    clock: { ...clock, monotonicMs },
    random: prng(1, 'planner').random,
    log: silentLog,
  })
  system.spawn('planner', () => plannerActor({ consensus, seed: () => 1 }))
  for (let passedMs = 0; passedMs < ms; passedMs += 5) {
    await new Promise(resolve => setImmediate(resolve))
    clock.advance(5)
  }
  system.stop()
  return { state: log.state, sizes }
}

test('a plan that is too large for one log entry is split into several entries', async () => {
  const { state, sizes } = await planned(4_096, [workloadSpec({ count: 60 })], 2_000)
  assert.is(state.pods.size, 60)
  assert.ok(sizes.length > 5 && Math.max(...sizes) < 30, `parts of ${sizes.join(' ')}`)
})

test('even the first plan ends early if it is slow, and later plans place the other pods', async () => {
  const specs = [workloadSpec({ count: 600 })]
  assert.equal((await planned(2 ** 20, specs, 500)).sizes, [600])
  assert.equal((await planned(2 ** 20, specs, 500, 21)).sizes, [250, 250, 100])
})

test('an unschedulable workload does not delay other workloads', async () => {
  const constraints = Array.from({ length: 50 }, (_, number) => ({
    attribute: `label-${number}`,
    operator: 'in' as const,
    values: Array.from({ length: 100 }, (_, value) => `${value}`.repeat(100)),
    hard: true,
    weight: 1,
  }))
  const greedy = workloadSpec({
    name: 'greedy',
    count: 500,
    place: { strategy: 'spread', constraints, spread: [], maxPerNode: null },
  })
  const { state } = await planned(1024 * 1024, [greedy, workloadSpec({ name: 'web', count: 4 })], 1_000)
  assert.is(state.pods.size, 4)
  assert.ok((state.workloads.get('greedy')?.pending.length ?? 0) > 0)
})

test.run()
