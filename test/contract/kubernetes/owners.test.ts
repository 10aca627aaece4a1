/** Garbage collection by `ownerReferences`. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { KubernetesObject } from '../../../node/dialects/kubernetes/core/object.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { type ApiResponse, ask } from '../../harness/api/client.ts'
import { until } from '../../harness/run-command.ts'

const owners = suite('owner references')
owners.after.each(closeAll)

const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments'
const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps'

const LABELS = { app: 'web' }
const DEPLOYMENT = {
  metadata: { name: 'web' },
  spec: {
    selector: { matchLabels: LABELS },
    template: { metadata: { labels: LABELS }, spec: { containers: [{ name: 'main', image: 'nginx' }] } },
  },
}

/** Starts a cluster with two Deployments. `own` creates a ConfigMap with the given owners. */
const withOwners = async () => {
  const { local } = await startApiCluster()
  const send = (path: string, method: string, body?: object): Promise<ApiResponse> => {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    return ask(local, path, { method, body, headers: { 'content-type': type } })
  }
  const create = async (name: string) => {
    const body = { ...DEPLOYMENT, metadata: { name } }
    const { metadata } = (await send(DEPLOYMENTS, 'POST', body)).json<KubernetesObject>()
    return { apiVersion: 'apps/v1', kind: 'Deployment', name, uid: metadata.uid! }
  }
  const [web, api] = [await create('web'), await create('api')]
  const own = async (name: string, ownerReferences: readonly object[]): Promise<void> => {
    const response = await send(CONFIG_MAPS, 'POST', { metadata: { name, ownerReferences } })
    assert.is(response.status, 201, response.text)
  }
  const statusOf = async (name: string): Promise<number> =>
    (await send(`${CONFIG_MAPS}/${name}`, 'GET')).status
  return { send, web, api, own, statusOf }
}

owners('an object is garbage-collected with its last owner, whichever API deletes the owner', async () => {
  const { send, web, api, own, statusOf } = await withOwners()
  await own('one', [web])
  await own('both', [web, api])
  await own('other', [{ ...web, apiVersion: 'example.org/v1', kind: 'Website' }])
  assert.is((await send('/tutti/v1/workloads/web', 'DELETE')).status, 200)
  await until('the ConfigMap to be deleted', 10_000, async () =>
    (await statusOf('one')) === 404 ? true : null,
  )
  assert.is(await statusOf('both'), 200, 'another owner remains')
  assert.is(await statusOf('other'), 200, 'an owner of an unknown kind may belong to a custom controller')
})

owners('a dependent is deleted with its owner after a patch has removed its kind', async () => {
  const { send, web, own, statusOf } = await withOwners()
  await own('one', [web])
  const patched = await send(`${CONFIG_MAPS}/one`, 'PATCH', { kind: null, data: { a: 'b' } })
  assert.is(patched.status, 200, patched.text)
  assert.is((await send(`${DEPLOYMENTS}/web`, 'DELETE')).status, 200)
  assert.is(await statusOf('one'), 404)
})

owners('the Orphan propagation policy keeps dependents', async () => {
  const { send, own } = await withOwners()
  await own('parent', [])
  const { metadata } = (await send(`${CONFIG_MAPS}/parent`, 'GET')).json<KubernetesObject>()
  await own('child', [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'parent', uid: metadata.uid }])
  const removed = await send(`${CONFIG_MAPS}/parent?propagationPolicy=Orphan`, 'DELETE')
  assert.is(removed.status, 200, removed.text)
  const child = (await send(`${CONFIG_MAPS}/child`, 'GET')).json<KubernetesObject>()
  assert.equal(child.metadata.ownerReferences ?? [], [])
})

owners.run()
