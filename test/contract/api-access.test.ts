import { statSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { AuditEvent } from '../../node/api/audit-writer.ts'
import type { TokenCreated, TokenView, WhoamiView } from '../../node/dialects/native/schema/access.ts'
import type { WriteResult } from '../../node/dialects/native/schema/api.ts'
import { bearer, closeAll, ROUTES, startApiCluster } from '../harness/api/api-cluster.ts'
import { ask, type Endpoint, raw } from '../harness/api/client.ts'
import { AT_MS, apiWorld } from '../harness/api/world.ts'

const access = suite('api access')
access.after.each(closeAll)

access(
  'S1: without a token, TCP requests to non-public paths are rejected, including unknown paths',
  async () => {
    const { remote } = await startApiCluster()
    const paths = [
      ...ROUTES.map(({ method, path }) => [method, `/tutti/v1${path}`]),
      ['GET', '/nothing'],
      ['GET', '/ui/../tutti.sock'],
      ['POST', '/'],
      ['PUT', '/tutti/v1/pods'],
      ['GET', '/v1.47/containers/json'],
      ['OPTIONS', '*'],
    ]
    for (const [method, path] of paths as [string, string][]) {
      const response = await ask(remote, path, { method })
      assert.is(response.status, 401, `${method} ${path}`)
      if (path.endsWith('/containers/json'))
        assert.match(
          response.json<{ message: string }>().message,
          'with a token',
          'the error has Docker’s format',
        )
      else assert.is(response.error().code, 'E_AUTH')
      assert.match(response.headers['www-authenticate'] ?? '', /^Bearer/)
      assert.is(
        response.headers['tutti-node'],
        undefined,
        'an unauthenticated client learns nothing about the cluster',
      )
      assert.is(response.headers['tutti-index'], undefined)
    }
  },
)

access('a wrong, malformed, foreign or join token is rejected', async () => {
  const { local, remote, tokenFor } = await startApiCluster()
  const good = await tokenFor('admin')
  const join = (
    await ask(local, '/tutti/v1/tokens', { method: 'POST', body: { kind: 'join' } })
  ).json<TokenCreated>()
  const wrong = [
    join.token,
    `${good}x`,
    good.slice(0, -1),
    good.slice(1),
    '',
    'x',
    'a b',
    good.replace(/_[^_]+$/, '_aaaa'),
  ]
  for (const token of wrong)
    assert.is((await ask(remote, '/tutti/v1/status', bearer(token))).status, 401, token)
  assert.is(
    (await ask(remote, '/tutti/v1/status', { headers: { authorization: `Basic ${good}` } })).status,
    401,
  )
  assert.is((await ask(remote, '/tutti/v1/status', bearer(good))).status, 200)
})

access('S3: a token is rejected as soon as it is revoked or expires', async () => {
  let nowMs = AT_MS
  const base = apiWorld(['ash']).deps('ash').clock
  const { local, remote } = await startApiCluster(['ash'], { clock: { ...base, wallMs: () => nowMs } })
  const createApiToken = async (): Promise<TokenCreated> =>
    (
      await ask(local, '/tutti/v1/tokens', {
        method: 'POST',
        body: { kind: 'api', role: 'viewer', ttlMs: 5_000 },
      })
    ).json()
  const [revoked, expiring] = [await createApiToken(), await createApiToken()]
  assert.is((await ask(remote, '/tutti/v1/status', bearer(revoked.token))).status, 200)
  const response = await ask(local, `/tutti/v1/tokens/${revoked.id}`, { method: 'DELETE' })
  assert.is(response.json<WriteResult>().changed, true)
  assert.is((await ask(remote, '/tutti/v1/status', bearer(revoked.token))).status, 401)
  nowMs = AT_MS + 4_999
  assert.is((await ask(remote, '/tutti/v1/status', bearer(expiring.token))).status, 200)
  nowMs = AT_MS + 5_000
  assert.is((await ask(remote, '/tutti/v1/status', bearer(expiring.token))).status, 401)
  const states = (await ask(local, '/tutti/v1/tokens')).items<TokenView>().map(token => token.state)
  assert.equal(states.sort(), ['expired', 'revoked'])
})

access('a token request with contradictory fields is rejected', async () => {
  const { local, world } = await startApiCluster()
  const before = world.log.state.tokens.size
  for (const body of [
    { kind: 'api', role: 'admin', namespace: 'prod' },
    { kind: 'api', role: 'viewer', grants: ['exec'] },
    { kind: 'api', role: 'operator', grants: ['everything'] },
    { kind: 'api', role: 'operator', namespace: 'a/b' },
    { kind: 'api', role: 'operator', namespace: 'node' },
    { kind: 'join', namespace: 'prod' },
    { kind: 'join', grants: [] },
    { kind: 'api', name: 'two words' },
  ])
    assert.is(
      (await ask(local, '/tutti/v1/tokens', { method: 'POST', body })).status,
      400,
      JSON.stringify(body),
    )
  assert.is(world.log.state.tokens.size, before)
})

access('whoami returns the name, role and namespace of the caller', async () => {
  const { local, remote, tokenFor } = await startApiCluster()
  const who = async (endpoint: Endpoint, options = {}) =>
    (await ask(endpoint, '/tutti/v1/whoami', options)).items<WhoamiView>()[0]
  assert.is((await who(local))?.name, 'local')
  const more = { namespace: 'prod', grants: ['exec'] } as const
  const token = await tokenFor('operator', more)
  const identity = await who(remote, bearer(token))
  assert.equal(identity, {
    name: `token/${token.split('_')[1]}`,
    role: 'operator',
    namespace: 'prod',
    grants: ['exec'],
    cluster: 'quartet',
    clusterId: 'c1',
    clusterKey: token.split('_')[2],
  })
})

access(
  'ten failed logins rate-limit further attempts with that token, and other valid tokens still work',
  async () => {
    let passedMs = 0
    const base = apiWorld(['ash']).deps('ash').clock
    const seen: AuditEvent[] = []
    const { remote, tokenFor } = await startApiCluster(['ash'], {
      clock: { ...base, monotonicMs: () => passedMs },
      note: event => seen.push(event),
    })
    const [good, other] = [await tokenFor('viewer'), await tokenFor('viewer')]
    const guess = good.replace(/_[^_]+$/, `_${'a'.repeat(32)}`)
    const status = async (token: string) => (await ask(remote, '/tutti/v1/status', bearer(token))).status
    for (let count = 0; count < 10; count++) assert.is(await status(guess), 401)
    assert.is(await status(guess), 429)
    assert.is(await status(good), 429, 'a correct guess is indistinguishable from a wrong one')
    assert.is(await status(other), 200, 'other tokens are not locked out')
    for (let count = 0; count < 12; count++) await status('nonsense')
    assert.is(await status('nonsense'), 429)
    assert.is(await status(other), 200)
    passedMs = 60_000
    assert.is(await status(good), 200)
    const id = good.split('_')[1]
    assert.is(seen.length, 20)
    assert.equal([seen[0]?.who, seen[0]?.from, seen[0]?.action], [`token/${id}`, '127.0.0.1', 'login'])
    assert.is(seen.at(-1)?.who, 'unknown')
  },
)

access(
  'only the local admin may recover a cluster, and only a member may request its own readmission',
  async () => {
    const { local, remote, tokenFor, consensus } = await startApiCluster(['ash', 'birch', 'cedar'])
    consensus.pretend({ leader: null, hasQuorum: false, voters: ['peer-ash', 'peer-x', 'peer-y'] })
    const admin = bearer(await tokenFor('admin'))
    const body = { method: 'POST', body: {} }
    const overTcp = await ask(remote, '/tutti/v1/recovery', { ...admin, ...body })
    assert.is(overTcp.status, 403)
    assert.match(overTcp.error().message, /only the local admin/)
    const claimed = { method: 'POST', body: { node: 'peer-birch' } }
    for (const [endpoint, options] of [
      [remote, { ...admin, ...claimed }],
      [local, claimed],
    ] as const) {
      const response = await ask(endpoint, '/tutti/v1/readmission', options)
      assert.is(response.status, 403)
      assert.match(response.error().message, /only a member itself/)
    }
  },
)

access('S13: a foreign Host or Origin is rejected, with or without a token', async () => {
  const { remote, tokenFor } = await startApiCluster()
  const token = await tokenFor('admin')
  const status = async (
    headers: Readonly<Record<string, string>>,
    method = 'GET',
    path = '/tutti/v1/status',
  ) => (await ask(remote, path, { method, headers: { authorization: `Bearer ${token}`, ...headers } })).status
  const host = `127.0.0.1:${remote.port}`
  for (const good of [host, `localhost:${remote.port}`, 'ash', 'tutti.example.org:443'])
    assert.is(await status({ host: good }), 200, good)
  for (const bad of ['evil.example', `evil.example:${remote.port}`, 'ash.evil.example'])
    assert.is(await status({ host: bad }), 403, bad)
  for (const own of [host, `localhost:${remote.port}`, `ash:${remote.port}`])
    assert.is(await status({ host, origin: `http://${own}` }), 200, own)
  const socket = { connection: 'Upgrade', upgrade: 'websocket', 'sec-websocket-version': '13' }
  for (const origin of ['http://evil.example', 'null', 'http://127.0.0.1:1', `https://${host}`]) {
    assert.is(await status({ host, origin }), 403)
    assert.is(await status({ host, origin }, 'POST', '/tutti/v1/workloads'), 403)
    assert.is(
      await status({ host, origin }, 'GET', '/tutti/v1/events?follow=1'),
      403,
      'streams are rejected too',
    )
    assert.is(await status({ host, origin, ...socket }), 403, 'WebSocket upgrades are rejected too')
  }
  const bare = await raw(remote, 'GET /tutti/v1/status HTTP/1.0\r\n\r\n')
  assert.match(bare, /^HTTP\/1\.1 403 /)
})

access('the unix socket is accessible only to its owner, and requires no token', async () => {
  const { directory, local } = await startApiCluster()
  assert.is(statSync(join(directory, 'ash.sock')).mode & 0o777, 0o600)
  assert.is((await ask(local, '/tutti/v1/status')).status, 200)
  assert.is((await ask(local, '/tutti/v1/status', { headers: { origin: 'http://localhost' } })).status, 403)
})

access.run()
