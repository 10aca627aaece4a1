/** A client may send its next request to a node that has not applied the previous one yet. */
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../node/api/manifests/json.ts'
import { closeAll, startApiCluster } from '../../../harness/api/api-cluster.ts'
import { ask, type Endpoint } from '../../../harness/api/client.ts'
import { whileLagging } from '../../../harness/api/lagging-node.ts'
import { APPS, deployment } from './controllers/cluster.ts'

const { world, directory } = await startApiCluster(['ash', 'birch'])
const [ash, birch] = ['ash', 'birch'].map(
  (name): Endpoint => ({ socketPath: join(directory, `${name}.sock`) }),
)
test.after(closeAll)

const DEPLOYMENTS = `${APPS}/deployments`

const send = async (
  endpoint: Endpoint,
  status: number,
  method: string,
  path: string,
  body?: unknown,
): Promise<void> => {
  const headers = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {}
  const response = await ask(endpoint, path, { method, headers, ...(body === undefined ? {} : { body }) })
  assert.is(response.status, status, `${method} ${path} returned ${response.text}`)
}

const whileBirchLags = (act: () => Promise<void>): Promise<void> => whileLagging(world, 'birch', act)

const countOf = (name: string): number | undefined => world.log.state.workloads.get(name)?.spec.count

test('a lagging node can patch an object that another node just created', () =>
  whileBirchLags(async () => {
    await send(ash!, 201, 'POST', DEPLOYMENTS, deployment({}, 'web'))
    await send(birch!, 200, 'PATCH', `${DEPLOYMENTS}/web`, { spec: { replicas: 3 } })
    assert.is(countOf('web'), 3)
  }))

test('a lagging node applies a patch that looks like a no-op on its stale state', () =>
  whileBirchLags(async () => {
    await send(ash!, 200, 'PATCH', `${DEPLOYMENTS}/web`, { spec: { replicas: 5 } })
    await send(birch!, 200, 'PATCH', `${DEPLOYMENTS}/web`, { spec: { replicas: 3 } })
    assert.is(countOf('web'), 3)
  }))

test('a patch on a lagging node preserves fields that another node just changed', () =>
  whileBirchLags(async () => {
    await send(ash!, 200, 'PATCH', `${DEPLOYMENTS}/web`, { spec: { replicas: 7 } })
    await send(birch!, 200, 'PATCH', `${DEPLOYMENTS}/web`, { metadata: { labels: { tier: 'front' } } })
    assert.is(countOf('web'), 7)
  }))

test('a lagging node can reuse the name of an object that another node just deleted', () =>
  whileBirchLags(async () => {
    await send(ash!, 200, 'DELETE', `${DEPLOYMENTS}/web`)
    await send(birch!, 201, 'POST', DEPLOYMENTS, deployment({ replicas: 2 }, 'web'))
    assert.is(countOf('web'), 2)
  }))

test('a lagging node still rejects conflicting and invalid requests after it catches up', () =>
  whileBirchLags(async () => {
    await send(ash!, 201, 'POST', DEPLOYMENTS, deployment({}, 'other'))
    await send(birch!, 409, 'POST', DEPLOYMENTS, deployment({}, 'web'))
    const invalid: JsonMap = deployment({ replicas: -1 }, 'third')
    await send(birch!, 422, 'POST', DEPLOYMENTS, invalid)
  }))

test('a dry run on a lagging node sees what another node just wrote', async () => {
  await whileBirchLags(async () => {
    await send(ash!, 201, 'POST', DEPLOYMENTS, deployment({}, 'tried'))
    await send(birch!, 409, 'POST', `${DEPLOYMENTS}?dryRun=All`, deployment({}, 'tried'))
  })
  await whileBirchLags(async () => {
    await send(ash!, 200, 'DELETE', `${DEPLOYMENTS}/tried`)
    await send(birch!, 404, 'PATCH', `${DEPLOYMENTS}/tried?dryRun=All`, { spec: { replicas: 2 } })
  })
})

test.run()
