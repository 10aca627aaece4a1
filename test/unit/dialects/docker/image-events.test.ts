/** Image events in `docker events`, on every node. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DockerEvent } from '../../../../node/dialects/docker/events/view-events.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { type DockerCluster, startDockerCluster } from './cluster.ts'

const ID = `sha256:${'1'.repeat(64)}`
/** The node's current time, in seconds. */
const UNTIL = 1_767_225_660

test.after.each(closeAll)

const eventsOf = async (
  cluster: DockerCluster,
  version = '',
  filters = {},
): Promise<readonly DockerEvent[]> => {
  const query = new URLSearchParams({ since: '1', until: `${UNTIL}`, filters: JSON.stringify(filters) })
  const { text } = await cluster.call(`${version}/events?${query}`)
  return text
    .split('\n')
    .filter(Boolean)
    .map(line => JSON.parse(line) as DockerEvent)
}

const send = async (cluster: DockerCluster, method: string, path: string): Promise<void> => {
  const response = await cluster.call(path, { method, ...(method === 'POST' ? { body: '' } : {}) })
  assert.ok(response.status < 300, `${path}: ${response.text}`)
}

test('pull, build, tag, push and remove emit image events', async () => {
  const cluster = await startDockerCluster()
  await send(cluster, 'POST', '/images/create?fromImage=busybox&tag=latest')
  await send(cluster, 'POST', '/build?t=busybox:latest')
  await send(cluster, 'POST', '/images/busybox/push?tag=latest')
  await send(cluster, 'DELETE', '/images/busybox:latest')
  const all = await eventsOf(cluster, '', { type: ['image'] })
  const events = all.map(({ Action, Actor: { ID: id, Attributes } }) => [Action, id, Attributes.name])
  assert.equal(events, [
    ['pull', 'busybox:latest', 'busybox'],
    ['create', ID, ID],
    ['tag', ID, 'busybox:latest'],
    ['push', 'busybox:latest', 'busybox'],
    ['untag', ID, ID],
    ['delete', ID, ID],
  ])
  assert.equal([all[0]?.status, all[0]?.id, all[0]?.from], ['pull', 'busybox:latest', undefined])
  const old = await eventsOf(cluster, '/v1.45', { type: ['image'], event: ['create', 'pull'] })
  assert.equal(
    old.map(({ Action }) => Action),
    ['pull'],
    'before API 1.46, builds have no event',
  )
  assert.is((await eventsOf(cluster, '', { image: ['busybox'], event: ['push'] })).length, 1)
})

test.run()
