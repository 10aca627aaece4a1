/** What `docker events` tells of images, on every node. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DockerEvent } from '../../../../node/dialects/docker/events/view-events.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { type DockerHouse, dockerHouse } from './house.ts'

const ID = `sha256:${'1'.repeat(64)}`
/** The time of the node. */
const UNTIL = 1_767_225_660

test.after.each(closeAll)

const eventsOf = async (one: DockerHouse, version = '', filters = {}): Promise<readonly DockerEvent[]> => {
  const query = new URLSearchParams({ since: '1', until: `${UNTIL}`, filters: JSON.stringify(filters) })
  const { text } = await one.call(`${version}/events?${query}`)
  return text
    .split('\n')
    .filter(Boolean)
    .map(line => JSON.parse(line) as DockerEvent)
}

const send = async (one: DockerHouse, method: string, path: string): Promise<void> => {
  const answer = await one.call(path, { method, ...(method === 'POST' ? { body: '' } : {}) })
  assert.ok(answer.status < 300, `${path}: ${answer.text}`)
}

test('images that are pulled, built, named, pushed and removed have events', async () => {
  const one = await dockerHouse()
  await send(one, 'POST', '/images/create?fromImage=busybox&tag=latest')
  await send(one, 'POST', '/build?t=busybox:latest')
  await send(one, 'POST', '/images/busybox/push?tag=latest')
  await send(one, 'DELETE', '/images/busybox:latest')
  const all = await eventsOf(one, '', { type: ['image'] })
  const told = all.map(({ Action, Actor: { ID: id, Attributes } }) => [Action, id, Attributes.name])
  assert.equal(told, [
    ['pull', 'busybox:latest', 'busybox'],
    ['create', ID, ID],
    ['tag', ID, 'busybox:latest'],
    ['push', 'busybox:latest', 'busybox'],
    ['untag', ID, ID],
    ['delete', ID, ID],
  ])
  assert.equal([all[0]?.status, all[0]?.id, all[0]?.from], ['pull', 'busybox:latest', undefined])
  const old = await eventsOf(one, '/v1.45', { type: ['image'], event: ['create', 'pull'] })
  assert.equal(
    old.map(({ Action }) => Action),
    ['pull'],
    'before API 1.46, builds have no event',
  )
  assert.is((await eventsOf(one, '', { image: ['busybox'], event: ['push'] })).length, 1)
})

test.run()
