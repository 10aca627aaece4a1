/**
 * How hostnames in sites resolve: aliases (ExternalName) and forward authentication URLs. The tests only inspect
 * routes, and open no connections.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { InFlight } from '../../../node/async/in-flight.ts'
import type { Balancer } from '../../../node/network/proxy/balancer.ts'
import { Firewall } from '../../../node/network/proxy/firewall.ts'
import { SiteRoutes } from '../../../node/network/sites/routes.ts'
import { podPoliciesOf, policyLookupOf } from '../../../scheduler/index.ts'
import { site } from '../../harness/network/site-world.ts'
import { NetworkWorld } from '../../harness/network-world.ts'
import { id } from '../../unit/scheduler/fixtures.ts'

const [AUTH, DB, FRIEND, OTHER] = ['10.80.1.2', '10.80.1.3', '10.80.1.4', '10.80.1.5']
const ports = [{ name: 'main', port: 80, targetPort: 80, protocol: 'tcp' }] as const

const world = new NetworkWorld()
  .found('ash')
  .run('red/auth', [AUTH], { service: { ports } })
  .run('red/db', [DB], { allowFrom: ['blue/friend'], service: { ports } })
  .run('blue/friend', [FRIEND], { service: { ports } })
  .run('blue/other', [OTHER], { service: { ports } })

const putAlias = (name: string, externalName: string): void =>
  void world.ok({ type: 'object/Put', spec: { type: 'service', name, externalName }, checkIndex: null })

const routesOf = (...sites: Parameters<SiteRoutes['update']>[1]) => {
  const view = world.view('ash')
  const firewall = new Firewall({
    cluster: () => policyLookupOf(world.state),
    local: () => podPoliciesOf(world.state, id('ash')),
  })
  firewall.update(view)
  const routes = new SiteRoutes(new InFlight(), firewall)
  return { routes, entries: routes.update(view, sites) }
}

/** The address that the route picks, or null if it has no backend. */
const addressOf = (route: Balancer | null | undefined): string | null => route?.pick({}, 0)?.address ?? null

const followAlias = (name: string, host: string): string | null => {
  putAlias(name, host)
  return addressOf(routesOf(site('example.com', name, { port: '80' })).entries[0]?.route)
}

const followUrl = (service: string, url: string): string | null => {
  const guarded = site('example.com', service, { rules: [{ type: 'forward-auth', url }] })
  return addressOf(routesOf(guarded).routes.findAuthRoute(guarded, url))
}

test('an alias resolves to a service by its cluster name, through other aliases, or to an external host', () => {
  for (const host of ['auth.red.svc.cluster.local', 'AUTH.red.svc.', 'auth.red', 'auth'])
    assert.is(followAlias('red/alias', host), AUTH, host)
  assert.is(followAlias('blue/alias', 'alias.red.svc'), AUTH)
  assert.is(followAlias('blue/alias', 'app.example.test'), 'app.example.test')
  for (const host of ['missing.red.svc.cluster.local', 'alias'])
    assert.is(followAlias('blue/alias', host), null, host)
})

test("an alias exposes neither another namespace's protected pod nor its loopback alias", () => {
  assert.equal([followAlias('red/alias', 'db'), followAlias('blue/alias', 'db.red.svc')], [DB, null])
  putAlias('local', 'localhost')
  assert.is(followAlias('blue/alias', 'local.default.svc'), null)
})

test("forward authentication reaches another namespace's pod only if its policy admits the site's pods", () => {
  assert.is(followUrl('blue/other', 'http://auth.red:9091/verify'), AUTH)
  assert.equal(
    [followUrl('blue/friend', 'http://db.red'), followUrl('blue/other', 'http://db.red')],
    [DB, null],
  )
  for (const host of [DB, '[::ffff:10.80.1.3]'])
    assert.is(followUrl('blue/other', `http://${host}`), null, host)
})

test('aliases and forward authentication never route to a link-local address, in any namespace', () => {
  assert.is(followAlias('alias', '0xa9fe0707'), null, 'a host name that HTTP clients read as 169.254.7.7')
  for (const host of ['169.254.7.7', '[fe80::7]', '[::ffff:169.254.7.7]', '[::1]', '0.0.0.0'])
    assert.is(followUrl('web', `http://${host}`), null, host)
  assert.is(followUrl('web', 'https://[2001:db8::7]'), '2001:db8::7')
})

test.run()
