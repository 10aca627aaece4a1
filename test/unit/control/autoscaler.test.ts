import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createActorSystem } from '../../../node/actor/system.ts'
import { countAllowed } from '../../../node/api/operations/limits/limits.ts'
import { autoscalerActor } from '../../../node/control/autoscaler.actor.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { AT_MS, apiWorld, spec } from '../../harness/api/world.ts'
import { prng } from '../../harness/prng.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

/** Runs the autoscaler for 12 s under a pod quota, and returns the overloaded workload, whose maximum is ten pods. */
const scaled = async (quotaPods: number) => {
  const world = apiWorld(['ash'])
  const document = { metadata: { name: 'small' }, spec: { hard: { pods: String(quotaPods) } } }
  world.log.commit({
    type: 'object/Put',
    spec: { type: 'stored', kind: 'resourcequotas', name: 'small' },
    manifest: { dialect: 'kubernetes', text: JSON.stringify(document) },
    checkIndex: null,
    atMs: AT_MS,
  })
  world.apply(spec('other'))
  world.apply(spec('web', { autoscale: { min: 1, max: 10, cpuPercent: 50 } }))
  const { consensus } = world.deps('ash')
  const busy = { cpuMillis: 1_000, memoryBytes: null, connections: null }
  const measure = async () => new Map([['web', { pods: [busy], query: null }]])
  const clock = virtualClock(AT_MS)
  const system = createActorSystem({ clock, random: prng(1, 'autoscaler').random, log: silentLog })
  system.spawn('autoscaler', () => autoscalerActor({ consensus, measure, countAllowed }))
  for (let passedMs = 0; passedMs < 12_000; passedMs += 100) {
    await new Promise(resolve => setImmediate(resolve))
    clock.advance(100)
  }
  system.stop()
  return world.log.state.workloads.get('web')!
}

test('an overloaded workload scales up only as far as its namespace quota allows', async () => {
  assert.is((await scaled(100)).spec.count, 10)
  assert.is((await scaled(5)).spec.count, 4, 'another workload uses one of the five pods')
  assert.is((await scaled(2)).spec.count, 1)
})

test.run()
