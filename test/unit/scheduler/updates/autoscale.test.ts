/** Autoscaled workloads in the replicated state. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { explain, type Workload, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { id, spec, World } from '../fixtures.ts'

const AUTOSCALE = { min: 2, max: 9, cpuPercent: 70 }
const web = (world: World): Workload => world.state.workloads.get('web')!
const apply = (facts: Partial<WorkloadSpec> = {}) =>
  ({ type: 'workload/Apply', spec: spec({ autoscale: AUTOSCALE, ...facts }), checkIndex: null }) as const
const scale = (count: number) => ({ type: 'workload/Scale', name: 'web', count }) as const
const grow = (count: number) =>
  ({ type: 'workload/Autoscale', name: 'web', count, reason: 'it is busy' }) as const
const scaled = (): World => new World().init('ash').ok(apply()).ok(grow(7))

test('an apply keeps the autoscaled count, clamped to the new limits', () => {
  const world = scaled()
  assert.is(web(world.ok(apply({ count: 3 }))).spec.count, 7)
  assert.is(web(world.ok(apply({ autoscale: { ...AUTOSCALE, max: 5 } }))).spec.count, 5)
})

test('a workload scaled to zero stays at zero until a client sets a count', () => {
  const world = scaled().ok(scale(0))
  world.refused(grow(2), 'E_CONFLICT')
  assert.is(web(world.ok(apply({ count: 0, labels: { team: 'a' } }))).spec.count, 0)
  world.ok({ ...apply({ labels: { team: 'b' } }), keepsCount: true })
  assert.is(web(world).spec.count, 0)
  const [, sentence] = explain(world.state, 'web', world.nowMs)!.sentences
  assert.is(sentence, 'It autoscales between 2 and 9 pods, but not while its count is 0.')
  assert.is(web(world.ok(apply({ count: 4 }))).spec.count, 4)
})

test('autoscaling does not reset the idle timer of a workload that can sleep', () => {
  const service = { ports: [{ name: 'http', port: 80, targetPort: 80, protocol: 'tcp' }] } as const
  const world = new World().init('ash').ok(apply({ service, sleepAfterMs: 600_000 }))
  const { usedAtMs } = web(world)
  world.wait(60_000)
  assert.is(web(world.ok(grow(4))).usedAtMs, usedAtMs)
})

test('autoscaling is not recorded in the audit trail', () => {
  const world = new World().init('ash')
  world.do(apply(), 'begin', world.state.index, { who: 'local', from: null, node: id('ash') })
  const { next } = world.state.audit.done
  world.ok(grow(7))
  assert.is(world.state.audit.done.next, next)
})

test.run()
