import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { ask } from '../../../../harness/api/client.ts'

test.after.each(closeAll)

test('the list of CustomResourceDefinitions is empty and read-only', async () => {
  const { local } = await startApiCluster()
  const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
  assert.equal((await ask(local, path)).json<{ items: unknown }>().items, [])
  assert.is((await ask(local, path, { method: 'POST', body: {} })).status, 405)
})

test.run()
