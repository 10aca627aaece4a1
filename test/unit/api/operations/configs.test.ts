/** Configs and secrets through the API: what is written, and that no answer contains a secret. */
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

const write = async (made: ApiCluster, kind: 'configs' | 'secrets', body: unknown): Promise<string> => {
  const answer = await post(made.local, `/${kind}`, body)
  assert.is(answer.status, 200, answer.text)
  return answer.json<WriteResult>().message
}
const read = async (made: ApiCluster, path: string): Promise<ConfigView> => {
  const answer = await ask(made.local, `/tutti/v1${path}`)
  assert.is(answer.status, 200, answer.text)
  return answer.json<{ readonly items: readonly ConfigView[] }>().items[0] as ConfigView
}

test('a config is created, changed by key, and goes back to an earlier version', async () => {
  const made = await startApiCluster()
  const create = { name: 'app', create: true, data: { a: base64('1'), b: base64('1') } }
  assert.is(await write(made, 'configs', create), 'config app is created')
  assert.is((await post(made.local, '/configs', create)).error().code, 'E_CONFLICT')
  assert.is(await write(made, 'configs', { name: 'app', data: { a: base64('2') } }), 'config app is changed')
  assert.equal((await read(made, '/configs/app')).data, { a: base64('2'), b: base64('1') })
  await write(made, 'configs', { name: 'app', removeKeys: ['b'] })
  const { version, versions } = await read(made, '/configs/app')
  assert.is(version, 3)
  assert.equal(
    versions.map(earlier => earlier.keys),
    [
      ['a', 'b'],
      ['a', 'b'],
    ],
  )
  assert.equal((await read(made, '/configs/app?version=1')).data, { a: base64('1'), b: base64('1') })
  await write(made, 'configs', { name: 'app', version: 1 })
  assert.equal((await read(made, '/configs/app')).data, { a: base64('1'), b: base64('1') })
  assert.is((await post(made.local, '/configs', { name: 'app', version: 9 })).error().code, 'E_NOT_FOUND')
})

test('an equal value changes nothing, also of a secret', async () => {
  const made = await startApiCluster()
  const db = { name: 'db', data: { password: base64(VALUE), user: base64('me') } }
  await write(made, 'secrets', { ...db, create: true })
  const [container] = spec('web').pod.containers
  const envFrom = [{ name: 'PASSWORD', config: 'db', key: 'password' }]
  made.world.apply(spec('web', { pod: { labels: {}, containers: [{ ...container!, envFrom }] } }))
  assert.is(await write(made, 'secrets', db), 'secret db has these values already')
  const user = { name: 'db', data: { user: base64('you'), password: base64(VALUE) } }
  assert.is(await write(made, 'secrets', user), 'secret db is changed')
  const next = { name: 'db', data: { password: base64('other') } }
  assert.is(await write(made, 'secrets', next), 'secret db is changed; new pods for web')
  const refusal = (await ask(made.local, '/tutti/v1/secrets/db', { method: 'DELETE' })).error()
  assert.is(refusal.message, 'config/db is used by web')
  assert.is(
    await write(made, 'secrets', { name: 'db', version: 1 }),
    'secret db is changed; new pods for web',
  )
})

test('no answer contains a secret, neither in clear nor encrypted', async () => {
  const made = await startApiCluster()
  await write(made, 'secrets', { name: 'db', create: true, data: { password: base64(VALUE) } })
  await write(made, 'secrets', { name: 'db', data: { password: base64(`${VALUE}!`) } })
  const row = made.world.log.state.objects.get('config/db')
  assert.ok(row?.spec.type === 'config' && row.versions?.length === 1)
  const hidden = [
    VALUE,
    base64(VALUE).slice(0, -4),
    'VFMx',
    made.world.log.state.nodes.get('peer-ash' as never)!.sealedKeys!.text,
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
  const answers: ApiResponse[] = [await ask(made.local, '/tutti/v1/configs/db')]
  for (const path of paths) answers.push(await ask(made.local, `/tutti/v1/${path}`))
  for (const body of [
    { name: 'db', data: { password: `${base64(VALUE)}?` } },
    { name: 'db', data: { 'a/b': base64(VALUE) } },
  ]) {
    const refused = await post(made.local, '/secrets', body)
    assert.is(refused.status, 400)
    answers.push(refused)
  }
  for (const { text } of answers) for (const part of hidden) assert.not.ok(text.includes(part), text)
})

test('names are those of the namespace of the caller, and a config is no secret', async () => {
  const made = await startApiCluster()
  const token = bearer(await made.tokenFor('operator', { namespace: 'prod', grants: ['secrets'] }))
  const create = { name: 'db', create: true, data: {} }
  const answer = await post(made.remote, '/secrets', create, token.headers)
  assert.is(answer.json<WriteResult>().message, 'secret prod/db is created')
  assert.is((await post(made.remote, '/secrets', { ...create, name: 'dev/db' }, token.headers)).status, 403)
  const refusal = (await post(made.local, '/configs', { name: 'prod/db', data: {} })).error()
  assert.is(refusal.message, 'prod/db is a secret, not a config')
})

test.run()
