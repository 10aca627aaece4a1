/** Who reaches which backups of volumes, and on which node a backup or restore runs. The service is scripted. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Backup, VolumeBackups } from '../../../node/backups/volumes/volume-backups.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { type ApiCluster, bearer, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'

let cluster: ApiCluster
let tenant: string
/** What reached the service of each node. */
const calls: string[] = []

const backupOf = (volume: string): Backup => ({
  volume,
  snapshot: 'a'.repeat(64),
  atMs: 0,
  bytes: 1,
  isScheduled: false,
  group: [],
  location: { target: 'default' },
})

const serviceOf = (node: string): VolumeBackups => ({
  async list({ name }) {
    calls.push(`${node} lists ${name}`)
    return { backups: [backupOf(name)], failures: [] }
  },
  async backUp({ names }) {
    calls.push(`${node} backs up ${names}`)
    throw new Failure('E_BACKUP_FULL', { message: 'the target is full', try: 'free space' })
  },
  restore: async ({ volumes }) => void calls.push(`${node} restores ${volumes.map(({ name }) => name)}`),
  restoreLatest: async name => void calls.push(`${node} restores ${name}`),
  remove: async ({ volume }) => void calls.push(`${node} removes a backup of ${volume}`),
})

const send = (token: string | null, method: string, path: string, body?: object) =>
  ask(token === null ? cluster.local : cluster.remote, `/tutti/v1/volumes${path}`, {
    method,
    body,
    ...(token === null ? {} : bearer(token)),
  })

test.before(async () => {
  cluster = await startApiCluster(['ash', 'birch'], node => ({ volumeBackups: async () => serviceOf(node) }))
  tenant = await cluster.tokenFor('operator', { namespace: 'shop' })
  for (const name of ['shop/data', 'bank/data']) await send(null, 'POST', '', { name, node: 'birch' })
})
test.before.each(() => void calls.splice(0))
test.after(closeAll)

test("a backup runs on the volume's node, and its error ends the stream", async () => {
  const { status, text } = await send(tenant, 'POST', '/data/backups', {})
  assert.equal([status, calls], [200, ['birch backs up shop/data']])
  assert.equal(JSON.parse(text.trim().split('\n').at(-1)!), {
    type: 'error',
    error: { code: 'E_BACKUP_FULL', message: 'the target is full', try: 'free space', facts: {} },
  })
})

test("a tenant's names are in its namespace, also those of removed and new volumes", async () => {
  await send(tenant, 'POST', '/removed/restore', { as: 'copy', on: 'birch' })
  assert.equal(calls, ['birch lists shop/removed', 'birch restores shop/copy'])
})

test("a tenant reaches no other namespace's backups, and cannot move or force", async () => {
  const denied: readonly (readonly [string, string, object?])[] = [
    ['GET', '/bank%2Fdata/backups'],
    ['POST', '/bank%2Fdata/backups', {}],
    ['DELETE', '/bank%2Fdata/backups?id=aaaaaaaa'],
    ['POST', '/bank%2Fdata/restore', { as: 'mine' }],
    ['POST', '/data/restore', { as: 'bank/new' }],
    ['POST', '/data/restore', { on: 'ash' }],
    ['POST', '/data/restore', { force: true }],
  ]
  for (const [method, path, body] of denied)
    assert.is(
      (await send(tenant, method, path, body)).status,
      403,
      `${method} ${path} ${JSON.stringify(body)}`,
    )
  assert.equal(calls, [])
})

test('invalid names, ids and options are rejected before any repository is opened', async () => {
  const bodies = [
    { as: 'a/../b' },
    { backup: 'latest' },
    { group: true, only: true },
    { as: 'new', group: true },
  ]
  for (const body of bodies)
    assert.is((await send(null, 'POST', '/shop%2Fdata/restore', body)).status, 400, JSON.stringify(body))
  assert.is((await send(tenant, 'GET', '/shop%2F..%2Fbank%2Fdata/backups')).status, 400)
  assert.is((await send(tenant, 'POST', '/data/backups', { target: 'missing' })).status, 404)
  assert.is((await send(null, 'POST', '/shop%2Fdata/restore', { as: 'bank/data' })).status, 409)
  assert.equal(calls, [])
})

test.run()
