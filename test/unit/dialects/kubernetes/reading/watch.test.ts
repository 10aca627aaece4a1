/** Watches miss no change, and return only the objects that match their selectors. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../../../node/async/clock.ts'
import { indexOfVersion, nextIndexOf } from '../../../../../node/dialects/kubernetes/core/row-metadata.ts'
import { closeAll } from '../../../../harness/api/api-cluster.ts'
import { spec } from '../../../../harness/api/world.ts'
import { INGRESSES, ObjectCluster, type WatchEvent } from './cluster.ts'

type Watching = Awaited<ReturnType<ObjectCluster['watch']>>

const nextOf = async (stream: Watching): Promise<WatchEvent> => (await stream.next<WatchEvent>())!
const nextSummary = async (stream: Watching): Promise<string> => {
  const { type, object } = await nextOf(stream)
  return `${type} ${object.metadata.name}`
}

test.after.each(closeAll)

test("a watch returns all changes after a list's resourceVersion", async () => {
  const cluster = await ObjectCluster.start()
  await cluster.put('a')
  const { metadata } = await cluster.read(INGRESSES)
  await cluster.put('b')
  const stream = await cluster.watch(`resourceVersion=${metadata.resourceVersion}`)
  assert.is(await nextSummary(stream), 'ADDED b', 'the change preceded the watch')
  await cluster.put('b', { app: 'web' })
  const changed = await nextOf(stream)
  assert.is(changed.type, 'MODIFIED')
  assert.equal(changed.object.metadata.labels, { app: 'web' })
  const before = Number(changed.object.metadata.resourceVersion)
  await cluster.remove('b')
  const removed = await nextOf(stream)
  assert.is(removed.type, 'DELETED')
  assert.ok(
    Number(removed.object.metadata.resourceVersion) > before,
    'the deletion has a newer resourceVersion',
  )
  stream.close()
})

test('a watch without a resourceVersion starts with the existing objects', async () => {
  const cluster = await ObjectCluster.start()
  await cluster.put('a')
  const stream = await cluster.watch('')
  assert.is(await nextSummary(stream), 'ADDED a')
  await cluster.put('b')
  assert.is(await nextSummary(stream), 'ADDED b')
  stream.close()
})

test('an object that stops matching the selector is DELETED, and one that starts matching is ADDED', async () => {
  const cluster = await ObjectCluster.start()
  await cluster.put('a', { app: 'web' })
  await cluster.put('b')
  const stream = await cluster.watch('labelSelector=app%3Dweb')
  assert.is(await nextSummary(stream), 'ADDED a')
  await cluster.put('b', { app: 'web' })
  assert.is(await nextSummary(stream), 'ADDED b')
  await cluster.put('a', { app: 'db' })
  const left = await nextOf(stream)
  assert.equal([left.type, left.object.metadata.labels], ['DELETED', { app: 'web' }])
  await cluster.put('a', { app: 'cache' })
  await cluster.remove('b')
  assert.is(await nextSummary(stream), 'DELETED b')
  stream.close()
})

test('with sendInitialEvents, a bookmark follows the existing objects', async () => {
  const cluster = await ObjectCluster.start()
  await cluster.put('a')
  const query = 'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true'
  const stream = await cluster.watch(query)
  assert.is(await nextSummary(stream), 'ADDED a')
  const { type, object } = await nextOf(stream)
  assert.is(type, 'BOOKMARK')
  assert.equal(object.metadata.annotations, { 'k8s.io/initial-events-end': 'true' })
  assert.is(object.metadata.resourceVersion, String(cluster.api.world.log.state.index))
  stream.close()
})

test('a watch from a compacted resourceVersion ends with 410 Expired', async () => {
  const cluster = await ObjectCluster.start()
  await cluster.put('a')
  cluster.forgetChanges()
  const stream = await cluster.watch('resourceVersion=1')
  const { type, object } = await nextOf(stream)
  assert.is(type, 'ERROR')
  assert.equal([object.kind, object.reason, object.code], ['Status', 'Expired', 410])
  assert.is(await stream.next(), null, 'the watch ends')
})

test('a watch ends after timeoutSeconds', async () => {
  const cluster = await ObjectCluster.start()
  const stream = await cluster.watch('timeoutSeconds=1')
  assert.is(await stream.next(), null)
})

test('a watch waits for a future resourceVersion', async () => {
  const cluster = await ObjectCluster.start()
  const { index } = cluster.api.world.log.state
  const stream = await cluster.watch(`resourceVersion=${index + 1}`)
  await cluster.put('a')
  await cluster.put('b')
  assert.is(await nextSummary(stream), 'ADDED b', 'the client knows the first change already')
  stream.close()
})

test('a table watch of one object sends the column definitions only once', async () => {
  const cluster = await ObjectCluster.start()
  await cluster.put('a')
  await cluster.put('b')
  const table = 'application/json;as=Table;v=v1;g=meta.k8s.io'
  const stream = await cluster.watch('fieldSelector=metadata.name%3Db', { accept: table })
  const first = await nextOf(stream)
  assert.is(first.object.rows[0]?.cells[0], 'b')
  assert.is(first.object.columnDefinitions[0]?.name, 'Name')
  await cluster.put('a', { app: 'web' })
  await cluster.put('b', { app: 'web' })
  const second = await nextOf(stream)
  assert.equal([second.type, second.object.columnDefinitions], ['MODIFIED', null])
  stream.close()
})

test('a client that reconnects between two changes of one log entry misses neither', async () => {
  const cluster = await ObjectCluster.start()
  const { world } = cluster.api
  const path = '/api/v1/pods'
  const { metadata } = await cluster.read(path)
  const from = (version: string) => cluster.watch(`resourceVersion=${version}`, { path })
  const stream = await from(metadata.resourceVersion)
  world.apply(spec('web', { count: 3 }))
  world.settle()
  const events: WatchEvent[] = []
  for (let count = 0; count < 6; count++) events.push(await nextOf(stream))
  stream.close()
  const versionOf = ({ object }: WatchEvent): string => object.metadata.resourceVersion!
  const broken = events.findIndex(event => nextIndexOf(versionOf(event)) === indexOfVersion(versionOf(event)))
  assert.ok(broken >= 0, 'one entry changes several pods')
  const again = await from(versionOf(events[broken]!))
  const { type, object } = events[broken + 1]!
  const repeated = [await nextSummary(again), await nextSummary(again), await nextSummary(again)]
  assert.ok(repeated.includes(`${type} ${object.metadata.name}`), 'the missed change is sent')
  again.close()
})

test('an idle watch sends periodic bookmarks with the newest resourceVersion', async () => {
  const clock = systemClock()
  const fast = { ...clock, after: (ms: number, act: () => void) => clock.after(ms / 100, act) }
  const cluster = await ObjectCluster.start({ clock: fast })
  const { log } = cluster.api.world
  const stream = await cluster.watch(`resourceVersion=${log.state.index}&allowWatchBookmarks=true`)
  cluster.api.world.apply(spec('web'))
  const { index } = log.state
  const bookmarks: WatchEvent[] = []
  for (let count = 0; count < 3; count++) bookmarks.push(await nextOf(stream))
  assert.equal(
    bookmarks.map(({ type }) => type),
    ['BOOKMARK', 'BOOKMARK', 'BOOKMARK'],
  )
  assert.is(bookmarks.at(-1)?.object.metadata.resourceVersion, String(index))
  stream.close()
})

test.run()
