/** The HTTP contract in the built-in proxy. `test/security/reverse-proxy.test.ts` runs it on real nodes, with rules, HAProxy and Traefik. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { observe } from '../../harness/http/clause.ts'
import { HANDSHAKE, parseEcho, waitFor } from '../../harness/http/client.ts'
import { CONTRACT } from '../../harness/http/contract.ts'
import { HOST, HttpWorld, openSite } from '../../harness/http/world.ts'
import { OWN_TOKEN } from '../../harness/network/site-world.ts'

const world = new HttpWorld()
const SITES = [openSite('web'), openSite('api', { path: '/api' }), openSite('grpc', { path: '/rpc.Orders' })]

test.before(() => world.start())
test.before.each(() => world.serve(...SITES))
test.after(() => world.end())

const openCounts = (): readonly number[] => ['web.1', 'api.1', 'grpc.1'].map(world.sites.proxy.connectionsOf)

for (const clause of CONTRACT)
  test(clause.rule, async () => {
    assert.equal(await observe(clause, world.front), clause.expected)
    await waitFor('the pods to be released', () => openCounts().every(count => count === 0))
  })

test('a response with oversized headers is replaced by an error that names the limit', async () => {
  assert.match((await world.client().http1('/too-many-cookies')).body, 'exceed 32 KiB')
})

test('a header after a thousand others is not dropped', async () => {
  const { socket, heard } = world
    .client()
    .raw(`GET / HTTP/1.1\r\nhost: ${HOST}\r\n${'x: 1\r\n'.repeat(1_100)}host: other.test\r\n\r\n`)
  await waitFor('the response', () => heard().includes('\r\n\r\n'))
  assert.match(heard(), /^HTTP\/1.1 400 /, 'the second Host header is noticed')
  socket.destroy()
})

test('the headers of a response with Content-Length are sent before its body arrives', async () => {
  const { socket, heard } = world.client().raw(`GET /late-body HTTP/1.1\r\nhost: ${HOST}\r\n\r\n`)
  await waitFor('the headers', () => heard().endsWith('\r\n\r\n'))
  socket.destroy()
})

test('a connection is reusable after the application responds before the end of an upload', async () => {
  const size = 2_000_000
  const { socket, heard } = world
    .client()
    .raw(`POST /refused HTTP/1.1\r\nhost: ${HOST}\r\ncontent-length: ${size + 1}\r\n\r\nx`)
  await waitFor('the early response', () => heard().endsWith('no'))
  socket.write(`${'x'.repeat(size)}GET /sized HTTP/1.1\r\nhost: ${HOST}\r\n\r\n`)
  await waitFor('the next response', () => heard().endsWith('12345'))
})

test('pipelined requests get responses in order, and release their pods when the client disconnects', async () => {
  const get = (path: string): string => `GET ${path} HTTP/1.1\r\nhost: ${HOST}\r\n\r\n`
  const { socket, heard } = world.client().raw(['/one', '/api/two', '/events', '/events'].map(get).join(''))
  await waitFor('three responses', () => /"\/one".*"\/api\/two".*event-stream/s.test(heard()))
  socket.destroy()
  await waitFor('the pods to be released', () => openCounts().every(count => count === 0))
})

test('a WebSocket handshake sets the cookie of a sticky site', async () => {
  await world.serve(openSite('web', { isSticky: true }))
  const { heard } = world.client().raw(`GET /chat HTTP/1.1\r\nhost: ${HOST}\r\n${HANDSHAKE}\r\n`)
  await waitFor('the handshake', () => heard().endsWith('\r\n\r\n'))
  assert.match(heard(), /^HTTP\/1\.1 101 .*set-cookie: tutti_pod=/s)
})

test("the cluster's own ACME challenge is served over HTTP and HTTPS, even on a denied site", async () => {
  await world.serve(openSite('web', { problem: 'it needs a password' }))
  for (const version of ['http1', 'http2'] as const)
    assert.is(
      (await world.client()[version](`/.well-known/acme-challenge/${OWN_TOKEN}`)).body,
      `${OWN_TOKEN}.account`,
    )
})

test("a wildcard gets no ACME challenge for another namespace's hostname", async () => {
  await world.serve(openSite('red/web', { path: '/app' }), openSite('web', { host: '*.com' }))
  const path = '/.well-known/acme-challenge/foreign'
  assert.is((await world.client().http1(path)).status, 404)
  assert.is(parseEcho(await world.client({ host: 'free.com' }).http1(path)).name, 'web')
})

test.run()
