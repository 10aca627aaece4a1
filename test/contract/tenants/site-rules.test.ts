/** Admission of site rules through the APIs, and how `tutti sites` reports them. */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { checkWorkloadSites } from '../../../node/api/operations/services/site-admission.ts'
import { type Labels, newPartOf, type State } from '../../../scheduler/index.ts'
import { closeAll } from '../../harness/api/api-cluster.ts'
import { clientOf, tenantOf, WORKLOADS, workloadOf } from '../../harness/api/tenants/tenant.ts'
import { spec } from '../../harness/api/world.ts'
import { startDockerCluster } from '../../unit/dialects/docker/cluster.ts'

test.after.each(closeAll)

const SITES = '/tutti/v1/sites'
const INGRESSES = '/apis/networking.k8s.io/v1/namespaces/default/ingresses'
const USER = 'me:{SHA}qUqP5cyxm6YcTAhz05Hph5gvu9M='

const withSite = (fields: object): object => workloadOf('web', {}, { sites: [{ host: 'a.org', ...fields }] })
const middleware = (options: Labels): Labels => ({
  'traefik.http.routers.a.rule': 'Host(`b.org`)',
  'traefik.http.routers.a.middlewares': 'm',
  ...Object.fromEntries(
    Object.entries(options).map(([name, value]) => [`traefik.http.middlewares.m.${name}`, value]),
  ),
})
const ingressOf = (annotations: Labels, path = '/', name = 'front'): object => {
  const backend = { service: { name: 'web', port: { number: 80 } } }
  const own = Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
  return {
    metadata: { name, annotations: Object.fromEntries(own) },
    spec: {
      rules: [{ host: 'c.org', http: { paths: [{ path, pathType: 'ImplementationSpecific', backend }] } }],
    },
  }
}

test('an invalid pattern or CIDR is rejected in every API', async () => {
  const admin = clientOf((await startDockerCluster()).local)
  const labels = middleware({ 'redirectregex.regex': '(?=a)', 'redirectregex.replacement': 'b' })
  for (const [path, body] of [
    [WORKLOADS, withSite({ pathPattern: '(a' })],
    [WORKLOADS, { ...withSite({ allowIps: '10.0.0.0/33' }), dryRun: true }],
    [WORKLOADS, withSite({ trustedProxies: 'cloudflare' })],
    ['/containers/create?name=container', { Image: 'busybox', Labels: labels }],
    [INGRESSES, ingressOf({ 'whitelist-source-range': '10.0.0.256' })],
    [INGRESSES, ingressOf({ 'use-regex': 'true' }, '/(?!api)')],
  ] as const) {
    const { status, text } = await admin.send('POST', path, body)
    assert.ok(status === 400 || status === 422, `${status} ${text}`)
    assert.match(text, /the site [abc]\.org/)
  }
})

test('the site list reports rules and their problems, but no credentials', async () => {
  const cluster = await startDockerCluster()
  const admin = clientOf(cluster.local)
  const sites = [
    { host: 'a.org', basicAuth: USER, requestHeaders: { Authorization: 'Bearer hunter2' } },
    { host: 'www.a.org', redirect: 'a.org' },
  ]
  await admin.must('POST', WORKLOADS, workloadOf('web', {}, { sites }))
  await admin.must('POST', INGRESSES, ingressOf({ 'auth-type': 'basic', 'auth-secret': 'users' }))
  await admin.must('POST', INGRESSES, ingressOf({}, '/v1/(.*)', 'literal'))
  await admin.must('POST', INGRESSES, ingressOf({ 'rewrite-target': '/$1' }, '/v2/?(.*)', 'pattern'))
  const labels = middleware({ 'replacepathregex.regex': '(a' })
  cluster.world.apply(spec('old', { labels }))
  await admin.must('POST', WORKLOADS, workloadOf('old', {}, { labels, count: 2 }))
  const { text } = await admin.must('GET', SITES)
  assert.not.match(text, /qUqP5|hunter2/)
  const [own, www, locked, literal, pattern, old] = JSON.parse(text).items
  assert.equal([own.rules, own.problem, www.redirectsTo], [['basic-auth', 'request-headers'], null, 'a.org'])
  assert.match(locked.problem, 'the secret users')
  assert.match(literal.problem, 'matched literally')
  assert.equal([pattern.rules, pattern.problem], [['rewrite'], null])
  assert.match(old.problem, '(a')
})

test("a tenant's rules cannot use the cluster's own secrets or those of another namespace", async () => {
  const tenant = await tenantOf(await startDockerCluster(), 'default')
  await tenant.isRefused('POST', WORKLOADS, withSite({ basicAuth: { secret: 'site-account' } }))
  await tenant.isRefused(
    'POST',
    INGRESSES,
    ingressOf({ 'auth-type': 'basic', 'auth-secret': 'site-account' }),
  )
  for (const [path, body] of [
    [WORKLOADS, withSite({ basicAuth: { secret: 'red/users' } })],
    [INGRESSES, ingressOf({ 'auth-type': 'basic', 'auth-secret': 'red/users' })],
  ] as const)
    assert.match((await tenant.send('POST', path, body)).text, 'own namespace')
  await tenant.must('POST', WORKLOADS, withSite({ basicAuth: { secret: 'users' } }))
})

test('while a node of protocol 4 is a member, stored rules and new protective labels are rejected', async () => {
  const { consensus, world } = await startDockerCluster()
  const labels = middleware({ 'basicauth.users': USER })
  world.apply(spec('old', { labels }))
  const current = consensus.state()
  const nodes = new Map([...current.nodes].map(([id, node]) => [id, { ...node, protocol: 4 }]))
  const mixed = { ...current, nodes } as State
  checkWorkloadSites(current, null, spec('new', { labels }))
  assert.throws(() => checkWorkloadSites(mixed, null, spec('new', { labels })), /older version of Tutti/)
  checkWorkloadSites(mixed, current.workloads.get('old')!, spec('old', { labels, count: 2 }))
  for (const fields of [{ rules: [{ type: 'compress' }] }, { pathPattern: 'a' }, { trustedProxies: ['::1'] }])
    assert.is(
      newPartOf({ type: 'workload/Apply', spec: { sites: [{ host: 'a.org', ...fields }] } })?.protocol,
      5,
    )
})

test.run()
