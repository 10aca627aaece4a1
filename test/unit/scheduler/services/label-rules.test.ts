// The site rules that Traefik's middlewares and Caddy's directives become. test/clients/traefik-rules.test.ts compares them with Traefik itself.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  findShadowingSites,
  type Labels,
  reviewSiteLabels,
  sitesInLabels,
  sitesOf,
} from '../../../../scheduler/index.ts'
import { World } from '../fixtures.ts'

const USER = 'me:{SHA}qUqP5cyxm6YcTAhz05Hph5gvu9M='
const BCRYPT = `$2a$14$${'a'.repeat(53)}`

const prefixed = (prefix: string, labels: Labels): Labels =>
  Object.fromEntries(Object.entries(labels).map(([name, value]) => [prefix + name, value]))
const routers = (labels: Labels): Labels => ({
  ...prefixed('traefik.http.routers.', labels),
  'traefik.http.middlewares.pw.basicauth.users': USER,
  'traefik.http.middlewares.lan.ipallowlist.sourcerange': '10.0.0.0/8',
  'traefik.http.middlewares.tls.redirectscheme.scheme': 'https',
  'traefik.http.middlewares.both.chain.middlewares': 'lan,pw',
  'traefik.http.middlewares.zip.compress': 'true',
})
const middleware = (options: Labels, rule = 'Host(`a.org`)'): Labels => ({
  ...prefixed('traefik.http.', { 'routers.app.rule': rule, 'routers.app.middlewares': 'm' }),
  ...prefixed('traefik.http.middlewares.m.', options),
})
const caddy = (directives: Labels): Labels => ({
  caddy: 'a.org',
  'caddy.reverse_proxy': '{{upstreams}}',
  ...prefixed('caddy.', directives),
})

/** Returns the rules of the only site, and asserts that the labels cause no warning. */
const rulesIn = (labels: Labels) => {
  assert.equal(reviewSiteLabels({ pod: { labels } }), { warnings: [], rejections: [] })
  const [site, ...others] = sitesInLabels(labels, 80)
  assert.equal(others, [])
  return site?.rules
}
/**
 * Summarises each site: its host and path, its path pattern, whether it allows plain HTTP, and the types of its rules.
 */
const outline = (labels: Labels): readonly string[] =>
  sitesInLabels(labels, 80).map(({ host, path = '', pathPattern, https, rules = [], problem }) =>
    [host + path, pathPattern, https && 'http', ...rules.map(({ type }) => type), problem && 'denied']
      .filter(Boolean)
      .join(' '),
  )

test("middlewares become rules with Traefik's defaults", () => {
  for (const [options, rules] of [
    [
      { 'basicAuth.users': `${USER}, you${USER}` },
      [{ type: 'basic-auth', users: [USER, `you${USER}`], realm: 'traefik' }],
    ],
    [
      {
        'forwardauth.address': 'http://auth:9091/v',
        'forwardauth.trustForwardHeader': 'true',
        'forwardauth.authResponseHeaders': 'A,B',
      },
      [{ type: 'forward-auth', url: 'http://auth:9091/v', responseHeaders: ['A', 'B'] }],
    ],
    [{ 'ipwhitelist.sourcerange': '10.0.0.0/8, ::1' }, [{ type: 'ip-filter', allow: ['10.0.0.0/8', '::1'] }]],
    [
      { 'ratelimit.average': '6', 'ratelimit.period': '1m30s' },
      [{ type: 'rate-limit', requests: 6, periodMs: 90_000, burst: 1 }],
    ],
    [
      { 'ratelimit.average': '6', 'ratelimit.period': '500ms', 'ratelimit.burst': '9' },
      [{ type: 'rate-limit', requests: 6, periodMs: 500, burst: 9 }],
    ],
    [{ 'ratelimit.burst': '9' }, undefined],
    [{ 'buffering.maxRequestBodyBytes': '2000' }, [{ type: 'body-limit', bytesMax: 2_000 }]],
    [
      { 'headers.stsSeconds': '60', 'headers.stsPreload': 'true' },
      [{ type: 'hsts', maxAgeSeconds: 60, isPreloaded: true }],
    ],
    [
      { 'headers.contentSecurityPolicy': 'a;\nb\n', 'headers.frameDeny': 'false' },
      [{ type: 'headers', response: { 'content-security-policy': 'a; b' } }],
    ],
  ] as const)
    assert.equal(rulesIn(middleware(options)), rules, JSON.stringify(options))
})

test('a chain middleware expands to its members in order', () => {
  assert.equal(outline(routers({ 'a.rule': 'Host(`a.org`)', 'a.middlewares': 'both@docker,zip' })), [
    'a.org http ip-filter basic-auth compress',
  ])
})

test('basic auth still applies beside a redirecting or unprotected router', () => {
  const secure = { 's.rule': 'Host(`a.org`)', 's.tls': 'true', 's.middlewares': 'pw' }
  const plain = { 'p.rule': 'Host(`a.org`)', 'p.entrypoints': 'web' }
  assert.equal(outline(routers({ ...plain, 'p.middlewares': 'tls', ...secure })), ['a.org basic-auth'])
  assert.equal(outline(routers({ ...plain, ...secure })), ['a.org http basic-auth'])
  assert.equal(
    outline(routers({ ...plain, 'p.middlewares': 'lan', ...secure })),
    ['a.org basic-auth'],
    'HTTP would lack its allow list',
  )
  const admin = { 'b.rule': 'Host(`a.org`) && PathPrefix(`/admin`)', 'b.middlewares': 'tls,pw' }
  assert.equal(outline(routers({ ...secure, 's.middlewares': '', ...admin })), [
    'a.org',
    'a.org/admin basic-auth',
  ])
})

test('a router that redirects all HTTP by regex exposes no path over HTTPS', () => {
  const secure = routers({ 's.rule': 'Host(`a.org`) && PathPrefix(`/app`)', 's.tls': 'true' })
  for (const regex of ['^http://(.*)', '^http://([^/]+)/(.*)$']) {
    const plain = middleware({ 'redirectregex.regex': regex, 'redirectregex.replacement': 'https://$1' })
    assert.equal([outline({ ...plain, ...secure }), outline(plain)], [['a.org/app'], ['a.org http redirect']])
  }
})

test('a protected router keeps the requests that its priority gives it in Traefik', () => {
  const beside = (rule: string, priority: string, open = 'Host(`a.org`) && PathPrefix(`/app`)') =>
    outline(
      routers({
        'g.rule': rule,
        'g.priority': priority,
        'g.middlewares': 'pw',
        'g.tls': 'true',
        'o.rule': open,
        'o.tls': 'true',
      }),
    )
  assert.equal(beside('Host(`a.org`)', '1'), ['a.org basic-auth', 'a.org/app'])
  assert.equal(beside('Host(`a.org`)', '99'), ['a.org basic-auth', 'a.org/app basic-auth'])
  assert.equal(beside('Host(`a.org`) && PathRegexp(`php$`)', '99'), [
    'a.org php$ basic-auth',
    'a.org/app php$ basic-auth',
    'a.org/app',
  ])
  assert.equal(beside('PathPrefix(`/admin`)', '', 'Host(`a.org`)'), [
    '/admin basic-auth',
    'a.org',
    'a.org/admin basic-auth',
  ])
})

test('a password-protected site shadows an older open one, but only within its namespace', () => {
  const shadowedBeside = (name: string): readonly string[] => {
    const world = new World().init('ash')
    world.apply({ name: 'shop/open', labels: { 'tutti.sites': 'a.org' } })
    world.apply({ name, labels: middleware({ 'basicauth.users': USER }) })
    return [...findShadowingSites(sitesOf(world.state)).keys()].map(({ service }) => service)
  }
  assert.equal(
    [shadowedBeside('shop/closed'), shadowedBeside('other/closed')],
    [['shop/open'], ['other/closed']],
  )
})

test('with older nodes in the cluster, only rules that they would not enforce are rejected', () => {
  const rejections = (labels: Labels): number =>
    reviewSiteLabels({ pod: { labels } }, { hasOlderNodes: true }).rejections.length
  const below = 'Host(`a.org`) && PathPrefix(`/a/`)'
  for (const labels of [
    middleware({ 'basicauth.users': USER }),
    middleware({ 'ratelimit.average': '1' }),
    middleware({ 'headers.customrequestheaders.X-User': '' }),
    middleware({ 'stripprefix.prefixes': '/b' }, below),
    middleware({ compress: 'true' }, 'PathRegexp(`^/a`)'),
    caddy({ 'basic_auth.me': BCRYPT }),
  ])
    assert.is(rejections(labels), 1, JSON.stringify(labels))
  for (const labels of [
    middleware({ 'headers.stsSeconds': '60' }),
    middleware({ 'stripprefix.prefixes': '/a' }, below),
    caddy({ encode: 'gzip' }),
    { caddy: 'www.a.org', 'caddy.redir': 'https://a.org{uri}' },
  ])
    assert.is(rejections(labels), 0, JSON.stringify(labels))
})

test("Caddy's directives become rules, in Caddy's order", () => {
  const labels = caddy({
    encode: 'zstd gzip',
    'reverse_proxy.header_up': '-X-Debug',
    forward_auth: 'auth:9091',
    'forward_auth.uri': '/verify?rd=x',
    'forward_auth.copy_headers': 'Remote-User Remote-Groups',
    'basicauth.me': btoa(BCRYPT),
    '@outside.not.remote_ip': '10.0.0.0/8',
    respond: '@outside "Go away" 403',
    'request_body.max_size': '10MB',
    'header.X-Frame-Options': '"SAME ORIGIN"',
    'header.-Server': '',
  })
  assert.equal(rulesIn(labels), [
    { type: 'headers', response: { 'x-frame-options': 'SAME ORIGIN', server: '' } },
    { type: 'body-limit', bytesMax: 10_000_000 },
    { type: 'ip-filter', allow: ['10.0.0.0/8'] },
    { type: 'basic-auth', users: [`me:${BCRYPT}`], realm: 'restricted' },
    {
      type: 'forward-auth',
      url: 'http://auth:9091/verify?rd=x',
      responseHeaders: ['Remote-User', 'Remote-Groups'],
    },
    { type: 'compress' },
    { type: 'headers', request: { 'x-debug': '' } },
  ])
  assert.equal(rulesIn(caddy({ '@lan': 'remote_ip ::1', reverse_proxy: '@lan {{upstreams}}' })), [
    { type: 'ip-filter', allow: ['::1'] },
  ])
  assert.equal(rulesIn(caddy({ '@bad.remote_ip': '::1', abort: '@bad' })), [
    { type: 'ip-filter', deny: ['::1'] },
  ])
})

test('a Caddy path matcher or a redirect-only block creates a separate site', () => {
  assert.equal(outline(caddy({ encode: 'gzip', basic_auth: '/admin/*', 'basic_auth.me': BCRYPT })), [
    'a.org compress',
    'a.org/admin/ basic-auth compress',
  ])
  const www = { caddy_1: 'www.a.org', 'caddy_1.redir': 'https://a.org{uri} permanent' }
  assert.equal(outline({ ...caddy({}), ...www }), ['a.org', 'www.a.org redirect'])
  assert.is(sitesInLabels(www, 80)[0]?.port, 'none', 'the pods of an unchanged Compose file get no new port')
})

test('a Caddy directive that Tutti cannot fully enforce denies its site', () => {
  for (const directives of [
    { basic_auth: '@some', 'basic_auth.me': BCRYPT, '@some.path': '/a' },
    { basic_auth: '/*.php', 'basic_auth.me': BCRYPT },
    { '@x.remote_ip': '::1', '@x.path': '/a', respond: '@x 403' },
    { respond: '/admin* 403' },
    { request_header: 'X-User {http.auth.user.id}' },
    { forward_auth: 'auth:1', 'forward_auth.uri': '/', 'forward_auth.copy_headers': 'A>B' },
    { redir: '{http.request.header.referer}' },
  ])
    assert.equal(outline(caddy(directives)), ['a.org denied'], JSON.stringify(directives))
})

test.run()
