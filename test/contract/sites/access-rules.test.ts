/** The access control rules of sites, for every protocol and every spelling of a path. */
import { createServer } from 'node:http'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { SiteSecret } from '../../../node/network/sites/secrets.ts'
import type { SiteRule, SiteView } from '../../../scheduler/index.ts'
import { type Client, ended, HANDSHAKE, parseEcho, waitFor } from '../../harness/http/client.ts'
import { HOST, HttpWorld, openSite } from '../../harness/http/world.ts'

/** The examples of Apache's manual, "Password Formats". */
const PASSWORD = 'myPassword'
const HASHES = {
  bcrypt: '$2y$05$c4WoMPo3SXsafkva.HHa6uXQZWr7oboPiC2bT/r7q1BB8I2s0BRqC',
  apr1: '$apr1$r31.....$HqJZimcKQFAMYayBlzkrA/',
  sha1: '{SHA}VBPuJHI7uixaa6LQGWx4s+5GKNE=',
}
const BASIC: SiteRule = { type: 'basic-auth', users: [`ann:${HASHES.sha1}`], userHeader: 'X-User' }
const login = (name = 'ann', password = PASSWORD) => ({
  authorization: `Basic ${btoa(`${name}:${password}`)}`,
})

const secrets = new Map<string, SiteSecret>()
const putSecret = (name: string, values: Readonly<Record<string, string>>): void => {
  const opened = new Map(Object.entries(values).map(([key, text]) => [key, Buffer.from(text)]))
  secrets.set(name, { version: {}, open: async () => opened })
}

const world = new HttpWorld()
let client: Client
let authPort = 0
/** The headers of each request to the authentication server. */
const authRequests: Readonly<Record<string, unknown>>[] = []

test.before(async () => {
  await world.start({ secrets: name => secrets.get(name) ?? null })
  const auth = createServer(({ headers }, response) => {
    authRequests.push(headers)
    if (headers.cookie === 'session=ann')
      response.writeHead(200, { 'remote-user': 'ann', 'x-other': '1' }).end()
    else response.writeHead(401, { 'x-reason': 'no session' }).end('log in')
  })
  authPort = await world.add('auth', auth)
  client = world.client()
})
test.after(() => world.end())

const statusOf = async (path: string, headers = {}): Promise<number> =>
  (await client.http1(path, { headers })).status

const protect = (rule: SiteRule, over: Partial<SiteView> = {}): Promise<void> =>
  world.serve(
    openSite('web', { rules: [rule], ...over }),
    openSite('grpc', { path: '/rpc.Orders', rules: [rule], ...over }),
  )

/** The statuses over HTTP/1.1, HTTP/2, gRPC and a WebSocket handshake. */
const statusesOf = async (headers: Readonly<Record<string, string>> = {}): Promise<readonly number[]> => {
  const call = client.grpc('Echo', headers)
  call.stream.end()
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`)
  return [
    await statusOf('/', headers),
    (await client.http2('/', { headers })).status,
    (await ended(call.response)).status,
    await client.rawStatus(`GET /chat HTTP/1.1\r\nhost: ${HOST}\r\n${HANDSHAKE}${lines.join('')}\r\n`),
  ]
}
const ADMITTED = [200, 200, 200, 101]
const all = (status: number): readonly number[] => ADMITTED.map(() => status)

test('basic auth applies to the first request after the rule is added', async () => {
  await world.serve(openSite('web'))
  assert.is(await statusOf('/'), 200)
  await protect(BASIC)
  assert.is(await statusOf('/'), 401)
})

test('basic auth applies to every protocol', async () => {
  await protect(BASIC)
  for (const headers of [{}, login('ann', 'wrong'), login('bob'), { authorization: 'Basic !' }])
    assert.equal(await statusesOf(headers), all(401))
  assert.equal(await statusesOf(login()), ADMITTED)
  assert.is(await statusOf('/', { authorization: [login().authorization, login('root').authorization] }), 401)
})

test('bcrypt, apr1 and SHA-1 hashes are verified', async () => {
  await protect({
    type: 'basic-auth',
    realm: 'a "b"',
    users: Object.entries(HASHES).map(user => user.join(':')),
  })
  for (const name of Object.keys(HASHES))
    assert.equal(
      [await statusOf('/', login(name)), await statusOf('/', login(name, 'wrong'))],
      [200, 401],
      name,
    )
  assert.is((await client.http1('/')).headers['www-authenticate'], 'Basic realm="a \\"b\\""')
})

test('users are read from a secret in the site’s namespace, and a missing secret fails closed', async () => {
  await protect({ type: 'basic-auth', users: [`ann:${HASHES.sha1}`], secret: { name: 'users', key: 'auth' } })
  putSecret('red/users', { auth: `ann:${HASHES.sha1}` })
  assert.equal(await statusesOf(login()), all(503))
  putSecret('users', { other: '' })
  assert.is(await statusOf('/', login()), 503)
  putSecret('users', { auth: `# staff\r\neve:${PASSWORD}\r\nbob:${HASHES.sha1}\r\n` })
  assert.equal([await statusOf('/', login('bob')), await statusOf('/', login('eve'))], [200, 401])
  putSecret('users', { auth: '' })
  assert.is(await statusOf('/', login('bob')), 401)
  await protect({ type: 'basic-auth', secret: { name: 'red/users', key: 'auth' } })
  assert.is(await statusOf('/', login()), 503)
  await protect({ type: 'basic-auth', secret: { name: 'users' } })
  putSecret('users', { bob: `${HASHES.sha1}\n` })
  assert.is(await statusOf('/', login('bob')), 200)
})

test("a client can neither forge nor remove the user's name, also on an open site of the same service", async () => {
  await world.serve(
    openSite('web'),
    openSite('web', { path: '/admin', rules: [{ ...BASIC, removesHeader: true }] }),
  )
  const forged = { 'x-user': 'root', x_user: 'root', ...login() }
  const received = async (path: string, more = {}) => {
    const { headers } = parseEcho(await client.http1(path, { headers: { ...forged, ...more } }))
    return [headers['x-user'], headers.x_user, 'authorization' in headers]
  }
  assert.equal(await received('/admin', { connection: 'x-user' }), [['ann'], undefined, false])
  assert.equal(await received('/'), [undefined, undefined, true])
  const trailing = {
    method: 'POST',
    headers: { trailer: 'x-user' },
    body: 'a',
    trailers: { 'x-user': 'root' },
  }
  assert.equal(Object.keys(parseEcho(await client.http1('/', trailing)).trailers), [])
})

test('no spelling of a protected path bypasses its rules through an open site', async () => {
  await world.serve(
    openSite('web'),
    openSite('web', { path: '/admin', rules: [BASIC] }),
    openSite('web', { path: '/admin/public' }),
    openSite('web', { path: '/key', isExact: true, rules: [BASIC] }),
    openSite('web', { path: '/priv', isStringPrefix: true, rules: [BASIC] }),
    openSite('web', { pathPattern: '\\.php$', rules: [BASIC] }),
    openSite('web', { host: '', path: '/metrics', rules: [BASIC] }),
  )
  const spellings = `/admin /ADMIN //admin /%61dmin /%2561dmin /a/../admin /a/%2e%2e/admin /;x/admin /admin;x /%2fadmin /%5cadmin /admin.json
    /admin#x /key/ /KEY /private /PRIVATE /a.php /a.PHP /a.%70hp /a.php;x /a;b.%70hp /metrics`
  for (const path of spellings.split(/\s+/))
    assert.equal([await statusOf(path), await statusOf(path, login())], [401, 200], path)
  for (const path of ['/a/..;/admin', '/a%2f..%2fadmin', '/admin/public/..%2fusers'])
    assert.is(await statusOf(path), 400, path)
  for (const path of ['/', '/administrator', '/a/admin', '/admin/public/a', '/keys', '/a.phpx?b.php'])
    assert.is(await statusOf(path), 200, path)
})

test('an open pattern does not expose other paths, and the rules of another namespace do not apply', async () => {
  await world.serve(
    openSite('web', { rules: [BASIC] }),
    openSite('web', { pathPattern: '\\.css$' }),
    openSite('blue/web', { host: '', path: '/a.css', rules: [BASIC] }),
  )
  const statuses = await Promise.all(['/a.css', '/admin;.css', '/admin%3f.css'].map(path => statusOf(path)))
  assert.equal(statuses, [200, 401, 401])
})

test('a site whose rule cannot be evaluated denies every spelling of its path', async () => {
  const faults: readonly Partial<SiteView>[] = [
    { pathPattern: '(' },
    { trustedProxies: ['everybody'] },
    { rules: [{ type: 'ip-filter', deny: ['10.0.0.0/33'] }] },
    { rules: [{ type: 'basic-auth', users: ['ann:plain'] }] },
    { rules: [{ type: 'of-a-later-version' } as never] },
  ]
  for (const fault of faults) {
    await world.serve(openSite('web'), openSite('web', { path: '/admin', ...fault }))
    assert.equal([await statusOf('/admin'), await statusOf('/ADMIN'), await statusOf('/')], [403, 403, 200])
  }
})

test('an IP filter applies to every protocol, and accepts X-Forwarded-For only from trusted proxies', async () => {
  const filter: SiteRule = {
    type: 'ip-filter',
    allow: ['203.0.113.0/24', '2001:db8::/32'],
    deny: ['203.0.113.66'],
  }
  const from = (chain: string) => ({ 'x-forwarded-for': chain })
  await protect(filter)
  const forged = { ...from('203.0.113.9'), 'x-real-ip': '203.0.113.9', 'x-tutti-peer': '203.0.113.9' }
  assert.equal(await statusesOf(forged), all(403))
  await protect(filter, { trustedProxies: ['127.0.0.1', '10.0.0.0/8'] })
  assert.equal(await statusesOf(from('203.0.113.9')), ADMITTED)
  for (const chain of [
    '198.51.100.1, 203.0.113.9, 10.1.1.1',
    '203.0.113.9:4711',
    '[2001:db8::1]:80',
    '::ffff:203.0.113.9',
  ])
    assert.is(await statusOf('/', from(chain)), 200, chain)
  for (const chain of ['203.0.113.9, 198.51.100.1', '203.0.113.66', '203.0.113.9, unknown', ''])
    assert.is(await statusOf('/', from(chain)), 403, chain)
})

test('a trusted proxy sets the scheme, so requests with TLS terminated upstream are not redirected', async () => {
  const headers = { 'x-forwarded-for': '198.51.100.1, 203.0.113.9', 'x-forwarded-proto': 'https' }
  const { https: _https, ...redirecting } = openSite('web')
  await world.serve(redirecting)
  assert.is(await statusOf('/', headers), 308)
  await world.serve({ ...redirecting, trustedProxies: ['127.0.0.0/8'] })
  const received = parseEcho(await client.http1('/', { headers })).headers
  assert.equal([received['x-forwarded-for'], received['x-forwarded-proto']], [['203.0.113.9'], ['https']])
  const plain = await client.http1('/a', { headers: { 'x-forwarded-proto': 'http' } })
  assert.is(plain.headers.location, `https://${HOST}/a`)
})

test('forward authentication calls a service by its name, for every protocol', async () => {
  await protect({
    type: 'forward-auth',
    url: 'http://auth/verify',
    responseHeaders: ['Remote-User', 'Remote-Groups'],
  })
  assert.equal(await statusesOf({ 'remote-user': 'root' }), all(401))
  assert.equal(await statusesOf({ cookie: 'session=ann' }), ADMITTED)
  const refusal = await client.http1('/')
  assert.equal([refusal.body, refusal.headers['x-reason']], ['log in', 'no session'])
  const forged = {
    cookie: 'session=ann',
    remote_user: 'root',
    'remote-groups': 'admins',
    'x-forwarded-uri': '/public',
  }
  const { headers, body } = parseEcho(
    await client.http1('/a?b', { method: 'POST', headers: forged, body: 'text' }),
  )
  const names = ['remote-user', 'remote_user', 'remote-groups', 'x-other']
  assert.equal(
    [body, ...names.map(name => headers[name])],
    ['text', ['ann'], undefined, undefined, undefined],
  )
  assert.equal(
    ['host', 'x-forwarded-method', 'x-forwarded-uri', 'x-original-url', 'content-length'].map(
      name => authRequests.at(-1)?.[name],
    ),
    ['auth', 'POST', '/a?b', `http://${HOST}/a?b`, undefined],
  )
})

test('forward authentication sends only the listed headers, and redirects to the sign-in page', async () => {
  await protect({
    type: 'forward-auth',
    url: 'http://auth.default.svc.cluster.local:80',
    requestHeaders: ['Accept'],
    signInUrl: '/start',
  })
  const { status, headers } = await client.http1('/a?b=c', { headers: { cookie: 'session=ann' } })
  assert.equal([status, headers.location], [302, `/start?rd=${encodeURIComponent(`http://${HOST}/a?b=c`)}`])
})

test("forward authentication never calls the node's loopback, and fails closed", async () => {
  const count = authRequests.length
  for (const host of ['127.0.0.1', 'localhost', '0x7f000001', '[::ffff:127.0.0.1]', 'missing.default.svc']) {
    await protect({ type: 'forward-auth', url: `http://${host}:${authPort}` })
    assert.is(await statusOf('/', { cookie: 'session=ann' }), 503, host)
  }
  assert.is(authRequests.length, count)
})

test('a rate limit counts every protocol and spelling, for each client', async () => {
  const limit: SiteRule = { type: 'rate-limit', requests: 1, periodMs: 3_600_000, burst: 3 }
  await protect(limit, { trustedProxies: ['127.0.0.1'] })
  const from = (address: string) => ({ 'x-forwarded-for': address })
  assert.equal(await statusesOf(from('2001:db8::1')), ADMITTED)
  assert.equal(
    await statusesOf(from('2001:db8::2')),
    [429, 429, 200, 429],
    'the same /64; gRPC is another site',
  )
  assert.is(await statusOf('/', from('2001:db8:0:1::1')), 200)
  await world.serve(openSite('web'), openSite('web', { path: '/login', rules: [{ ...limit, burst: 1 }] }))
  assert.is(await statusOf('/login'), 200)
  const { status, headers } = await client.http1('//LOGIN')
  assert.equal([status, Number(headers['retry-after']) > 3_000], [429, true])
})

test('a body limit applies with and without Content-Length, before 100 Continue, and to gRPC', async () => {
  await protect({ type: 'body-limit', bytesMax: 10 })
  const post = (body: string, headers = {}) => ({ method: 'POST', body, headers })
  const large = 'x'.repeat(11)
  assert.is(parseEcho(await client.http1('/', post('x'.repeat(10)))).body.length, 10)
  assert.is((await client.http1('/', post(large, { 'transfer-encoding': 'chunked' }))).status, 413)
  assert.is((await client.http2('/', post(large))).status, 413)
  const expecting = await client.http1('/', post(large, { expect: '100-continue', 'content-length': '11' }))
  assert.equal([expecting.status, expecting.interim], [413, []])
  const { stream, response } = client.grpc('Echo')
  stream.write('small')
  await waitFor('the echo', () => response.body === 'small')
  stream.write(large)
  assert.equal([(await ended(response)).end, response.body], ['broken', 'small'])
})

test.run()
