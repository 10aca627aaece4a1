import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { clusterOperations } from '../../../../node/api/operations/cluster.ts'
import type { Call, OperationDeps } from '../../../../node/api/operations/operation.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { World } from '../../scheduler/fixtures.ts'

/** Sets the wait for a lost zone or region, and returns the submitted commands. */
const submittedFor = async (waitMs: unknown, domain: 'Zone' | 'Region' = 'Zone'): Promise<unknown[]> => {
  const world = new World().init('ash', 'birch')
  const submitted: unknown[] = []
  const gateway = {
    read: async () => world.state,
    submit: async (intent: unknown) => submitted.push(intent),
  }
  const caller = { role: 'admin', name: 'local', via: null, from: null, namespace: null, grants: [] }
  const call = { requestId: 'r1', caller } as unknown as Call
  await clusterOperations({ gateway } as unknown as OperationDeps)[`set${domain}Loss`].run(call, { waitMs })
  return submitted
}

const refusalOf = (waitMs: unknown): Promise<unknown> =>
  submittedFor(waitMs).then(
    () => assert.unreachable('the value was accepted'),
    thrown => (thrown instanceof Failure ? thrown.code : thrown),
  )

test('the wait for a lost zone may be a duration or unlimited', async () => {
  assert.equal(await submittedFor(30_000), [{ type: 'cluster/SetZoneLoss', waitMs: 30_000 }])
  assert.equal(await submittedFor(null), [{ type: 'cluster/SetZoneLoss', waitMs: null }])
  assert.equal(await submittedFor(0, 'Region'), [{ type: 'cluster/SetRegionLoss', waitMs: 0 }])
})

test('an invalid wait for a lost zone is rejected', async () => {
  for (const waitMs of [undefined, -1, 1.5, '30s', 1e12])
    assert.is(await refusalOf(waitMs), 'E_INVALID', String(waitMs))
})

test.run()
