/** What names of the cluster lead to, for the pod that asks. */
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

/** `A 10.84.1.7 ttl 30`, or what there is instead of records. */
const ask = (name: string, type = 'A', asker = IN_SHOP, known = names): string | string[] => {
  const found = answer(known, { name, type }, clientAt(known, asker))
  if (found.type !== 'found') return found.type
  return found.records.map(record => {
    const { data } = record
    const text = typeof data === 'string' ? data : `${data.target}:${data.port}`
    return `${record.type} ${text} ttl ${record.ttl}`
  })
}

test('all names of a service lead to its virtual address', () => {
  for (const name of [
    'web',
    'WEB.',
    'web.shop',
    'web.shop.svc',
    'web.shop.svc.cluster.local',
    'web.shop.tutti',
    'web.tutti',
  ])
    assert.equal(ask(name), ['A 10.84.1.7 ttl 30'], name)
})

test('a service without a virtual address leads to its ready pods, and is unknown without one', () => {
  assert.equal(ask('db'), ['A 10.80.1.3 ttl 5', 'A 10.80.2.3 ttl 5'])
  assert.is(ask('idle'), 'unknown')
  assert.is(ask('idle', 'AAAA'), 'unknown')
})

test('short names are those of the own namespace', () => {
  assert.is(ask('web', 'A', IN_DEFAULT), 'outside')
  assert.is(ask('web.tutti', 'A', IN_DEFAULT), 'unknown')
  assert.equal(ask('web.shop', 'A', IN_DEFAULT), ['A 10.84.1.7 ttl 30'])
  assert.equal(ask('cron', 'A', IN_DEFAULT), [`A ${IN_DEFAULT} ttl 5`])
  assert.is(ask('cron'), 'outside')
  assert.equal(
    ask('cron', 'A', '10.80.1.1'),
    [`A ${IN_DEFAULT} ttl 5`],
    'a stranger is in the default namespace',
  )
})

test('a pod has a name below that of its service', () => {
  for (const name of [
    'web-2.web.shop.svc.cluster.local',
    '2.web.shop.tutti',
    '2.web',
    'web-2.web',
    '2.web.shop',
  ])
    assert.equal(ask(name), ['A 10.80.2.2 ttl 5'], name)
  assert.is(ask('3.web.shop.tutti'), 'unknown')
  assert.equal(ask('set-0.set'), ['A 10.80.1.4 ttl 5'], 'by its host name')
  assert.equal(ask('set-1.set'), ['A 10.80.1.5 ttl 5'])
  assert.is(ask('set-2.set.shop.tutti'), 'unknown', 'a host name takes the place of the usual one')
})

test('a pod has its own name, and no other name server is asked for one that is a number', () => {
  assert.equal(ask('web.2'), ['A 10.80.2.2 ttl 5'])
  for (const name of ['web.3', 'cron.1', 'example.org.1']) assert.is(ask(name), 'unknown', name)
})

test('SRV records tell the port, and are in the zone of the question', () => {
  assert.equal(ask('_http._tcp.web.shop.svc.cluster.local', 'SRV'), [
    'SRV web.shop.svc.cluster.local:80 ttl 5',
  ])
  assert.equal(ask('_http._tcp.web', 'SRV'), ['SRV web.shop.tutti:80 ttl 5'])
  assert.equal(ask('_http._tcp.db.shop.tutti', 'SRV'), [
    'SRV db-1.db.shop.tutti:8080 ttl 5',
    'SRV db-2.db.shop.tutti:8080 ttl 5',
  ])
  assert.equal(ask('_http._tcp.web', 'A'), [], 'it has no address')
  assert.is(ask('_http._udp.web.tutti', 'SRV'), 'unknown')
})

test('addresses of pods and services lead to names, and are never asked for outside', () => {
  assert.equal(ask('2.2.80.10.in-addr.arpa', 'PTR'), ['PTR 2.web.shop.tutti ttl 5'])
  assert.equal(ask('7.1.84.10.in-addr.arpa', 'PTR'), ['PTR web.shop.tutti ttl 5'])
  assert.is(ask('99.3.80.10.in-addr.arpa', 'PTR'), 'unknown')
  assert.is(ask('8.8.8.8.in-addr.arpa', 'PTR'), 'outside')
})

test('a name that exists has no error for types that it lacks', () => {
  for (const name of ['web', 'db', '2.web', 'tutti', 'svc.cluster.local'])
    assert.equal(ask(name, 'AAAA'), [], name)
})

test('unknown names of own zones stay here, and all others go outside', () => {
  for (const name of ['no.shop.tutti', 'no.svc', 'no.svc.cluster.local', 'web.shop.pod.cluster.local'])
    assert.is(ask(name), 'unknown', name)
  for (const name of ['example.org', 'www.example.org', 'printer', 'shop', 'mytutti', '.', ''])
    assert.is(ask(name), 'outside', name)
})

test('in a pod network, names and aliases lead to all ports of the pods', () => {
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
  assert.equal(ask('db', 'A', one, known), [`A ${one} ttl 5`])
  assert.equal(ask('database', 'A', one, known), [`A ${one} ttl 5`])
  assert.equal(ask('shared', 'A', one, known), ['A 10.80.1.11 ttl 5', `A ${one} ttl 5`])
  assert.equal(ask('database', 'A', other, known), [`A ${other} ttl 5`])
  assert.equal(ask('sleepy', 'A', other, known), ['A 10.84.1.2 ttl 30'], 'the virtual address wakes it')
  assert.is(ask('database', 'A', '10.80.1.12', known), 'outside', 'for a pod outside that network')
  assert.equal(ask('db', 'A', '10.80.1.12', known), ['A 10.84.1.1 ttl 30'])
})

test('containers find each other by name, alias and short id in the networks that they share', () => {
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
    assert.equal(ask(name, 'A', both, known), [`A ${db} ttl 5`], name)
    assert.is(ask(name, 'A', web, known), 'outside', `${name} for a container of another network`)
  }
  assert.equal(ask('in-back', 'A', db, known), [`A ${both} ttl 5`, `A ${db} ttl 5`])
  assert.equal(ask('both', 'A', web, known), [`A ${both} ttl 5`])
  assert.equal(ask('both', 'A', db, known), [`A ${both} ttl 5`])
  assert.is(ask('web', 'A', alone, known), 'outside', 'for a container without a network')
  assert.is(ask('alone', 'A', web, known), 'outside')
  assert.equal(ask('api', 'A', alone, known), ['A 10.80.1.6 ttl 5'], 'services of the cluster')
  assert.equal(ask('db', 'A', '10.80.1.6', known), [`A ${db} ttl 5`], 'and they know the containers')
})

test('a link gives a container a name of its own for another one', () => {
  const keepContainers = true as const
  const linked = new NetworkWorld()
    .found('ash')
    .run('db', ['10.80.1.3'], {}, { keepContainers })
    .run('web', ['10.80.1.2'], {}, { keepContainers, hostAliases: { Store: 'db', printer: '10.0.0.9' } })
    .run('other', ['10.80.1.4'], {}, { keepContainers })
  const known = indexNames(linked.view('ash'))
  for (const name of ['store', 'db']) {
    assert.equal(ask(name, 'A', '10.80.1.2', known), ['A 10.80.1.3 ttl 5'], name)
    assert.is(ask(name, 'A', '10.80.1.4', known), 'outside', `${name} without the link`)
  }
  assert.is(ask('printer', 'A', '10.80.1.2', known), 'outside', '/etc/hosts has addresses')
})

test('a service may be an alias, within the cluster or outside', () => {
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
  assert.equal(ask('front', 'A', IN_SHOP, known), [
    'CNAME web.default.svc.cluster.local ttl 30',
    'A 10.80.1.2 ttl 5',
  ])
  assert.is(ask('a', 'A', IN_SHOP, known), 'unknown', 'a circle ends')
})

test('a pod in the network of its node is found at the address of the node', () => {
  const port = (containerPort: number, host: number) =>
    ({ name: 'http', container: containerPort, host, protocol: 'tcp' }) as const
  const mixed = new NetworkWorld().found('ash')
  const workload = (name: string, containerPort: number, host: number) =>
    mixed.apply({ name, count: 1 }, { ports: [port(containerPort, host)] })
  workload('same', 9_100, 9_100)
  workload('other', 80, 9_200).settle()
  const known = indexNames(mixed.view('ash'))
  const { address } = mixed.state.nodes.get(id('ash'))!
  assert.equal(ask('same', 'A', IN_DEFAULT, known), [`A ${address} ttl 5`])
  assert.equal(ask('_http._tcp.same', 'SRV', IN_DEFAULT, known), ['SRV same-1.same.default.tutti:9100 ttl 5'])
  assert.is(ask('other', 'A', IN_DEFAULT, known), 'unknown')
})

test.run()
