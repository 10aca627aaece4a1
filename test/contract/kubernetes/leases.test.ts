/** Leases. Each node has one, whose `renewTime` says when the node was last alive. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { KubernetesObject } from '../../../node/dialects/kubernetes/core/object.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { AT_MS } from '../../harness/api/world.ts'

const leases = suite('leases')
leases.after.each(closeAll)

const API = '/apis/coordination.k8s.io/v1'

leases('each node has a lease, listed with the leases of clients', async () => {
  const { local } = await startApiCluster(['ash', 'birch'])
  const headers = { 'content-type': 'application/json' }
  const own = { metadata: { name: 'controller' }, spec: { holderIdentity: 'a' } }
  const created = await ask(local, `${API}/namespaces/default/leases`, { method: 'POST', headers, body: own })
  assert.is(created.status, 201, created.text)
  const { items } = (await ask(local, `${API}/leases`)).json<{ items: readonly KubernetesObject[] }>()
  assert.equal(items.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`).toSorted(), [
    'default/controller',
    'kube-node-lease/ash',
    'kube-node-lease/birch',
  ])

  const path = `${API}/namespaces/kube-node-lease/leases/ash`
  const { spec } = (await ask(local, path)).json<{ spec: { renewTime: string; holderIdentity: string } }>()
  assert.is(spec.holderIdentity, 'ash')
  // Clients require microsecond precision.
  assert.match(spec.renewTime, /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$/)
  assert.is((await ask(local, path, { method: 'DELETE' })).status, 403, 'a node lease cannot be deleted')
})

leases('a stopped node is not ready, and its lease is no longer renewed', async () => {
  const { local, world } = await startApiCluster()
  world.log.commit({ type: 'node/Stop', id: 'peer-ash', keepPodsMs: 60_000, atMs: AT_MS } as never)
  const lease = await ask(local, `${API}/namespaces/kube-node-lease/leases/ash`)
  const { renewTime } = lease.json<{ spec: { renewTime: string } }>().spec
  assert.is(Date.parse(renewTime), AT_MS)
  const node = (await ask(local, '/api/v1/nodes/ash')).json<{
    status: { conditions: readonly { type: string; status: string }[] }
  }>()
  assert.is(node.status.conditions.find(({ type }) => type === 'Ready')?.status, 'Unknown')
})

leases.run()
