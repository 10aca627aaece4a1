/** What cluster DNS names resolve to, depending on the querying pod. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { rowId } from '../../../../node/encoding/row-id.ts'
import { answer } from '../../../../node/network/dns/answer.ts'
import { clientAt, indexNames } from '../../../../node/network/dns/names.ts'
import { NetworkWorld } from '../../../harness/network-world.ts'
import { id } from '../../scheduler/fixtures.ts'

const http = { name: 'http', port: 80, targetPort: 8080, protocol: 'tcp' } as const
const IN_SHOP = '10.80.1.2'
const IN_DEFAULT = '10.80.2.9'

const world = new NetworkWorld()
  .found('ash', 'birch')
  .run('shop/web', [IN_SHOP, '10.80.2.2'], { service: { ports: [http] } })
  .run('shop/db', ['10.80.1.3', '10.80.2.3'], { service: { ports: [http], address: 'none' } })
  .run('shop/Idle', [], { count: 0 })
  .run('cron', [IN_DEFAULT])
  .run('shop/set', ['10.80.1.4', '10.80.1.5'], {}, { hostname: 'set-$(INDEX)' })

const names = indexNames(world.view('ash', { 'shop/web': '10.84.1.7' }))

/** Returns records like `A 10.84.1.7 ttl 30`, or else `unknown` (NXDOMAIN) or `outside` (forwarded upstream). */
const lookUp = (name: string, type = 'A', client = IN_SHOP, known = names): string | string[] => {
  const found = answer(known, { name, type }, clientAt(known, client))
  if (found.type !== 'found') return found.type
  return found.records.map(record => {
    const { data } = record
    const text = typeof data === 'string' ? data : `${data.target}:${data.port}`
    return `${record.type} ${text} ttl ${record.ttl}`
  })
}

test('all names of a service resolve to its virtual IP', () => {
  for (const name of [
    'web',
    'WEB.',
    'web.shop',
    'web.shop.svc',
    'web.shop.svc.cluster.local',
    'web.shop.tutti',
    'web.tutti',
  ])
    assert.equal(lookUp(name), ['A 10.84.1.7 ttl 30'], name)
})

test('a headless service resolves to its ready pods, and to NXDOMAIN without any', () => {
  assert.equal(lookUp('db'), ['A 10.80.1.3 ttl 5', 'A 10.80.2.3 ttl 5'])
  assert.is(lookUp('idle'), 'unknown')
  assert.is(lookUp('idle', 'AAAA'), 'unknown')
})

test("short names resolve in the client's namespace", () => {
  assert.is(lookUp('web', 'A', IN_DEFAULT), 'outside')
  assert.is(lookUp('web.tutti', 'A', IN_DEFAULT), 'unknown')
  assert.equal(lookUp('web.shop', 'A', IN_DEFAULT), ['A 10.84.1.7 ttl 30'])
  assert.equal(lookUp('cron', 'A', IN_DEFAULT), [`A ${IN_DEFAULT} ttl 5`])
  assert.is(lookUp('cron'), 'outside')
  assert.equal(
    lookUp('cron', 'A', '10.80.1.1'),
    [`A ${IN_DEFAULT} ttl 5`],
    'an unknown client is in the default namespace',
  )
})

test("a pod has a subdomain of its service's name", () => {
  for (const name of [
    'web-2.web.shop.svc.cluster.local',
    '2.web.shop.tutti',
    '2.web',
    'web-2.web',
    '2.web.shop',
  ])
    assert.equal(lookUp(name), ['A 10.80.2.2 ttl 5'], name)
  assert.is(lookUp('3.web.shop.tutti'), 'unknown')
  assert.equal(lookUp('set-0.set'), ['A 10.80.1.4 ttl 5'], 'a pod resolves by its hostname')
  assert.equal(lookUp('set-1.set'), ['A 10.80.1.5 ttl 5'])
  assert.is(lookUp('set-2.set.shop.tutti'), 'unknown', 'a hostname replaces the default name')
})

test('WORKLOAD.SLOT resolves to the pod, and names that end in a number are never forwarded', () => {
  assert.equal(lookUp('web.2'), ['A 10.80.2.2 ttl 5'])
  for (const name of ['web.3', 'cron.1', 'example.org.1']) assert.is(lookUp(name), 'unknown', name)
})

test('SRV records have the port, and a target in the zone of the query', () => {
  assert.equal(lookUp('_http._tcp.web.shop.svc.cluster.local', 'SRV'), [
    'SRV web.shop.svc.cluster.local:80 ttl 5',
  ])
  assert.equal(lookUp('_http._tcp.web', 'SRV'), ['SRV web.shop.tutti:80 ttl 5'])
  assert.equal(lookUp('_http._tcp.db.shop.tutti', 'SRV'), [
    'SRV db-1.db.shop.tutti:8080 ttl 5',
    'SRV db-2.db.shop.tutti:8080 ttl 5',
  ])
  assert.equal(lookUp('_http._tcp.web', 'A'), [], 'an SRV name has no A record')
  assert.is(lookUp('_http._udp.web.tutti', 'SRV'), 'unknown')
})

test('reverse lookups in the pod and service ranges are resolved locally and never forwarded', () => {
  assert.equal(lookUp('2.2.80.10.in-addr.arpa', 'PTR'), ['PTR 2.web.shop.tutti ttl 5'])
  assert.equal(lookUp('7.1.84.10.in-addr.arpa', 'PTR'), ['PTR web.shop.tutti ttl 5'])
  assert.is(lookUp('99.3.80.10.in-addr.arpa', 'PTR'), 'unknown')
  assert.is(lookUp('8.8.8.8.in-addr.arpa', 'PTR'), 'outside')
})

test('an existing name returns an empty response, not NXDOMAIN, for a record type that it lacks', () => {
  for (const name of ['web', 'db', '2.web', 'tutti', 'svc.cluster.local'])
    assert.equal(lookUp(name, 'AAAA'), [], name)
})

test('unknown names in cluster zones return NXDOMAIN, and all other names are forwarded', () => {
  for (const name of ['no.shop.tutti', 'no.svc', 'no.svc.cluster.local', 'web.shop.pod.cluster.local'])
    assert.is(lookUp(name), 'unknown', name)
  for (const name of ['example.org', 'www.example.org', 'printer', 'shop', 'mytutti', '.', ''])
    assert.is(lookUp(name), 'outside', name)
})

test('in a pod network, names and aliases resolve to pod addresses instead of the virtual IP', () => {
  const network = (...aliases: string[]) => ({ networks: [{ name: 'default', aliases }] })
  const [one, other] = ['10.80.1.10', '10.80.1.20']
  const project = new NetworkWorld()
    .found('ash')
    .run('one/db', [one], { service: { ports: [http] } }, network('Database', 'shared'))
    .run('one/cache', ['10.80.1.11'], {}, network('shared'))
    .run('one/alone', ['10.80.1.12'])
    .run('two/db', [other], {}, network('database'))
    .run('two/lazy', [], { count: 0, service: { ports: [http] }, sleepAfterMs: 1_000 }, network('sleepy'))
  const known = indexNames(project.view('ash', { 'one/db': '10.84.1.1', 'two/lazy': '10.84.1.2' }))
  assert.equal(lookUp('db', 'A', one, known), [`A ${one} ttl 5`])
  assert.equal(lookUp('database', 'A', one, known), [`A ${one} ttl 5`])
  assert.equal(lookUp('shared', 'A', one, known), ['A 10.80.1.11 ttl 5', `A ${one} ttl 5`])
  assert.equal(lookUp('database', 'A', other, known), [`A ${other} ttl 5`])
  assert.equal(
    lookUp('sleepy', 'A', other, known),
    ['A 10.84.1.2 ttl 30'],
    'a workload scaled to zero resolves to the virtual IP that wakes it',
  )
  assert.is(lookUp('database', 'A', '10.80.1.12', known), 'outside', 'for a pod outside that network')
  assert.equal(lookUp('db', 'A', '10.80.1.12', known), ['A 10.84.1.1 ttl 30'])
})

test('containers resolve each other by name, alias and short id in the networks that they share', () => {
  const inNetworks = (...networks: string[]) => ({
    keepContainers: true as const,
    networks: networks.map(name => ({ name, aliases: [`in-${name}`] })),
  })
  const [web, db, both, alone] = ['10.80.1.2', '10.80.1.3', '10.80.1.4', '10.80.1.5']
  const containers = new NetworkWorld()
    .found('ash')
    .run('web', [web], {}, inNetworks('front'))
    .run('db', [db], {}, { ...inNetworks('back'), hostname: 'store' })
    .run('both', [both], {}, inNetworks('front', 'back'))
    .run('alone', [alone], {}, inNetworks())
    .run('api', ['10.80.1.6'])
  const view = containers.view('ash')
  const known = indexNames(view)
  const { createdIndex, createdAtMs } = containers.state.workloads.get('db')!
  const id = rowId(view.cluster, { createdIndex, createdAtMs: createdAtMs! })
  for (const name of ['db', 'store', id.slice(0, 12)]) {
    assert.equal(lookUp(name, 'A', both, known), [`A ${db} ttl 5`], name)
    assert.is(lookUp(name, 'A', web, known), 'outside', `${name} for a container of another network`)
  }
  assert.equal(lookUp('in-back', 'A', db, known), [`A ${both} ttl 5`, `A ${db} ttl 5`])
  assert.equal(lookUp('both', 'A', web, known), [`A ${both} ttl 5`])
  assert.equal(lookUp('both', 'A', db, known), [`A ${both} ttl 5`])
  assert.is(lookUp('web', 'A', alone, known), 'outside', 'for a container without a network')
  assert.is(lookUp('alone', 'A', web, known), 'outside')
  assert.equal(lookUp('api', 'A', alone, known), ['A 10.80.1.6 ttl 5'], 'containers resolve cluster services')
  assert.equal(
    lookUp('db', 'A', '10.80.1.6', known),
    [`A ${db} ttl 5`],
    'cluster services resolve containers',
  )
})

test('a link gives one container a private alias for another container', () => {
  const keepContainers = true as const
  const linked = new NetworkWorld()
    .found('ash')
    .run('db', ['10.80.1.3'], {}, { keepContainers })
    .run('web', ['10.80.1.2'], {}, { keepContainers, hostAliases: { Store: 'db', printer: '10.0.0.9' } })
    .run('other', ['10.80.1.4'], {}, { keepContainers })
  const known = indexNames(linked.view('ash'))
  for (const name of ['store', 'db']) {
    assert.equal(lookUp(name, 'A', '10.80.1.2', known), ['A 10.80.1.3 ttl 5'], name)
    assert.is(lookUp(name, 'A', '10.80.1.4', known), 'outside', `${name} without the link`)
  }
  assert.is(
    lookUp('printer', 'A', '10.80.1.2', known),
    'outside',
    'aliases of IP addresses are left to /etc/hosts',
  )
})

test('a service with an externalName is a CNAME, to a name inside or outside the cluster', () => {
  const alias = (name: string, externalName: string) => ({ type: 'service', name, externalName }) as const
  const aliases = new NetworkWorld().found('ash').run('web', ['10.80.1.2'])
  for (const spec of [
    alias('mail', 'mx.Example.org'),
    alias('front', 'web.default.svc.cluster.local'),
    alias('a', 'b'),
    alias('b', 'a'),
  ])
    aliases.ok({ type: 'object/Put', spec, checkIndex: null })
  const known = indexNames(aliases.view('ash'))
  const mail = { type: 'CNAME', name: 'Mail', ttl: 30, data: 'mx.Example.org' } as const
  assert.equal(answer(known, { name: 'Mail', type: 'A' }, clientAt(known, IN_SHOP)), {
    type: 'outside',
    name: 'mx.Example.org',
    aliases: [mail],
  })
  assert.equal(answer(known, { name: 'Mail', type: 'CNAME' }, clientAt(known, IN_SHOP)), {
    type: 'found',
    records: [mail],
  })
  assert.equal(lookUp('front', 'A', IN_SHOP, known), [
    'CNAME web.default.svc.cluster.local ttl 30',
    'A 10.80.1.2 ttl 5',
  ])
  assert.is(lookUp('a', 'A', IN_SHOP, known), 'unknown', 'a CNAME loop terminates')
})

test("a pod on the host network resolves to its node's address if the host port equals the container port", () => {
  const port = (containerPort: number, host: number) =>
    ({ name: 'http', container: containerPort, host, protocol: 'tcp' }) as const
  const mixed = new NetworkWorld().found('ash')
  const workload = (name: string, containerPort: number, host: number) =>
    mixed.apply({ name, count: 1 }, { ports: [port(containerPort, host)] })
  workload('same', 9_100, 9_100)
  workload('other', 80, 9_200).settle()
  const known = indexNames(mixed.view('ash'))
  const { address } = mixed.state.nodes.get(id('ash'))!
  assert.equal(lookUp('same', 'A', IN_DEFAULT, known), [`A ${address} ttl 5`])
  assert.equal(lookUp('_http._tcp.same', 'SRV', IN_DEFAULT, known), [
    'SRV same-1.same.default.tutti:9100 ttl 5',
  ])
  assert.is(lookUp('other', 'A', IN_DEFAULT, known), 'unknown')
})

test.run()
