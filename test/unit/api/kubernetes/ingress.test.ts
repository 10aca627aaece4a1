// Ingresses, as people write them for other controllers, and the sites that they mean.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { reviewIngressDocument, sitesOfIngress } from '../../../../node/api/kubernetes/stored/ingress.ts'

const backend = (name: string, port: object = { number: 80 }) => ({ service: { name, port } })
const ingress = (spec: object, annotations: object = {}) =>
  ({ metadata: { name: 'front', annotations }, spec }) as never
const path = (text: string, pathType = 'Prefix', service = 'web') => ({
  path: text,
  pathType,
  backend: backend(service),
})

test('rules, path types and the default backend', () => {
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

test('certificates, and annotations of the controller that most documents are written for', () => {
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
  assert.equal(reviewIngressDocument(document), {
    warnings: [
      `metadata.annotations[${nginx}proxy-body-size] has no effect: Tutti does not implement this annotation`,
    ],
    rejections: [],
  })
})

/** How many warnings and rejections each annotation gets. */
const assertReviewed = (
  expected: readonly [number, number],
  annotations: Readonly<Record<string, string>>,
): void => {
  for (const [name, value] of Object.entries(annotations)) {
    const { warnings, rejections } = reviewIngressDocument(ingress({}, { [name]: value }))
    assert.equal([warnings.length, rejections.length], expected, name)
  }
}
const prefixed = (prefix: string, names: string, value = 'x') =>
  Object.fromEntries(names.split(/\s+/).map(name => [`${prefix}/${name}`, value]))
const NGINX = 'nginx.ingress.kubernetes.io'
const TRAEFIK = 'traefik.ingress.kubernetes.io'

test('protective annotations of any controller are rejected', () => {
  assertReviewed([0, 1], {
    ...prefixed(
      NGINX,
      `auth-type auth-url auth-tls-secret auth-always-set-cookie whitelist-source-range denylist-source-range limit-rps limit-connections
      global-rate-limit configuration-snippet server-snippet enable-modsecurity enable-owasp-core-rules ssl-passthrough permanent-redirect`,
    ),
    [`${NGINX}/rewrite-target`]: '/public/$1',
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

test("other annotations of controllers get a warning, and metadata and switched-off protections don't", () => {
  assertReviewed([1, 0], {
    ...prefixed(NGINX, 'proxy-read-timeout cors-allow-origin session-cookie-secure future'),
    [`${NGINX}/rewrite-target`]: '/',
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

test.run()
