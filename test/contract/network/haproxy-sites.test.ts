/** Sites on a busy node: HAProxy serves the requests that it can, and the daemon's built-in proxy serves the rest. */
import { connect } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Certificates } from '../../../node/network/sites/certificates.ts'
import { certificatesFor, SiteWorld, site } from '../../harness/network/site-world.ts'
import { HAPROXY } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { until } from '../../harness/run-command.ts'
import { freePort } from '../runtime-ports.ts'
import { checkRequestCounts } from './request-counts.ts'

const world = new SiteWorld()
test.before(() => void need(HAPROXY))
test.after.each(() => world.end())

test('HAProxy routes requests like the built-in proxy', async () => {
  await world.start(certificatesFor(), true)
  const [shop, api, any] = [await world.app('shop'), await world.app('api'), await world.app('any')]
  await world.serve(
    [
      site('example.com', 'shop'),
      site('example.com', 'api', { path: '/api', stripsPath: true }),
      site('example.com', 'any', { path: '/api/exact', isExact: true }),
      site('*.example.com', 'any'),
      // HAProxy's configuration cannot express this path.
      site('odd.example.com', 'api', { path: "/it's{odd}" }),
      site('odd.example.com', 'shop'),
    ],
    { shop: [shop.port], api: [api.port], any: [any.port] },
  )
  const at = async (host: string, path: string): Promise<string> => {
    const { name, url } = await world.heard({ host, path })
    return `${name} ${url}`
  }
  assert.is(await at('example.com', '/'), 'shop /')
  assert.is(await at('EXAMPLE.com.:8080', '/apis?x=/api'), 'shop /apis?x=/api')
  assert.is(await at('example.com', '/api'), 'api /')
  assert.is(await at('example.com', '/api/users?a=b'), 'api /users?a=b')
  assert.is(await at('example.com', '/api/exact'), 'any /api/exact')
  assert.is(await at('www.example.com', '/api'), 'any /api')
  assert.is(await at('odd.example.com', "/it's{odd}/1"), "api /it's{odd}/1")
  assert.is(await at('odd.example.com', '/'), 'shop /')
  assert.is(await at('example.com', '/api/../secret'), 'shop /secret')
  for (const host of ['a.www.example.com', 'example.org'])
    assert.is((await world.ask({ host })).status, 404, host)
})

test('cookie headers split by HTTP/2 reach the pod as one header', async () => {
  await world.start(certificatesFor('example.com'), true)
  const cookies = ['theme=dark', 'session=a,b; lang=de', 'csrf=1']
  assert.equal(await world.cookieLinesFor('example.com', cookies), [
    'theme=dark; session=a,b; lang=de; csrf=1',
  ])
})

test('forwarding headers, HTTPS redirects and ACME challenges work as in the built-in proxy', async () => {
  await world.start(certificatesFor('example.com'), true)
  const app = await world.app('app')
  await world.serve([site('example.com'), site('plain.example.com')], { web: [app.port] })
  const request = {
    headers: { 'x-forwarded-for': '6.6.6.6', 'x-forwarded-prefix': '/x', forwarded: 'for=6.6.6.6' },
  }
  const { headers } = await world.heard({ host: 'example.com', isSecure: true, ...request })
  assert.equal(
    [
      'host',
      'x-forwarded-for',
      'x-real-ip',
      'x-forwarded-proto',
      'x-forwarded-host',
      'x-forwarded-prefix',
      'forwarded',
    ].map(name => headers[name]),
    ['example.com', '127.0.0.1', '127.0.0.1', 'https', 'example.com', undefined, undefined],
  )
  const moved = await world.ask({ host: 'example.com', path: '/a?b=c' })
  assert.equal(
    [moved.status, moved.headers.location],
    [308, `https://example.com:${world.ports.https}/a?b=c`],
  )
  assert.is((await world.heard({ host: 'plain.example.com' })).headers['x-forwarded-proto'], 'http')
  const token = await world.ask({ host: 'example.com', path: '/.well-known/acme-challenge/abc' })
  assert.is(token.text, 'abc.account')
})

test('a site with an unreadable certificate is served over HTTP, and a later certificate is picked up', async () => {
  let current: Certificates = {
    ...certificatesFor(),
    textFor: async () => {
      throw new Error('this node has no key for secrets yet')
    },
  }
  const all: Certificates = {
    has: host => current.has(host),
    contextFor: host => current.contextFor(host),
    textFor: host => current.textFor(host),
    answerTo: token => current.answerTo(token),
  }
  await world.start(all, true)
  const app = await world.app('app')
  await world.serve([site('example.com')], { web: [app.port] })
  assert.is((await world.heard({ host: 'example.com' })).name, 'app')
  current = certificatesFor('example.com')
  const { name } = await until('a response over HTTPS', 15_000, () =>
    world.heard({ host: 'example.com', isSecure: true }).catch(() => null),
  )
  assert.is(name, 'app')
})

test('no request fails when a pod refuses connections or is replaced', async () => {
  await world.start(certificatesFor(), true)
  const [one, two] = [await world.app('one'), await world.app('two')]
  await world.serve([site('example.com')], { web: [await freePort(), one.port] })
  for (let count = 0; count < 6; count++)
    assert.is((await world.heard({ host: 'example.com', method: 'POST', body: 'x' })).name, 'one')
  await world.serve([site('example.com')], { web: [two.port] })
  await until('the new pod', 10_000, async () =>
    (await world.heard({ host: 'example.com' })).name === 'two' ? true : null,
  )
})

test('a request waits for a workload scaled to zero, and WebSockets are proxied', async () => {
  await world.start(certificatesFor(), true)
  const app = await world.app('app')
  app.server.on('connection', socket => socket.unref())
  app.server.on('upgrade', (_request, socket) => {
    socket.write(
      'HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\nsec-websocket-accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n',
    )
    socket.on('data', data => socket.write(`heard ${data}`))
    socket.on('end', () => socket.end())
  })
  const sleeper = { sleeper: 'web', sleepAfterMs: 60_000 }
  await world.serve([site('example.com')], { web: [] }, sleeper)
  const response = world.heard({ host: 'example.com' })
  await world.serve([site('example.com')], { web: [app.port] }, sleeper)
  assert.is((await response).name, 'app')
  const client = connect(world.ports.http, '127.0.0.1')
  let heard = ''
  client.on('data', data => {
    heard += data
  })
  client.write(
    'GET /chat HTTP/1.1\r\nhost: example.com\r\nconnection: Upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n',
  )
  await until('the upgrade', 5_000, () => heard.includes(' 101 ') || null)
  client.write('hello')
  await until('the echo', 5_000, () => heard.endsWith('heard hello') || null)
  // The connection stays open, but must not keep this process alive.
  client.unref()
})

test('the requests that HAProxy serves are counted by site, once each', async () => {
  await world.start(certificatesFor(), true)
  await checkRequestCounts(world)
})

test.run()
