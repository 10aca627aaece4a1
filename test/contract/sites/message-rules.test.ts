/** The site rules that change requests and responses, and the routing by patterns and string prefixes. */
import { createServer } from 'node:http'
import { brotliDecompressSync, constants, gunzipSync } from 'node:zlib'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { SiteRule } from '../../../scheduler/index.ts'
import {
  type Client,
  ended,
  HANDSHAKE,
  parseEcho,
  type Response,
  waitFor,
} from '../../harness/http/client.ts'
import { HOST, HttpWorld, openSite } from '../../harness/http/world.ts'

const PAGE = 'a line of text\n'.repeat(20_000)
const world = new HttpWorld()
let client: Client

test.before(async () => {
  await world.start()
  // The query string sets the response headers.
  const files = createServer(({ url = '' }, response) => {
    const { pathname, searchParams } = new URL(url, 'http://files')
    response.writeHead(200, { 'content-type': 'text/html', etag: '"a"', ...Object.fromEntries(searchParams) })
    if (pathname === '/open') response.write('first')
    else response.end(pathname === '/small' ? 'small' : PAGE)
  })
  await world.add('files', files)
  client = world.client()
})
test.after(() => world.end())

const serve = (...rules: readonly SiteRule[]): Promise<void> =>
  world.serve(openSite('web', { rules }), openSite('grpc', { path: '/rpc.Orders', rules }))

const routeOf = async (path: string): Promise<string> => {
  const { name, url } = parseEcho(await client.http1(path))
  return `${name} ${url}`
}

test('the longest path prefix wins, and patterns then match in their order', async () => {
  await world.serve(
    openSite('web'),
    openSite('api', { pathPattern: '^/v\\d+/' }),
    openSite('web', { path: '/v2' }),
    openSite('api', { path: '/products', isStringPrefix: true, stripsPath: true }),
  )
  const paths = ['/v1/a', '/v/a?/v1/', '/v2/a', '/products-for-sale', '/products../a']
  assert.equal(await Promise.all(paths.map(routeOf)), [
    'api /v1/a',
    'web /v/a?/v1/',
    'web /v2/a',
    'api /-for-sale',
    'api /a',
  ])
})

test('a URL that is too expensive to match against a pattern gets 414', async () => {
  await world.serve(openSite('web', { pathPattern: '(a|b)*a[ab]{900}$|^/short' }))
  assert.equal(
    [(await client.http1('/short')).status, (await client.http1(`/${'a'.repeat(5_000)}`)).status],
    [200, 414],
  )
})

test('a redirect substitutes capture groups, optionally keeps the method, and needs no service', async () => {
  const pattern = '^http://(?P<name>[^/]+)/old/(.*)'
  await serve({ type: 'redirect', pattern, to: 'https://www.$name/$$/$2', status: 301, keepsMethod: true })
  const moved = await client.http1('/old/a?b')
  assert.equal([moved.status, moved.headers.location], [301, `https://www.${HOST}/$/a?b`])
  assert.is((await client.http1('/old/a', { method: 'POST' })).status, 308)
  assert.is(await routeOf('/new'), 'web /new')
  await world.serve(
    openSite('missing', { rules: [{ type: 'redirect', to: 'https://example.org/é', status: 302 }] }),
  )
  assert.is((await client.http2('/a')).headers.location, 'https://example.org/%C3%A9')
})

test('a rewrite replaces each match, keeps the query, and never produces dot segments', async () => {
  await serve(
    { type: 'rewrite', pattern: '-', to: '_' },
    { type: 'rewrite', pattern: '^/files(.*)', to: 'public/$1?from=files' },
  )
  assert.is(await routeOf('/a-b-c?d-e'), 'web /a_b_c?d-e')
  assert.is(await routeOf('/filesx?y'), 'web /public/x?from=files&y')
  assert.is((await client.http1('/files../key')).status, 400)
  await serve({ type: 'rewrite', pattern: '^/v\\d', to: '', forwardsPrefix: true })
  const { url, headers } = parseEcho(await client.http1('/v1'))
  assert.equal([url, headers['x-forwarded-prefix']], ['/', ['/v1']])
})

test('header rules apply to every protocol, to responses in reverse order, and never to framing', async () => {
  const request = { 'X-Set': 'rule', 'x-gone': '', Host: 'inner.test', 'Content-Length': '1' }
  await serve(
    { type: 'headers', request, response: { 'x-order': 'first', 'content-length': '1' } },
    { type: 'headers', response: { 'x-order': 'second' } },
  )
  const sent = { 'x-set': 'client', 'x-gone': '1' }
  const call = client.grpc('Headers', sent)
  call.stream.end()
  const { headers, body } = await ended(call.response)
  const heard = JSON.parse(body)
  assert.equal(
    [heard['x-set'], heard['x-gone'], heard[':authority'], headers['x-order']],
    ['rule', undefined, 'inner.test', 'first'],
  )
  for (const response of [
    await client.http1('/', { headers: sent }),
    await client.http2('/', { headers: sent }),
  ]) {
    const { host, 'x-set': set, 'x-gone': gone } = parseEcho(response).headers
    assert.equal(
      [set, gone, host, response.headers['x-order']],
      [['rule'], undefined, ['inner.test'], 'first'],
    )
  }
  const socket = client.raw(`GET /chat HTTP/1.1\r\nhost: ${HOST}\r\n${HANDSHAKE}\r\n`)
  await waitFor('the header in the handshake', () => / 101 .*x-order: first/s.test(socket.heard()))
})

test('HSTS is sent only over HTTPS, also with the responses of later rules', async () => {
  await serve({ type: 'hsts', maxAgeSeconds: 60, includesSubdomains: true }, { type: 'ip-filter', allow: [] })
  const [plain, secure] = [await client.http1('/'), await client.http2('/')]
  assert.equal(
    [plain, secure].map(({ status, headers }) => [status, headers['strict-transport-security']]),
    [
      [403, undefined],
      [403, 'max-age=60; includeSubDomains'],
    ],
  )
})

test('CORS handles preflight requests, and allows only listed origins', async () => {
  const origin = 'https://app.test'
  await serve({
    type: 'cors',
    origins: [origin],
    methods: ['GET', 'PUT'],
    exposedHeaders: ['x-a'],
    maxAgeSeconds: 0,
  })
  const corsOf = ({ headers }: Response) =>
    ['allow-origin', 'allow-methods', 'expose-headers', 'max-age'].map(
      name => headers[`access-control-${name}`],
    )
  const preflight = await client.http1('/', {
    method: 'OPTIONS',
    headers: { origin, 'access-control-request-method': 'PUT' },
  })
  assert.equal([preflight.body, ...corsOf(preflight)], ['', origin, 'GET,PUT', undefined, '0'])
  assert.equal(corsOf(await client.http1('/', { headers: { origin } })), [
    origin,
    undefined,
    'x-a',
    undefined,
  ])
  const other = await client.http1('/', { headers: { origin: 'https://other.test' } })
  assert.equal([corsOf(other)[0], other.headers.vary], [undefined, 'Origin'])
})

const bytesOf = ({ body }: Response): Buffer => Buffer.from(body, 'latin1')
const accepting = (codings: string) => ({ headers: { 'accept-encoding': codings } })

test('text is compressed with the coding that the client prefers', async () => {
  await world.serve(openSite('files', { rules: [{ type: 'compress' }] }))
  const brotli = await client.http2(`/?content-length=${PAGE.length}`, accepting('gzip, br'))
  assert.equal(
    [brotli.headers['content-encoding'], brotli.headers.etag, brotli.headers.vary],
    ['br', 'W/"a"', 'Accept-Encoding'],
  )
  assert.ok(brotliDecompressSync(bytesOf(brotli)).toString() === PAGE, 'the Brotli body decodes to the page')
  assert.ok(
    gunzipSync(bytesOf(await client.http1('/', accepting('br;q=0.5, gzip')))).toString() === PAGE,
    'the gzip body decodes to the page',
  )
  assert.is((await client.http1('/', accepting('gzip;q=0, identity'))).headers['content-encoding'], undefined)
})

test('compression does not buffer streams, and skips server-sent events, gRPC and other unsuitable responses', async () => {
  const rules = [{ type: 'compress' }] as const
  await world.serve(openSite('files', { rules }), openSite('grpc', { path: '/rpc.Orders', rules }))
  const { response } = client.stream('/open', { method: 'GET', ...accepting('gzip') })
  await waitFor(
    'the first chunk',
    () => `${gunzipSync(bytesOf(response), { finishFlush: constants.Z_SYNC_FLUSH })}` === 'first',
  )
  const queries = [
    'content-type=text/event-stream',
    'content-type=image/png',
    'content-type=application/grpc-web%2Bjson',
    'cache-control=no-transform',
  ]
  for (const path of ['/small?content-length=5', ...queries.map(query => `/?${query}`)])
    assert.is((await client.http1(path, accepting('gzip'))).headers['content-encoding'], undefined, path)
  assert.is((await client.http1('/?content-encoding=zstd', accepting('gzip'))).body.length, PAGE.length)
  const call = client.grpc('Echo', accepting('gzip').headers)
  call.stream.end(PAGE)
  assert.is((await ended(call.response)).body.length, PAGE.length)
})

test.run()
