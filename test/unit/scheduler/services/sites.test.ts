/** Which sites the cluster serves, and which it rejects. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { forkOf, type ServedSite, type Site, sitesOf } from '../../../../scheduler/index.ts'
import { spec, World } from '../fixtures.ts'

const service = { ports: [{ name: 'http', port: 80, targetPort: 80, protocol: 'tcp' as const }] }
const site = (host: string, over: Partial<Site> = {}): Site => ({ host, port: 'http', ...over })
const ingress = (name: string, sites: readonly ServedSite[], siteClass?: string) =>
  ({
    type: 'object/Put',
    spec: { type: 'stored', kind: 'ingresses', name, sites, ...(siteClass ? { siteClass } : {}) },
    checkIndex: null,
  }) as const
const formatSites = ({ state }: World): readonly string[] =>
  sitesOf(state).map(
    ({ host, owner, service: name, certificate }) => `${host} ${owner} ${name} ${certificate}`,
  )

test('sites of workloads and objects route to services of their namespace, oldest first', () => {
  const world = new World().init('ash')
  world.apply({ name: 'prod/web', service, sites: [site('b.example.org', { certificate: 'tls' })] })
  world.ok(ingress('prod/front', [{ ...site('a.example.org'), service: 'api' }]))
  const before = sitesOf(world.state)
  assert.equal(formatSites(world), [
    'b.example.org workload/prod/web prod/web config/prod/tls',
    'a.example.org ingresses/prod/front prod/api null',
  ])
  world.apply({ name: 'other' })
  assert.is(sitesOf(world.state), before, 'an unrelated change returns the cached list')
  world.ok({ type: 'workload/Remove', name: 'prod/web' })
  assert.is(formatSites(world).length, 1)
})

test('a scan of all rows keeps the sites of workloads', () => {
  const world = new World().init('ash')
  world.apply({ name: 'web', service, sites: [site('a.example.org')] })
  // A fork does not record its writes, like a table whose reader is far behind.
  const state = forkOf(world.state).state()
  assert.equal([sitesOf(state).length, sitesOf(state).length], [1, 1])
})

test('an ingress is served unless the cluster has a controller for its class', () => {
  const world = new World().init('ash')
  const nginx = { type: 'stored', kind: 'ingressclasses', name: 'nginx' } as const
  world.ok(ingress('front', [{ ...site('a.example.org'), service: 'api' }], 'nginx'))
  assert.is(formatSites(world).length, 1)
  world.ok({ type: 'object/Put', spec: nginx, checkIndex: null })
  assert.is(formatSites(world).length, 0)
  world.ok({ type: 'object/Remove', key: 'ingressclasses/nginx', checkIndex: null })
  assert.is(formatSites(world).length, 1)
})

test('a site requires a valid hostname, a valid path and a port of its service', () => {
  const world = new World().init('ash')
  const assertRejected = (sites: readonly Site[], kind: 'service' | 'batch' = 'service'): void =>
    world.refused(
      {
        type: 'workload/Apply',
        spec: { ...spec({ kind }), service, sites },
        checkIndex: null,
      },
      'E_INVALID',
    )
  for (const host of [
    'Example.org',
    'http://example.org',
    'a b',
    'example.org:80',
    '*.*.org',
    '-a.org',
    `${'a'.repeat(64)}.org`,
  ])
    assertRejected([site(host)])
  for (const path of ['api', '/a b', '/a?b', '/ä']) assertRejected([site('example.org', { path })])
  assertRejected([site('example.org', { port: 'https' })])
  assertRejected([site('example.org'), site('example.org')])
  assertRejected([site('example.org', { certificate: 'prod/tls' })])
  assertRejected([site('example.org')], 'batch')
  for (const host of ['', '*.example.org', 'xn--bcher-kva.example', 'localhost'])
    world.apply({
      name: 'web',
      service,
      sites: [site(host), site(host, { path: '/a' }), site(host, { path: '/a', isExact: true })],
    })
})

test.run()
