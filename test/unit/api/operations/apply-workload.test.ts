import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createGateway } from '../../../../node/api/gateway/gateway.ts'
import { applyComputed } from '../../../../node/api/operations/apply-workload.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import type { Workload } from '../../../../scheduler/index.ts'
import { AT_MS, apiWorld, spec } from '../../../harness/api/world.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'

const write = { requestId: 'r1', timeoutMs: 1_000, by: { who: 'local', from: null } }

const start = () => {
  const world = apiWorld(['ash'])
  const { consensus } = world.deps('ash')
  world.apply(spec('web', { count: 2 }))
  return { world, gateway: createGateway({ consensus, clock: virtualClock(AT_MS) }) }
}
const plusOne = (row: Workload | null) => ({
  apply: { spec: spec('web', { count: (row?.spec.count ?? 0) + 1 }) },
  dependsOnRow: true,
})

test('a write that conflicts with a concurrent one is recomputed on the newer row', async () => {
  const { world, gateway } = start()
  const seen: (number | undefined)[] = []
  const compute = (row: Workload | null) => {
    seen.push(row?.spec.count)
    if (seen.length <= 2) world.apply(spec('web', { count: 10 * seen.length }))
    return plusOne(row)
  }
  const { index } = await applyComputed(gateway, { name: 'web', lock: null, compute }, write)
  assert.equal(seen, [2, 10, 20])
  assert.is(gateway.state().workloads.get('web')?.spec.count, 21)
  assert.is(gateway.state().workloads.get('web')?.modifiedIndex, index)
})

test('a repeated request is applied once, even if its first attempt conflicted', async () => {
  const { world, gateway } = start()
  let isFirst = true
  const compute = (row: Workload | null) => {
    if (isFirst) world.apply(spec('web', { count: 10 }))
    isFirst = false
    return plusOne(row)
  }
  const { index } = await applyComputed(gateway, { name: 'web', lock: null, compute }, write)
  assert.is((await applyComputed(gateway, { name: 'web', lock: null, compute }, write)).index, index)
  assert.is(gateway.state().workloads.get('web')?.spec.count, 11)
})

test('a stale optimistic lock fails without a retry', async () => {
  const { world, gateway } = start()
  const lock = gateway.state().workloads.get('web')!.modifiedIndex
  await applyComputed(gateway, { name: 'web', lock, compute: plusOne }, write)
  world.apply(spec('web', { count: 7 }))
  const { index } = gateway.state()
  for (const outdated of [lock, 0]) {
    const late = { ...write, requestId: `late-${outdated}` }
    const failure = await applyComputed(
      gateway,
      { name: 'web', lock: outdated, compute: plusOne },
      late,
    ).then(
      () => null,
      (thrown: unknown) => thrown as Failure,
    )
    assert.is(failure instanceof Failure && failure.code, 'E_CONFLICT')
  }
  assert.is(gateway.state().index, index + 2, 'one attempt each')
  assert.is(gateway.state().workloads.get('web')?.spec.count, 7)
})

test('a spec that does not depend on the row is applied without an optimistic lock', async () => {
  const { world, gateway } = start()
  const compute = () => {
    world.apply(spec('web', { count: 7 }))
    return { apply: { spec: spec('web', { count: 3 }) }, dependsOnRow: false }
  }
  const { index } = gateway.state()
  await applyComputed(gateway, { name: 'web', lock: null, compute }, write)
  assert.is(gateway.state().index, index + 2, 'one attempt')
  assert.is(gateway.state().workloads.get('web')?.spec.count, 3)
})

test('a missing workload is created, unless the lock expects it to exist', async () => {
  const { gateway } = start()
  const compute = () => ({ apply: { spec: spec('api') }, dependsOnRow: true })
  const failure = await applyComputed(gateway, { name: 'api', lock: 3, compute }, write).catch(String)
  assert.match(String(failure), 'removed')
  await applyComputed(gateway, { name: 'api', lock: null, compute }, { ...write, requestId: 'r2' })
  assert.ok(gateway.state().workloads.has('api'), 'it is created')
})

test.run()
