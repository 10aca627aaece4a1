/** The built-in objects of every cluster. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { ask } from '../../../../harness/api/client.ts'
import { sender } from './core.ts'

const cluster = await startApiCluster()
const send = sender(cluster)
const RBAC = '/apis/rbac.authorization.k8s.io/v1'

test.after(closeAll)

const namesOf = async (path: string): Promise<readonly string[]> => {
  const { items } = await send(200, 'GET', path)
  return items.map(({ metadata }) => metadata.name)
}

test("a cluster has Kubernetes' built-in namespaces, roles and priority classes", async () => {
  assert.equal(await namesOf('/api/v1/namespaces'), [
    'default',
    'kube-node-lease',
    'kube-public',
    'kube-system',
  ])
  assert.equal((await namesOf(`${RBAC}/clusterroles`)).toSorted(), ['admin', 'cluster-admin', 'edit', 'view'])
  assert.equal(await namesOf(`${RBAC}/clusterrolebindings`), ['cluster-admin'])
  assert.equal(await namesOf('/apis/scheduling.k8s.io/v1/priorityclasses'), [
    'system-cluster-critical',
    'system-node-critical',
  ])
  await send(403, 'DELETE', '/api/v1/namespaces/kube-public')
})

test('the rules of a built-in ClusterRole list its permissions', async () => {
  type Rule = { readonly resources: readonly string[]; readonly verbs: readonly string[] }
  const verbsOf = async (role: string, resource: string): Promise<readonly string[]> => {
    const { rules } = (await send(200, 'GET', `${RBAC}/clusterroles/${role}`)) as unknown as {
      readonly rules: readonly Rule[]
    }
    return rules.find(({ resources }) => resources.includes(resource))?.verbs ?? []
  }
  assert.equal(await verbsOf('view', 'pods'), ['get', 'list', 'watch'])
  assert.equal(await verbsOf('view', 'secrets'), [])
  assert.ok((await verbsOf('edit', 'secrets')).includes('update'), 'edit may update secrets')
  assert.equal(await verbsOf('cluster-admin', '*'), ['*'])
})

test('a built-in object can be overwritten, and deleting it restores the original', async () => {
  const path = `${RBAC}/clusterroles/view`
  const { metadata, ...view } = await send(200, 'GET', path)
  await send(200, 'PUT', path, { ...view, metadata: { ...metadata, labels: { team: 'shop' } } })
  assert.equal((await namesOf(`${RBAC}/clusterroles`)).filter(name => name === 'view').length, 1)
  await send(200, 'DELETE', path)
  assert.equal((await send(200, 'GET', path)).metadata, metadata)
})

test('built-in objects have an age in tables', async () => {
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io'
  for (const kind of ['/apis/storage.k8s.io/v1/storageclasses', '/api/v1/namespaces']) {
    const table = (await ask(cluster.local, kind, { headers: { accept } })).json<{
      readonly columnDefinitions: readonly { readonly name: string }[]
      readonly rows: readonly { readonly cells: readonly string[] }[]
    }>()
    const age = table.columnDefinitions.findIndex(({ name }) => name === 'Age')
    for (const { cells } of table.rows) assert.match(cells[age]!, /^\d{1,3}[smhd]/, `${kind}: ${cells[age]}`)
  }
})

test('a node reports its pod capacity and container runtime version', async () => {
  const { items } = await send(200, 'GET', '/api/v1/nodes')
  const { capacity, allocatable, nodeInfo } = items[0]!.status as Record<string, Record<string, string>>
  assert.equal([capacity!.pods, allocatable!.pods], ['253', '253'])
  assert.match(nodeInfo!.containerRuntimeVersion!, /^\w+:\/\//)
})

test.run()
