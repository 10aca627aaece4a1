// Sites derived from the labels of Traefik and caddy-docker-proxy, written as in their manuals.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { sitesOf } from '../../../../scheduler/index.ts'
import { reviewSiteLabels, sitesInLabels } from '../../../../scheduler/services/sites/label-sites.ts'
import { World } from '../fixtures.ts'

type Labels = Readonly<Record<string, string>>
const http = (labels: Labels): Labels =>
  Object.fromEntries(Object.entries(labels).map(([name, value]) => [`traefik.http.${name}`, value]))
/** Formats each site as `host/path port`, followed by its options and its problem. */
const formatSites = (labels: Labels): readonly string[] =>
  sitesInLabels(labels, 80).map(({ host, path = '', port, problem, ...rest }) =>
    [
      `${host}${path} ${port}`,
      ...Object.entries(rest).map(
        ([name, value]) => `${name}=${typeof value === 'object' ? JSON.stringify(value) : value}`,
      ),
      problem ?? '',
    ]
      .join(' ')
      .trim(),
  )
const sitesOfRule = (rule: string): readonly string[] =>
  formatSites(http({ 'routers.app.rule': rule, 'routers.app.tls': 'true' }))

test('rules become hosts and paths', () => {
  assert.equal(sitesOfRule('Host(`Example.com`)'), ['example.com 80'])
  assert.equal(sitesOfRule('Host("a.org") || Host(`b.org`, `c.org`)'), ['a.org 80', 'b.org 80', 'c.org 80'])
  assert.equal(sitesOfRule('Host(`a.org`) && (PathPrefix(`/api/`) || Path(`/one`))'), [
    'a.org/api/ 80 isStringPrefix=true',
    'a.org/one 80 isExact=true',
  ])
  assert.equal(sitesOfRule('PathPrefix(`/`)'), [' 80'.trim()])
  for (const [rule, problem] of [
    ['Host(`a.org`) && Host(`b.org`)', 'two parts of the rule exclude each other'],
    ['Host(`a.org`) && Headers(`X`, `1`)', 'the rule has Headers, which Tutti does not support'],
    ['HostRegexp(`.+`)', 'the rule has HostRegexp, which Tutti does not support'],
    ['Host(`a.org`', 'the rule Host(`a.org` is malformed'],
    ['!Host(`a.org`)', 'the rule has !, which Tutti does not support'],
    ['(Host(`a.org`)', 'the rule has an unclosed parenthesis'],
  ] as const)
    assert.match(sitesOfRule(rule)[0]!, problem, rule)
})

test('labels set the port, TLS, sticky sessions and middlewares of a site', () => {
  const app = {
    'routers.app.rule': 'Host(`a.org`) && PathPrefix(`/app`)',
    'routers.app.tls.certresolver': 'le',
  }
  assert.equal(formatSites(http({ ...app, 'services.app.loadbalancer.server.port': '3000' })), [
    'a.org/app 3000 isStringPrefix=true',
  ])
  assert.equal(formatSites(http({ 'routers.app.rule': 'Host(`a.org`)' })), ['a.org 80 https=optional'])
  assert.equal(formatSites({ ...http(app), 'traefik.enable': 'false' }), [])
  assert.equal(
    formatSites(
      http({
        ...app,
        'routers.app.middlewares': 'cut@docker, secure',
        'middlewares.cut.stripprefix.prefixes': '/app',
        'middlewares.secure.redirectscheme.scheme': 'https',
        'services.app.loadbalancer.sticky.cookie.name': 'app',
      }),
    ),
    ['a.org/app 80 isStringPrefix=true isSticky=true stripsPath=true'],
  )
})

test('a site with authentication that Tutti cannot enforce is denied', () => {
  const app = { 'routers.app.rule': 'Host(`a.org`)', 'routers.app.tls': 'true' }
  const basic = {
    ...app,
    'routers.app.middlewares': 'auth',
    'middlewares.auth.basicauth.users': 'ann:$apr1$x',
  }
  assert.match(
    formatSites(http(basic))[0]!,
    'auth.basicauth.users is not supported: user 1 must be NAME:HASH',
  )
  assert.match(
    formatSites(http({ ...app, 'routers.app.middlewares': 'auth@file' }))[0]!,
    'which no label describes',
  )
  assert.match(
    formatSites({ caddy: 'a.org', 'caddy.reverse_proxy': '{{upstreams}}', 'caddy.basic_auth.ann': 'x' })[0]!,
    'caddy.basic_auth.ann is not supported',
  )
})

const review = (labels: Labels) => reviewSiteLabels({ pod: { labels } })
const deniedIn = (labels: Labels): readonly string[] =>
  sitesInLabels(labels, 80).flatMap(({ host, path = '', problem }) => (problem ? [host + path] : []))
const APP = http({ 'routers.app.rule': 'Host(`a.org`)' })
const withMiddleware = (option: string, value = 'x'): Labels => ({
  ...APP,
  ...http({ 'routers.app.middlewares': 'm', [`middlewares.m.${option}`]: value }),
})
const CADDY = { caddy: 'a.org', 'caddy.reverse_proxy': '{{upstreams}}' }

test('an unsupported security setting or an unknown setting is rejected, and its route is denied', () => {
  const middlewares =
    `basicauth.users digestauth.users forwardauth.address ipallowlist.sourcerange ipWhiteList.sourceRange ratelimit.average
    inflightreq.amount plugin.geoblock.countries future.option basicauth.usersfile ipallowlist.ipstrategy.depth ipallowlist.rejectstatuscode redirectregex.regex chain.middlewares
    headers.allowedhosts headers.customrequestheaders.Content-Length forwardauth.authresponseheadersregex headers.future`.split(
      /\s+/,
    )
  for (const labels of [
    ...middlewares.map(option => withMiddleware(option)),
    { ...withMiddleware('chain.middlewares', 'm,pw'), ...http({ 'middlewares.pw.basicauth.users': 'x' }) },
    { ...APP, ...http({ 'routers.app.entrypoints': 'internal' }) },
    { ...APP, ...http({ 'routers.app.tls.options': 'mtls@file' }) },
    { ...APP, ...http({ 'routers.app.middleware': 'misspelt' }) },
    { ...APP, 'traefik.HTTP.Routers.app.Middlewares': 'auth@file' },
    { ...APP, 'traefik.frontend.auth.basic': 'ann:x' },
    { 'tutti.sites': 'a.org', 'tutti.sites.password': 'x' },
    http({ 'routers.app.rule': 'Host(`a.org`) && ClientIP(`10.0.0.0/8`)' }),
    { ...CADDY, 'caddy.tls.client_auth.mode': 'require' },
    { ...CADDY, 'caddy.reverse_proxy': '/public/* {{upstreams}}' },
    { ...CADDY, caddy: 'a.org:9000' },
    { caddy_1: 'a.org', 'caddy_1.basicauth.ann': 'x' },
  ]) {
    assert.is.not(review(labels).rejections.length, 0, JSON.stringify(labels))
    assert.equal(deniedIn(labels), ['a.org'], JSON.stringify(labels))
  }
})

test('a harmless setting is named in a warning, and its route is served', () => {
  for (const [labels, name] of [
    [withMiddleware('headers.stsSeconds', 'long'), 'headers.stsSeconds'],
    [withMiddleware('compress.encodings', 'zstd'), 'compress'],
    [withMiddleware('headers.customresponseheaders.Connection'), 'Connection'],
    [withMiddleware('headers.customrequestheaders.X-Forwarded-Proto', 'https'), 'X-Forwarded-Proto'],
    [{ ...APP, ...http({ 'services.auth.loadbalancer.passhostheader': 'true' }) }, 'passhostheader'],
    [{ ...APP, ...http({ 'middlewares.unused.basicauth.users': 'x' }) }, 'unused.basicauth'],
    [{ ...APP, 'traefik.tcp.routers.db.rule': 'HostSNI(`*`)' }, 'traefik.tcp'],
    [{ ...CADDY, 'caddy.header': '+Link x' }, 'caddy.header'],
  ] as const) {
    const { warnings, rejections } = review(labels)
    assert.equal([warnings.length, rejections, deniedIn(labels)], [1, [], []], name)
    assert.match(warnings[0]!, name)
  }
})

test('labels for an external proxy are accepted, and Tutti still denies their routes', () => {
  const labels = {
    ...withMiddleware('ipallowlist.sourcerange', '10.0.0.0/8'),
    'tutti.sites.proxy': 'external',
  }
  assert.equal([review(labels).rejections, deniedIn(labels)], [[], ['a.org']])
})

test('a redirecting router beside an HTTPS router is one site, and the stricter router decides', () => {
  const pair = http({
    'middlewares.secure.redirectscheme.scheme': 'https',
    'routers.plain.rule': 'Host(`a.org`)',
    'routers.plain.entrypoints': 'http',
    'routers.plain.middlewares': 'secure',
    'routers.app.rule': 'Host(`a.org`)',
    'routers.app.entrypoints': 'https',
    'routers.app.tls': 'true',
  })
  assert.equal([formatSites(pair), review(pair)], [['a.org 80'], { warnings: [], rejections: [] }])
  const guarded = { ...pair, ...withMiddleware('basicauth.users') }
  assert.equal([formatSites(guarded).length, deniedIn(guarded)], [1, ['a.org']])
  const narrow = { ...pair, ...http({ 'routers.app.rule': 'Host(`a.org`) && PathPrefix(`/app`)' }) }
  assert.equal(
    formatSites(narrow),
    ['a.org/app 80 isStringPrefix=true'],
    'the redirect exposes no further path',
  )
  const { 'traefik.http.routers.plain.middlewares': _redirect, ...both } = pair
  assert.equal(formatSites(both), ['a.org 80 https=optional'])
})

test('a denial covers every request that its router could get in Traefik', () => {
  const guarded = (rule: string, more: Labels = {}): readonly string[] =>
    deniedIn({ ...withMiddleware('basicauth.users'), ...http({ 'routers.app.rule': rule, ...more }) })
  assert.equal(guarded('Host(`a.org.`) && PathRegexp(`^/admin/[0-9]+`)'), ['a.org/admin'])
  assert.equal(guarded('Host(`a.org`) && PathRegexp(`^/a|/b`)'), ['a.org'])
  assert.equal(guarded('Host(`a.org`) && Path(`/users/{id}`)'), ['a.org/users'])
  assert.equal(guarded('(Host(`a.org`) || Host(`b.org`)) && !Path(`/open`)'), ['a.org', 'b.org'])
  const api = { 'routers.api.rule': 'Host(`a.org`) && PathPrefix(`/api`)' }
  assert.equal(guarded('Host(`a.org`)', api), ['a.org'])
  assert.equal(guarded('Host(`a.org`)', { ...api, 'routers.app.priority': '100' }), ['a.org', 'a.org/api'])
})

test('the tutti.sites label defines sites', () => {
  assert.equal(formatSites({ 'tutti.sites': 'Example.com, example.com/shop/' }), [
    'example.com 80',
    'example.com/shop 80',
  ])
  assert.equal(formatSites({ 'tutti.sites': 'example.com', 'tutti.sites.port': '3000' }), [
    'example.com 3000',
  ])
})

test('caddy-docker-proxy labels define sites', () => {
  const proxied = (caddy: string, proxy = '{{upstreams 8080}}') =>
    formatSites({ caddy, 'caddy.reverse_proxy': proxy })
  assert.equal(proxied('example.com'), ['example.com 8080'])
  assert.equal(proxied('example.com, www.example.com', '{{upstreams}}'), [
    'example.com 80',
    'www.example.com 80',
  ])
  assert.equal(proxied('http://example.com/api*'), ['example.com/api 8080 https=off'])
  assert.equal(formatSites({ caddy: 'example.com' }), [])
})

test('a workload has the sites of its labels, on the first port of its container', () => {
  const world = new World().init('ash')
  const labels = http({ 'routers.app.rule': 'Host(`a.org`)' })
  const ports = [{ name: 'http', container: 3000, host: null, protocol: 'tcp' as const }]
  world.apply({ name: 'shop/web', labels }, { ports })
  assert.equal(
    sitesOf(world.state).map(({ host, service, port }) => `${host} ${service} ${port}`),
    ['a.org shop/web 3000'],
  )
  world.apply({ name: 'shop/web', labels: {} }, { ports })
  assert.equal(sitesOf(world.state), [])
})

test.run()
