import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createMeasure } from '../../../node/autoscale/measure.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { ContainerUse } from '../../../node/peers/stats-message.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'
import { id, World } from '../scheduler/fixtures.ts'

const idle: Omit<ContainerUse, 'pod' | 'container'> = {
  cpuMillis: null,
  memoryBytes: null,
  memoryLimitBytes: null,
  receivedBytes: null,
  sentBytes: null,
  readBytes: null,
  writtenBytes: null,
  processes: null,
}

const none = (): never => assert.unreachable('no other node has pods') as never

test("a pod's usage is the sum over its containers, and connections are measured per second", async () => {
  const world = new World().init('ash').apply({ count: 1 }).settle()
  const [pod] = world.running()
  const query = { url: 'http://prometheus', query: 'sum(jobs)', value: 1 }
  const row = world.state.workloads.get('web')!
  const workload = { ...row, spec: { ...row.spec, autoscale: { min: 1, max: 9, query } } }
  let [monotonicMs, acceptedConnections] = [0, 100]
  let queryMs = 2_000
  const clock = { ...virtualClock(world.nowMs + 60_000), monotonicMs: () => monotonicMs }
  const measure = createMeasure({
    self: id('ash'),
    state: () => world.state,
    peers: { stats: none },
    stats: async () => ({
      machine: {} as never,
      containers: [
        { ...idle, pod: pod!.id, container: 'main', cpuMillis: 300, acceptedConnections },
        { ...idle, pod: pod!.id, container: 'side', cpuMillis: 200 },
      ],
    }),
    ask: async () => {
      monotonicMs += queryMs
      return 7
    },
    clock,
    log: { warn: () => undefined } as never,
  })
  const use = async () => (await measure([workload])).get('web')?.pods[0]
  assert.equal(await use(), { cpuMillis: 500, memoryBytes: null, connections: null })
  ;[monotonicMs, acceptedConnections, queryMs] = [5_000, 150, 0]
  assert.is((await use())?.connections, 10, 'a slow query does not skew the connection rate')
})

test('a query that keeps failing for the same reason is logged once', async () => {
  const world = new World().init('ash').apply({ count: 1 }).settle()
  const query = { url: 'http://prometheus', query: 'sum(jobs)', value: 1 }
  const row = world.state.workloads.get('web')!
  const workload = { ...row, spec: { ...row.spec, autoscale: { min: 1, max: 9, query } } }
  const logged: unknown[] = []
  let why: string | null = 'it has the status 422'
  const measure = createMeasure({
    self: id('ash'),
    state: () => world.state,
    peers: { stats: none },
    stats: async () => ({ machine: {} as never, containers: [] }),
    async ask() {
      if (why === null) return 1
      throw new Failure('E_UNREACHABLE', { message: 'no answer', why })
    },
    clock: virtualClock(),
    log: { warn: (_: string, { reason }: { readonly reason: string }) => logged.push(reason) } as never,
  })
  for (const next of [why, why, 'it is too long', null, 'it is too long']) {
    why = next
    await measure([workload])
  }
  assert.equal(logged, ['it has the status 422', 'it is too long', 'it is too long'])
})

test.run()
