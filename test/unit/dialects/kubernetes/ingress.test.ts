// Translation of Ingresses that were written for other controllers into sites.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  readIngressDocument,
  sitesOfIngress,
} from '../../../../node/dialects/kubernetes/kinds/networking/ingress.ts'

const backend = (name: string, port: object = { number: 80 }) => ({ service: { name, port } })
const ingress = (spec: object, annotations: object = {}) =>
  ({ metadata: { name: 'front', annotations }, spec }) as never
const path = (text: string, pathType = 'Prefix', service = 'web') => ({
  path: text,
  pathType,
  backend: backend(service),
})

test('rules, path types and the default backend become sites', () => {
  const { sites, siteClass } = sitesOfIngress(
    ingress({
      ingressClassName: 'nginx',
      defaultBackend: backend('rest', { name: 'http' }),
      rules: [
        { host: 'Example.org', http: { paths: [path('/'), path('/api/'), path('/one', 'Exact', 'one')] } },
        { http: { paths: [path('/any')] } },
        { host: '*.example.org' },
      ],
    }),
  )
  const https = 'off'
  assert.is(siteClass, 'nginx')
  assert.equal(sites, [
    { host: 'example.org', service: 'web', port: '80', https },
    { host: 'example.org', service: 'web', port: '80', path: '/api', https },
    { host: 'example.org', service: 'one', port: '80', path: '/one', isExact: true, https },
    { host: '', service: 'web', port: '80', path: '/any', https },
    { host: '', service: 'rest', port: 'http', https },
  ])
  assert.equal(sitesOfIngress(ingress({ rules: [{ host: 'a.org' }] })), {})
})

test('tls entries and common ingress-nginx annotations become site settings', () => {
  const nginx = 'nginx.ingress.kubernetes.io/'
  const document = ingress(
    {
      tls: [{ hosts: ['a.org'], secretName: 'a-tls' }, { hosts: ['b.org'] }],
      rules: ['a.org', 'b.org'].map(host => ({
        host,
        http: { paths: [path('/api(/|$)(.*)', 'ImplementationSpecific')] },
      })),
    },
    {
      [`${nginx}rewrite-target`]: '/$2',
      [`${nginx}ssl-redirect`]: 'false',
      [`${nginx}affinity`]: 'cookie',
      [`${nginx}proxy-body-size`]: '8m',
      'kubernetes.io/ingress.class': 'nginx',
    },
  )
  const common = {
    service: 'web',
    port: '80',
    path: '/api',
    stripsPath: true,
    https: 'optional',
    isSticky: true,
  }
  assert.equal(sitesOfIngress(document), {
    siteClass: 'nginx',
    sites: [
      { host: 'a.org', certificate: 'a-tls', ...common },
      { host: 'b.org', ...common },
    ],
  })
  const { sites, ...review } = readIngressDocument('front', document)
  assert.equal(review, { warnings: [], rejections: [] })
  assert.equal(sites[0]?.rules, [{ type: 'body-limit', bytesMax: 8 * 2 ** 20 }])
})

/** Asserts the numbers of warnings and rejections for each annotation. */
const assertReviewed = (
  expected: readonly [number, number],
  annotations: Readonly<Record<string, string>>,
): void => {
  for (const [name, value] of Object.entries(annotations)) {
    const { warnings, rejections } = readIngressDocument('front', ingress({}, { [name]: value }))
    assert.equal([warnings.length, rejections.length], expected, name)
  }
}
const prefixed = (prefix: string, names: string, value = 'x') =>
  Object.fromEntries(names.split(/\s+/).map(name => [`${prefix}/${name}`, value]))
const NGINX = 'nginx.ingress.kubernetes.io'
const TRAEFIK = 'traefik.ingress.kubernetes.io'

test('unsupported or invalid security annotations are rejected', () => {
  assertReviewed([0, 1], {
    ...prefixed(
      NGINX,
      `auth-type auth-url auth-tls-secret auth-always-set-cookie whitelist-source-range denylist-source-range limit-rps limit-connections
      global-rate-limit configuration-snippet server-snippet enable-modsecurity enable-owasp-core-rules ssl-passthrough permanent-redirect`,
    ),
    [`${NGINX}/rewrite-target`]: '/public/$request_id',
    ...prefixed(TRAEFIK, 'router.middlewares router.entrypoints router.tls.options router.future'),
    ...prefixed('haproxy.org', 'allow-list deny-list auth-type rate-limit-requests backend-config-snippet'),
    ...prefixed('nginx.org', 'basic-auth-secret location-snippets'),
    ...prefixed(
      'alb.ingress.kubernetes.io',
      'inbound-cidrs security-groups wafv2-acl-arn scheme',
      'internal',
    ),
    'konghq.com/plugins': 'key-auth',
    'zalando.org/skipper-filter': 'x',
    'gateway.example.com/require-oauth': 'true',
    'kubernetes.io/ingress.class': 'nginx-internal',
  })
})

test('other controller annotations get a warning, but metadata and disabled protections do not', () => {
  assertReviewed([1, 0], {
    ...prefixed(NGINX, 'proxy-read-timeout cors-allow-origin session-cookie-secure future'),
    'nginx.org/rewrite-target': '/',
    'haproxy.org/timeout-server': '5s',
    'cert-manager.io/private-key-algorithm': 'RSA',
  })
  assertReviewed([0, 0], {
    [`${NGINX}/enable-modsecurity`]: 'false',
    [`${NGINX}/force-ssl-redirect`]: 'true',
    [`${TRAEFIK}/router.entrypoints`]: 'web,websecure',
    'kubectl.kubernetes.io/last-applied-configuration': '{}',
    'meta.helm.sh/release-name': 'auth',
    'example.com/author': 'ann',
  })
})

const annotated = (annotations: Readonly<Record<string, string>>, paths = ['/'], spec: object = {}) =>
  ingress(
    {
      rules: [
        { host: 'shop.a.org', http: { paths: paths.map(text => path(text, 'ImplementationSpecific')) } },
      ],
      ...spec,
    },
    Object.fromEntries(Object.entries(annotations).map(([name, value]) => [`${NGINX}/${name}`, value])),
  )
const served = (...args: Parameters<typeof annotated>) => {
  const { sites, rejections } = readIngressDocument('prod/front', annotated(...args))
  assert.equal(rejections, [])
  return sites.map(({ host: _host, service: _service, port: _port, https: _https, ...rest }) => rest)
}

test("ingress-nginx annotations become rules, in nginx's order", () => {
  const [site] = served({
    'auth-type': 'basic',
    'auth-secret': 'prod/users',
    'auth-realm': 'Staging',
    'auth-url': 'https://$host/oauth2/auth',
    'auth-signin': 'https://$host/oauth2/start?rd=$escaped_request_uri',
    'auth-response-headers': 'X-User, X-Email',
    'whitelist-source-range': '10.0.0.0/8, ::1',
    'denylist-source-range': '10.0.0.1',
    'limit-rps': '10',
    'proxy-body-size': '0',
  })
  assert.equal(site?.rules, [
    { type: 'rate-limit', requests: 10, periodMs: 1_000, burst: 50 },
    { type: 'ip-filter', deny: ['10.0.0.1'] },
    { type: 'ip-filter', allow: ['10.0.0.0/8', '::1'] },
    { type: 'basic-auth', secret: { name: 'users', key: 'auth' }, realm: 'Staging' },
    {
      type: 'forward-auth',
      url: 'https://shop.a.org/oauth2/auth',
      responseHeaders: ['X-User', 'X-Email'],
      signInUrl: 'https://shop.a.org/oauth2/start',
    },
  ])
  assert.equal(served({ 'permanent-redirect': 'https://b.org', 'permanent-redirect-code': '308' }), [
    { rules: [{ type: 'redirect', to: 'https://b.org', status: 308 }] },
  ])
  assert.equal(served({ 'auth-type': 'basic', 'auth-secret': 'users', 'auth-secret-type': 'auth-map' }), [
    { rules: [{ type: 'basic-auth', secret: { name: 'users' } }] },
  ])
})

test('a secret of another namespace, an unknown variable and digest auth are rejected', () => {
  for (const annotations of [
    { 'auth-type': 'basic', 'auth-secret': 'other/users' },
    { 'auth-type': 'digest', 'auth-secret': 'users' },
    { 'auth-url': 'http://auth/$request_uri' },
    { 'whitelist-source-range': '10.0.0.0/8', 'allowlist-source-range': '0.0.0.0/0' },
  ]) {
    const { sites, rejections } = readIngressDocument('prod/front', annotated(annotations))
    assert.equal([rejections.length, sites[0]?.problem], [1, rejections[0]], JSON.stringify(annotations))
  }
})

test('paths are regexes with use-regex, rewrite-target or a protection, and otherwise get a warning', () => {
  const pathPattern = '(?i)^(?:/v1/(.*))'
  const place = { path: '/v1/', isStringPrefix: true, pathPattern }
  assert.equal(served({ 'use-regex': 'true' }, ['/v1/(.*)']), [place])
  assert.equal(served({ 'rewrite-target': '/$1' }, ['/v1/(.*)']), [
    { ...place, rules: [{ type: 'rewrite', pattern: `${pathPattern}.*`, to: `/\${1}` }] },
  ])
  assert.is(served({ 'allowlist-source-range': '::1' }, ['/v1/(.*)'])[0]?.pathPattern, pathPattern)
  assert.equal(
    served({ 'use-regex': 'true' }, ['/a/?', '/(a|b)/']).map(site => site.pathPattern),
    ['(?i)^(?:/(a|b)/)', '(?i)^(?:/a/?)'],
  )
  assert.equal(served({ 'rewrite-target': '/' }), [{}], 'a path that equals the target is not rewritten')
  assert.match(readIngressDocument('front', annotated({}, ['/v1/(.*)'])).warnings[0]!, 'matched literally')
})

test('a tls entry with a wildcard or without hosts supplies the certificate of matching rules', () => {
  const read = (...tls: readonly object[]) => {
    const { sites, warnings } = readIngressDocument('front', annotated({}, ['/'], { tls }))
    return [sites[0]?.certificate, sites[0]?.https, warnings.length]
  }
  const wild = { hosts: ['*.a.org'], secretName: 'wild' }
  assert.equal(read(wild), ['wild', undefined, 0])
  assert.equal(read({ secretName: 'any' }), ['any', undefined, 0])
  assert.equal(read({ hosts: ['Shop.a.org'], secretName: 'own' }, wild), ['own', undefined, 0])
  assert.equal(read({ hosts: ['*.org'], secretName: 'far' }), [undefined, 'off', 1])
})

test.run()
