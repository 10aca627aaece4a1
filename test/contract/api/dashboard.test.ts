import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { LoginLink, TokenCreated, WhoamiView } from '../../../node/dialects/native/schema/access.ts'
import type { LiveUpdate } from '../../../node/dialects/native/schema/live.ts'
import { bearer, closeAll, post, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask, type Endpoint, follow } from '../../harness/api/client.ts'
import { AT_MS, apiWorld, spec } from '../../harness/api/world.ts'

const test = suite('dashboard')
test.after.each(closeAll)

const codeOf = async (endpoint: Endpoint, sent = {}): Promise<string> => {
  const link = await ask(endpoint, '/tutti/v1/login-links', { method: 'POST', body: {}, ...sent })
  return /^\/#code=(.+)$/.exec(link.json<LoginLink>().path)?.[1] ?? ''
}

const logIn = (endpoint: Endpoint, code: string) =>
  ask(endpoint, '/ui/login', { method: 'POST', body: { code } })

const sessionOf = async (endpoint: Endpoint, code: string): Promise<string> =>
  (await logIn(endpoint, code)).json<{ session: string }>().session

const whoIs = async (endpoint: Endpoint, session: string) =>
  (await ask(endpoint, '/tutti/v1/whoami', bearer(session))).items<WhoamiView>()[0]

test('without a token, a node serves only the dashboard files and its health checks', async () => {
  const { remote, consensus } = await startApiCluster()
  const page = await ask(remote, '/')
  assert.is(page.status, 200)
  assert.match(String(page.headers['content-security-policy']), "script-src 'self'")
  const files = [...page.text.matchAll(/"(\/ui\/[^"]+)"/g)].map(([, path]) => path ?? '')
  assert.ok(files.length >= 3, page.text)
  for (const file of files) assert.is((await ask(remote, file)).status, 200, file)
  for (const path of ['/ui/none.js', '/ui/%2e%2e/package.json', '/ui/a/b.js'])
    assert.is((await ask(remote, path)).status, 401, path)
  for (const path of ['/livez', '/healthz', '/readyz']) assert.is((await ask(remote, path)).text, 'ok', path)
  consensus.pretend({ hasQuorum: false })
  assert.is((await ask(remote, '/readyz')).status, 503)
  assert.is((await ask(remote, '/livez')).status, 200)
})

test('a login link works once, and grants the permissions of its creator', async () => {
  const { local, remote, tokenFor } = await startApiCluster()
  const code = await codeOf(local)
  const session = await sessionOf(remote, code)
  const { name, role } = (await whoIs(remote, session))!
  assert.equal([name, role], ['local/browser', 'admin'])
  const again = await logIn(remote, code)
  assert.is(again.status, 401)
  assert.match(again.error().message, 'has been used')
  const recovery = await ask(remote, '/tutti/v1/recovery', { ...bearer(session), method: 'POST', body: {} })
  assert.is(recovery.status, 403, 'a browser session cannot do what requires the local admin')

  const token = await tokenFor('operator', { namespace: 'prod', grants: ['exec'] })
  const bound = await sessionOf(remote, await codeOf(remote, bearer(token)))
  const { cluster: _, clusterId: __, clusterKey: ___, ...identity } = (await whoIs(remote, bound))!
  const id = token.split('_')[1]
  assert.equal(identity, { name: `token/${id}`, role: 'operator', namespace: 'prod', grants: ['exec'] })
})

test('a session is invalid after 12 hours, after its token is revoked, or if it is tampered with', async () => {
  let nowMs = AT_MS
  const base = apiWorld(['ash']).deps('ash').clock
  const { local, remote } = await startApiCluster(['ash'], { clock: { ...base, wallMs: () => nowMs } })
  const isLoggedIn = async (session: string) =>
    (await ask(remote, '/tutti/v1/whoami', bearer(session))).status === 200
  const session = await sessionOf(remote, await codeOf(local))
  const [head, payload = '', mac] = session.split('.')
  const claims = JSON.parse(Buffer.from(payload, 'base64url').toString())
  const forged = Buffer.from(JSON.stringify({ ...claims, untilMs: nowMs * 2 })).toString('base64url')
  assert.not(await isLoggedIn([head, forged, mac].join('.')))
  assert.ok(await isLoggedIn(session))
  const created = await ask(local, '/tutti/v1/tokens', {
    method: 'POST',
    body: { kind: 'api', role: 'viewer' },
  })
  const { id, token } = created.json<TokenCreated>()
  const other = await sessionOf(remote, await codeOf(remote, bearer(token)))
  assert.ok(await isLoggedIn(other))
  await ask(local, `/tutti/v1/tokens/${id}`, { method: 'DELETE' })
  assert.not(await isLoggedIn(other))
  nowMs += 12 * 3_600_000
  assert.not(await isLoggedIn(session))
})

test('the live view sends a full snapshot, then only changes', async () => {
  const { world, local, remote, tokenFor } = await startApiCluster(['ash', 'birch'])
  for (const name of ['web', 'db', 'prod/web']) world.apply(spec(name))
  world.settle()
  const live = await follow(local, '/tutti/v1/live?follow=1')
  const first = (await live.next<LiveUpdate>())!
  assert.ok(first.isWhole)
  assert.equal(Object.keys(first.workloads).sort(), ['db', 'prod/web', 'web'])
  assert.equal([first.status?.node, first.nodes?.length], ['ash', 2])
  const nextChange = async (): Promise<LiveUpdate> => {
    for (;;) {
      const update = (await live.next<LiveUpdate>())!
      if (Object.keys(update.workloads).length + update.removed.length > 0) return update
    }
  }
  await post(local, '/workloads/web/scale', { count: 5 })
  const scaled = await nextChange()
  assert.equal([Object.keys(scaled.workloads), scaled.isWhole], [['web'], false])
  assert.is(scaled.workloads.web?.workload?.wanted, 5)
  live.close()

  const token = await tokenFor('viewer', { namespace: 'prod' })
  const bound = (await ask(remote, '/tutti/v1/live', bearer(token))).json<LiveUpdate>()
  assert.equal([Object.keys(bound.workloads), bound.status, bound.nodes], [['prod/web'], null, null])
})

test('a terminal WebSocket authenticates with a bearer token in its subprotocol', async () => {
  const { remote, tokenFor } = await startApiCluster()
  const token = await tokenFor('viewer')
  const bearerOf = (text: string) =>
    `base64url.bearer.authorization.k8s.io.${Buffer.from(text).toString('base64url')}`
  const status = async (protocols: string) => {
    const headers = {
      connection: 'Upgrade',
      upgrade: 'websocket',
      'sec-websocket-version': '13',
      'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==',
      'sec-websocket-protocol': protocols,
    }
    return (await ask(remote, '/tutti/v1/terminal/web', { headers })).status
  }
  assert.is(await status('tutti-terminal'), 401)
  assert.is(await status(`tutti-terminal, ${bearerOf('x')}`), 401)
  assert.is(await status(`tutti-terminal, ${bearerOf(token)}`), 403, 'a viewer cannot exec')
})

test.run()
