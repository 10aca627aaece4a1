/**
 * Admission of sites through the APIs: security settings that Tutti cannot enforce, and hostnames of other namespaces.
 */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createGateway } from '../../../node/api/gateway/gateway.ts'
import type { OperationDeps } from '../../../node/api/operations/operation.ts'
import { findSiteProblems } from '../../../node/api/operations/sites.ts'
import { workloadOperations } from '../../../node/api/operations/workloads.ts'
import { type Labels, sitesOf, type WorkloadSpec } from '../../../scheduler/index.ts'
import { closeAll } from '../../harness/api/api-cluster.ts'
import { type Client, clientOf, tenantOf, WORKLOADS, workloadOf } from '../../harness/api/tenants/tenant.ts'
import { AT_MS, apiWorld, spec } from '../../harness/api/world.ts'
import { startDockerCluster } from '../../unit/dialects/docker/cluster.ts'

test.after.each(closeAll)

const SHARES = '/tutti/v1/sites/shares'
const ROUTER = { 'traefik.http.routers.a.rule': 'Host(`a.org`)', 'traefik.http.routers.a.middlewares': 'm' }
const PASSWORD = { ...ROUTER, 'traefik.http.middlewares.m.basicauth.users': 'ann:x' }
const RETRY = { ...ROUTER, 'traefik.http.middlewares.m.retry.attempts': '3' }
const ALLOW_LIST = { 'haproxy.org/whitelist-source-range': '192.0.2.0/24' }

const start = async () => {
  const cluster = await startDockerCluster()
  const { world, consensus } = cluster
  return {
    world,
    admin: clientOf(cluster.local),
    red: await tenantOf(cluster, 'red'),
    blue: await tenantOf(cluster, 'blue'),
    sites: () => sitesOf(consensus.state()),
    diagnose: async () => (await findSiteProblems(consensus.state(), world.deps('ash')))?.join('\n') ?? '',
  }
}

const withSites = (name: string, ...sites: readonly unknown[]): object => workloadOf(name, {}, { sites })
const labelled = (name: string, sites: string): WorkloadSpec =>
  spec(name, { labels: { 'tutti.sites': sites } })
const ingresses = (namespace: string): string =>
  `/apis/networking.k8s.io/v1/namespaces/${namespace}/ingresses`
const ingressOf = (name: string, host: string, annotations: Labels = {}, more: object = {}) => {
  const backend = { service: { name: 'web', port: { number: 80 } } }
  const rules = [{ host, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }]
  return { metadata: { name, annotations }, spec: { rules, ...more } }
}

const assertInvalid = async (client: Client, path: string, body: object, reason: string): Promise<void> => {
  const { status, text } = await client.send('POST', path, body)
  assert.ok(status === 400 || status === 422, `${path}: ${status} ${text}`)
  assert.match(text, reason)
}

test('every API rejects an unsupported security label, and warns about a harmless label', async () => {
  const { admin, sites } = await start()
  const writes = (labels: Labels): readonly (readonly [string, object])[] => [
    [WORKLOADS, workloadOf('native', {}, { labels })],
    [WORKLOADS, { ...workloadOf('planned', {}, { labels }), dryRun: true }],
    ['/containers/create?name=container', { Image: 'busybox', Labels: labels }],
    [
      '/services/create',
      { Name: 'swarm', Labels: labels, TaskTemplate: { ContainerSpec: { Image: 'busybox' } } },
    ],
    ['/v2/apps', { id: '/app', cmd: 'sleep 9', labels }],
  ]
  for (const [path, body] of writes(PASSWORD))
    await assertInvalid(admin, path, body, 'basicauth.users is not supported')
  assert.equal(sites(), [])
  for (const [path, body] of writes(RETRY)) {
    const { text, headers } = await admin.must('POST', path, body)
    assert.match(`${text} ${headers.warning}`, 'attempts has no effect', path)
  }
})

test('a stored unsupported security label blocks its route, and its workload can still be changed', async () => {
  const { world, admin, diagnose } = await start()
  world.apply(spec('web', { labels: PASSWORD }))
  assert.match(await diagnose(), /a\.org is not served: .*basicauth/)
  const { text } = await admin.must('POST', WORKLOADS, workloadOf('web', {}, { labels: PASSWORD, count: 3 }))
  assert.match(text, 'the site denies requests')
  await admin.must('POST', `${WORKLOADS}/web/scale`, { count: 2 })
  await admin.must('POST', `${WORKLOADS}/web/stop`, {})
  await admin.must('DELETE', `${WORKLOADS}/web`)
})

test('an unsupported security annotation is rejected, unless the class has its own controller', async () => {
  const { admin, sites } = await start()
  const path = ingresses('default')
  for (const query of ['', '?dryRun=All'])
    await assertInvalid(
      admin,
      path + query,
      ingressOf('inner', 'a.org', ALLOW_LIST),
      'whitelist-source-range',
    )
  await admin.must('POST', '/apis/networking.k8s.io/v1/ingressclasses', {
    metadata: { name: 'nginx' },
    spec: { controller: 'k8s.io/ingress-nginx' },
  })
  await admin.must('POST', path, ingressOf('inner', 'a.org', ALLOW_LIST, { ingressClassName: 'nginx' }))
  assert.equal(sites(), [])
  await admin.must('DELETE', '/apis/networking.k8s.io/v1/ingressclasses/nginx')
  assert.match(sites()[0]?.problem ?? '', 'whitelist-source-range')
  await admin.must('PATCH', `${path}/inner`, { metadata: { labels: { still: 'editable' } } })
})

test('a stored Ingress with an unsupported annotation blocks every path of its pattern, and forces HTTPS', async () => {
  const { world, sites } = await start()
  const annotations = { ...ALLOW_LIST, 'nginx.ingress.kubernetes.io/force-ssl-redirect': 'true' }
  const site = { host: 'a.org', path: '/admin/v[12]', service: 'web', port: '80', https: 'off' } as const
  world.log.commit({
    type: 'object/Put',
    atMs: AT_MS,
    spec: { type: 'stored', kind: 'ingresses', name: 'old', sites: [site] },
    manifest: { dialect: 'kubernetes', text: JSON.stringify(ingressOf('old', 'a.org', annotations)) },
    checkIndex: null,
  })
  const [{ path, https, problem } = assert.unreachable() as never] = sites()
  assert.equal([path, https, problem !== undefined], ['/admin/v', undefined, true])
})

test('a hostname belongs to the first namespace that uses it, until its last site there is removed', async () => {
  const { red, blue } = await start()
  await red.must('POST', WORKLOADS, withSites('shop', 'red.org', '*.apps.org', 'a.wild.org'))
  for (const site of ['red.org/login', { host: 'red.org', certificate: 'junk' }, 'x.apps.org', '*.wild.org'])
    assert.not.match(await blue.isRefused('POST', WORKLOADS, withSites('x', site)), 'shop')
  for (const labels of [
    { 'tutti.sites': 'RED.org./a' },
    { 'traefik.http.routers.a.rule': 'Host(`Red.Org`)' },
  ])
    await blue.isRefused('POST', '/containers/create?name=xy', { Image: 'busybox', Labels: labels })
  await blue.must('POST', WORKLOADS, workloadOf('web'))
  await blue.isRefused('POST', ingresses('blue'), ingressOf('x', 'red.org'))
  await blue.must('POST', ingresses('blue'), ingressOf('rest', ''))
  await red.isRefused('POST', ingresses('red'), ingressOf('rest', ''))
  await red.must('POST', ingresses('red'), ingressOf('more', 'y.apps.org'))
  await red.must('POST', WORKLOADS, withSites('shop', 'other.org'))
  await blue.must('POST', WORKLOADS, withSites('x', 'red.org'))
  await red.isRefused('POST', WORKLOADS, withSites('shop', 'red.org'))
})

test('only an admin can share a hostname or revoke the share', async () => {
  const { admin, red, blue, sites, diagnose } = await start()
  await red.must('POST', WORKLOADS, withSites('shop', 'red.org', '*.apps.org'))
  await blue.isRefused('POST', SHARES, { host: 'red.org', namespaces: ['blue'] })
  for (const host of ['red.org', '*.apps.org'])
    await admin.must('POST', SHARES, { host, namespaces: ['blue'] })
  await blue.must('POST', WORKLOADS, withSites('blog', 'red.org/blog', 'blue.apps.org'))
  await red.isRefused('POST', WORKLOADS, withSites('x', 'blue.apps.org/login'))
  assert.not.match(await diagnose(), 'namespace')
  await admin.must('POST', SHARES, { host: 'red.org', namespaces: [] })
  assert.equal(
    sites().flatMap(({ isForeign, path }) => (isForeign ? [path] : [])),
    ['/blog'],
  )
})

test('sites that already share a hostname keep working, and doctor lists them', async () => {
  const { world, blue, sites, diagnose } = await start()
  world.apply(labelled('red/shop', 'red.org'))
  world.apply(labelled('blue/blog', 'red.org/blog'))
  const blog = (names: string) => workloadOf('blog', {}, { labels: { 'tutti.sites': names }, count: 2 })
  await blue.must('POST', WORKLOADS, blog('red.org/blog'))
  await blue.isRefused('POST', WORKLOADS, blog('red.org/blog red.org/login'))
  assert.equal(
    sites().map(({ problem }) => problem),
    [undefined, undefined],
  )
  assert.match(await diagnose(), 'red.org is used by the namespaces red, blue')
})

test('of two concurrent writes for a free hostname, one is rejected', async () => {
  const deps = apiWorld(['ash']).deps('ash')
  // Neither write enters the log before both have passed their checks.
  const bothChecked = Promise.withResolvers<void>()
  let count = 0
  const submit: typeof deps.consensus.submit = async (...write) => {
    if (++count === 2) bothChecked.resolve()
    await bothChecked.promise
    return deps.consensus.submit(...write)
  }
  const gateway = createGateway({ consensus: { ...deps.consensus, submit }, clock: deps.clock })
  const { apply } = workloadOperations({ ...deps, gateway } as unknown as OperationDeps)
  const write = (namespace: string) => {
    const caller = { role: 'operator', name: namespace, from: '', via: null, namespace, grants: [] } as const
    const call = { caller, requestId: namespace, signal: new AbortController().signal }
    const input = { spec: labelled('web', `a.org/${namespace}`), keepsCount: false, checkIndex: null }
    return apply.run(call, input).then(
      () => 'ok',
      ({ code }) => code,
    )
  }
  assert.equal((await Promise.all([write('red'), write('blue')])).sort(), ['E_FORBIDDEN', 'ok'])
  assert.is(sitesOf(gateway.state()).length, 1)
})

test.run()
