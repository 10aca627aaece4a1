/** Cluster-wide image tags. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createGateway } from '../../../../../node/api/gateway/gateway.ts'
import { imageOperations } from '../../../../../node/api/operations/images/images.ts'
import type { Call, OperationDeps } from '../../../../../node/api/operations/operation.ts'
import { imageNamed } from '../../../../../node/images/names.ts'
import { apiWorld } from '../../../../harness/api/world.ts'

test('one request may add a tag and remove it again', async () => {
  const { deps, log } = apiWorld(['ash'])
  const own = deps('ash')
  const images = imageOperations({ ...own, gateway: createGateway(own) } as unknown as OperationDeps)
  const caller = { role: 'admin', name: 'local', via: null, from: null, namespace: null, grants: [] } as const
  const call: Call = { caller, requestId: 'r1', signal: new AbortController().signal }
  const named = { name: 'app:1', id: `sha256:${'1'.repeat(64)}`, digest: null, keepers: [] }
  await images.name.run(call, [named])
  assert.is(imageNamed(log.state, 'app:1')?.id, named.id)
  await images.forget.run(call, ['app:1'])
  assert.is(imageNamed(log.state, 'app:1'), null)
})

test.run()
