/** Configs and secrets through the API: what is written, and that no response contains a secret. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { WriteResult } from '../../../../node/dialects/native/schema/api.ts'
import type { ConfigView } from '../../../../node/dialects/native/schema/configs.ts'
import { type ApiCluster, bearer, closeAll, post, startApiCluster } from '../../../harness/api/api-cluster.ts'
import { type ApiResponse, ask } from '../../../harness/api/client.ts'
import { spec } from '../../../harness/api/world.ts'

const test = suite('configs')
test.after.each(closeAll)

const VALUE = 'correct horse battery staple'
const base64 = (text: string): string => Buffer.from(text).toString('base64')

const write = async (cluster: ApiCluster, kind: 'configs' | 'secrets', body: unknown): Promise<string> => {
  const response = await post(cluster.local, `/${kind}`, body)
  assert.is(response.status, 200, response.text)
  return response.json<WriteResult>().message
}
const read = async (cluster: ApiCluster, path: string): Promise<ConfigView> => {
  const response = await ask(cluster.local, `/tutti/v1${path}`)
  assert.is(response.status, 200, response.text)
  return response.json<{ readonly items: readonly ConfigView[] }>().items[0] as ConfigView
}

test('a config is created, updated by key, and rolled back to an earlier version', async () => {
  const cluster = await startApiCluster()
  const create = { name: 'app', create: true, data: { a: base64('1'), b: base64('1') } }
  assert.is(await write(cluster, 'configs', create), 'config app is created')
  assert.is((await post(cluster.local, '/configs', create)).error().code, 'E_CONFLICT')
  assert.is(
    await write(cluster, 'configs', { name: 'app', data: { a: base64('2') } }),
    'config app is changed',
  )
  assert.equal((await read(cluster, '/configs/app')).data, { a: base64('2'), b: base64('1') })
  await write(cluster, 'configs', { name: 'app', removeKeys: ['b'] })
  const { version, versions } = await read(cluster, '/configs/app')
  assert.is(version, 3)
  assert.equal(
    versions.map(earlier => earlier.keys),
    [
      ['a', 'b'],
      ['a', 'b'],
    ],
  )
  assert.equal((await read(cluster, '/configs/app?version=1')).data, { a: base64('1'), b: base64('1') })
  await write(cluster, 'configs', { name: 'app', version: 1 })
  assert.equal((await read(cluster, '/configs/app')).data, { a: base64('1'), b: base64('1') })
  assert.is((await post(cluster.local, '/configs', { name: 'app', version: 9 })).error().code, 'E_NOT_FOUND')
})

test('writing the same secret value is a no-op, and only changes to used keys replace pods', async () => {
  const cluster = await startApiCluster()
  const db = { name: 'db', data: { password: base64(VALUE), user: base64('me') } }
  await write(cluster, 'secrets', { ...db, create: true })
  const [container] = spec('web').pod.containers
  const envFrom = [{ name: 'PASSWORD', config: 'db', key: 'password' }]
  cluster.world.apply(spec('web', { pod: { labels: {}, containers: [{ ...container!, envFrom }] } }))
  assert.is(await write(cluster, 'secrets', db), 'secret db has these values already')
  const user = { name: 'db', data: { user: base64('you'), password: base64(VALUE) } }
  assert.is(await write(cluster, 'secrets', user), 'secret db is changed')
  const next = { name: 'db', data: { password: base64('other') } }
  assert.is(await write(cluster, 'secrets', next), 'secret db is changed; new pods for web')
  const refusal = (await ask(cluster.local, '/tutti/v1/secrets/db', { method: 'DELETE' })).error()
  assert.is(refusal.message, 'config/db is used by web')
  assert.is(
    await write(cluster, 'secrets', { name: 'db', version: 1 }),
    'secret db is changed; new pods for web',
  )
})

test('no response contains a secret, in plaintext or encrypted', async () => {
  const cluster = await startApiCluster()
  await write(cluster, 'secrets', { name: 'db', create: true, data: { password: base64(VALUE) } })
  await write(cluster, 'secrets', { name: 'db', data: { password: base64(`${VALUE}!`) } })
  const row = cluster.world.log.state.objects.get('config/db')
  assert.ok(row?.spec.type === 'config' && row.versions?.length === 1)
  const hidden = [
    VALUE,
    base64(VALUE).slice(0, -4),
    'VFMx',
    cluster.world.log.state.nodes.get('peer-ash' as never)!.sealedKeys!.text,
  ]
  const paths = [
    'secrets',
    'secrets/db',
    'secrets/db?version=1',
    'events',
    'nodes',
    'status',
    'audit',
    'doctor',
    'raft',
  ]
  const responses: ApiResponse[] = [await ask(cluster.local, '/tutti/v1/configs/db')]
  for (const path of paths) responses.push(await ask(cluster.local, `/tutti/v1/${path}`))
  for (const body of [
    { name: 'db', data: { password: `${base64(VALUE)}?` } },
    { name: 'db', data: { 'a/b': base64(VALUE) } },
  ]) {
    const refused = await post(cluster.local, '/secrets', body)
    assert.is(refused.status, 400)
    responses.push(refused)
  }
  for (const { text } of responses) for (const part of hidden) assert.not.ok(text.includes(part), text)
})

test("names are scoped to the caller's namespace, and a secret cannot be written as a config", async () => {
  const cluster = await startApiCluster()
  const token = bearer(await cluster.tokenFor('operator', { namespace: 'prod', grants: ['secrets'] }))
  const create = { name: 'db', create: true, data: {} }
  const response = await post(cluster.remote, '/secrets', create, token.headers)
  assert.is(response.json<WriteResult>().message, 'secret prod/db is created')
  assert.is(
    (await post(cluster.remote, '/secrets', { ...create, name: 'dev/db' }, token.headers)).status,
    403,
  )
  const refusal = (await post(cluster.local, '/configs', { name: 'prod/db', data: {} })).error()
  assert.is(refusal.message, 'prod/db is a secret, not a config')
})

test.run()
