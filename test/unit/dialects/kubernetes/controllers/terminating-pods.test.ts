/** Pods of a deleted workload, while they terminate and afterwards. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isEnded } from '../../../../../scheduler/index.ts'
import { closeAll } from '../../../../harness/api/api-cluster.ts'
import { ask, follow } from '../../../../harness/api/client.ts'
import { APPS, type ApiObject, document, KubernetesCluster, template } from './cluster.ts'

const cluster = await KubernetesCluster.start()
const CORE = '/api/v1/namespaces/default'

test.after(closeAll)

const namesIn = (items: readonly ApiObject[]): readonly string[] =>
  items.map(({ metadata }) => metadata.name).sort()

const eventNames = async (): Promise<readonly string[]> => {
  const { items } = await cluster.get(`${CORE}/events?fieldSelector=involvedObject.kind=Pod`)
  const about = items as unknown as readonly { readonly involvedObject: { readonly name: string } }[]
  return [...new Set(about.map(({ involvedObject }) => involvedObject.name))].sort()
}

const endPods = (): void => {
  for (const { id, state, desired } of cluster.state.pods.values())
    if (desired === 'stopped' && !isEnded(state)) cluster.api.world.report({ id, state: 'stopped' })
}

test('terminating pods of a deleted workload keep their names, labels and owner, and their events too', async () => {
  await cluster.create(`${APPS}/statefulsets`, document('StatefulSet', 'db', { replicas: 2 }))
  cluster.api.world.settle()
  await cluster.create(`${CORE}/pods`, { metadata: { name: 'lone' }, spec: template().spec })
  const before = await cluster.get(`${CORE}/pods`)
  const names = ['db-0', 'db-1', 'lone']
  assert.equal(namesIn(before.items), names)
  assert.equal(await eventNames(), names)
  const version = before.metadata.resourceVersion
  const watch = await follow(cluster.api.local, `${CORE}/pods?watch=true&resourceVersion=${version}`)

  await cluster.send(200, 'DELETE', `${APPS}/statefulsets/db`)
  assert.is((await ask(cluster.api.local, '/tutti/v1/workloads/lone', { method: 'DELETE' })).status, 200)
  const terminating = await cluster.get(`${CORE}/pods`)
  assert.equal(namesIn(terminating.items), names)
  for (const { metadata } of terminating.items) {
    const { labels, ownerReferences, uid, deletionTimestamp } = metadata
    const old = before.items.find(one => one.metadata.name === metadata.name)!.metadata
    assert.equal([labels, ownerReferences, uid], [old.labels, old.ownerReferences, old.uid])
    assert.type(deletionTimestamp, 'string', `${metadata.name} has a deletionTimestamp`)
    assert.is((await cluster.get(`${CORE}/pods/${metadata.name}`)).metadata.uid, uid)
  }
  endPods()
  assert.equal((await cluster.get(`${CORE}/pods`)).items, [])
  assert.equal(await eventNames(), names)
  const gone = new Set<string>()
  while (gone.size < names.length) {
    const event = await watch.next<{ readonly type: string; readonly object: ApiObject }>()
    assert.ok(names.includes(event!.object.metadata.name), event!.object.metadata.name)
    if (event!.type === 'DELETED') gone.add(event!.object.metadata.name)
  }
  watch.close()
})

test('the pods of a recreated workload take over the names, and no name is listed twice', async () => {
  await cluster.create(`${APPS}/statefulsets`, document('StatefulSet', 'db', { replicas: 1 }))
  await cluster.send(200, 'DELETE', `${APPS}/statefulsets/db`)
  await cluster.create(`${APPS}/statefulsets`, document('StatefulSet', 'db', { replicas: 1 }))
  const together = namesIn((await cluster.get(`${CORE}/pods`)).items)
  assert.ok(together.includes('db-0'), together.join())
  assert.is(new Set(together).size, together.length, together.join())
  endPods()
  cluster.api.world.settle()
  const { items } = await cluster.get(`${CORE}/pods`)
  assert.equal(
    items.map(({ metadata }) => [metadata.name, metadata.deletionTimestamp]),
    [['db-0', undefined]],
  )
})

test.run()
