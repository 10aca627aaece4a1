/** Decisions of the service proxy: load balancing, which listeners it opens, and when a workload counts as in use. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { InFlight } from '../../../node/async/in-flight.ts'
import { Balancer } from '../../../node/network/proxy/balancer.ts'
import { listenTcp } from '../../../node/network/proxy/opening.ts'
import { type Frontend, type Machine, planListeners } from '../../../node/network/proxy/plan.ts'
import { problemsOf } from '../../../node/network/proxy/problem.ts'
import { proxyHeader } from '../../../node/network/proxy/proxy-header.ts'
import { destinationsOf, policyOf } from '../../../node/network/proxy/service-routes.ts'
import { Usage } from '../../../node/network/proxy/usage.ts'
import { endpoint, type Served, viewOf } from '../../harness/network/proxy-world.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const three = [endpoint('a', 1), endpoint('b', 2, 'birch'), endpoint('c', 3, 'cedar')]

const balancerOf = (served: Partial<Served>, traffic = new InFlight()): Balancer => {
  const view = viewOf([{ endpoints: three, ...served }])
  const service = view.services[0]!
  const port = service.ports[0]!
  return new Balancer(traffic, policyOf(view, service, port), () => destinationsOf(view, service, port))
}

const picks = (route: Balancer, count: number, client = '10.0.0.1'): string =>
  Array.from({ length: count }, () => route.pick({ remoteAddress: client }, 0)?.name ?? '-').join(' ')

test('round robin skips a failed pod for a while', () => {
  const route = balancerOf({})
  assert.is(picks(route, 4), 'b c a b')
  route.avoid(route.targets[2]!, 0)
  assert.not.match(picks(route, 6), 'c')
  assert.match(
    [1, 2, 3].map(() => route.pick({}, 2_000)?.name).join(' '),
    'c',
    'the failed pod is picked again later',
  )
  const tried = new Set(route.targets)
  assert.is(route.pick({}, 0, tried), null, 'all were tried')
})

test('least connections: the pod with the fewest comes first', () => {
  const traffic = new InFlight()
  const route = balancerOf({ spec: { balance: 'least-connections' } }, traffic)
  for (const name of ['a', 'a', 'b', 'b', 'c']) traffic.begin(name)
  assert.is(picks(route, 3), 'c c c')
  for (const name of ['b', 'b']) traffic.end(name)
  assert.is(picks(route, 2), 'b b')
})

test('with session affinity, a client stays with its pod as pods are added, until that pod is removed', () => {
  const spec = { sessionAffinityMs: 1_000 }
  const route = balancerOf({ spec })
  const clients = Array.from({ length: 40 }, (_, number) => `10.0.0.${number}`)
  const before = clients.map(client => picks(route, 1, client))
  assert.is(new Set(before).size, 3, 'clients spread over all pods')
  assert.equal(
    clients.map(client => picks(balancerOf({ spec }), 1, client)),
    before,
    'another node chooses the same pods',
  )
  const now = (endpoints: Served['endpoints']): void => {
    const view = viewOf([{ endpoints, spec }])
    const service = view.services[0]!
    route.update(route.policy, () => destinationsOf(view, service, service.ports[0]!))
  }
  now([endpoint('d', 4), endpoint('e', 5), ...three])
  assert.equal(
    clients.map(client => picks(route, 1, client)),
    before,
  )
  now(three.slice(1))
  const after = clients.map(client => picks(route, 1, client))
  assert.ok(after.every((name, client) => (before[client] === 'a' ? name !== 'a' : name === before[client])))
})

test('a local-only service rejects connections at once when all its pods are on other nodes', () => {
  const localOnly = { spec: { localOnly: true } } as const
  assert.is(picks(balancerOf(localOnly), 2), 'a a')
  const elsewhere = balancerOf({ ...localOnly, endpoints: three.slice(1) })
  assert.equal([picks(elsewhere, 1), elsewhere.policy.queueTimeoutMs], ['-', 0])
  assert.is(
    balancerOf({ ...localOnly, endpoints: [] }).policy.queueTimeoutMs,
    30_000,
    'without any pod, connections wait for one',
  )
})

test('connections wait for the pods of a workload, unless it is stopped', () => {
  assert.is(balancerOf({ endpoints: [] }).policy.queueTimeoutMs, 30_000)
  assert.is(balancerOf({ endpoints: [], isStopped: true }).policy.queueTimeoutMs, 0)
})

test('a service can route to endpoints outside the cluster', () => {
  const outside = { pod: null, node: null, own: null, host: { address: '192.0.2.7', port: 5432 } }
  const route = balancerOf({ endpoints: [outside] })
  assert.equal([picks(route, 1), route.policy.queueTimeoutMs], ['192.0.2.7:5432', 0])
  assert.is(picks(balancerOf({ endpoints: [], externalName: 'db.example' }), 1), 'db.example:80')
})

const machine: Machine = {
  cluster: 'c',
  ranges: { pods: '10.80.0.0/14', services: '10.84.0.0/16' },
  address: '192.0.2.1',
  gateway: null,
  addresses: () => ['127.0.0.1', '192.0.2.1'],
  sharedPorts: new Set(),
}
const planned = (self: Partial<Machine>, ...frontends: readonly Omit<Frontend, 'route'>[]) => [
  ...planListeners(
    { ...machine, ...self },
    frontends.map(entrance => ({ ...entrance, route: balancerOf({}) })),
  ).values(),
]
const listeners = (...args: Parameters<typeof planned>): readonly string[] =>
  planned(...args).map(({ host, port, sharedAs }) => `${host}:${port}${sharedAs === null ? '' : ' shared'}`)

test('site ports also listen on IPv6, on a separate socket', () => {
  const web = { protocol: 'tcp', host: null, port: 80, isDualStack: true } as const
  assert.equal(listeners({}, web), ['0.0.0.0:80', ':::80'])
  assert.equal(
    planned({}, web).map(({ isPublished }) => isPublished),
    [true, false],
    'IPv4 does not depend on the IPv6 listener',
  )
  assert.equal(listeners({ address: '2001:db8::1' }, web), [':::80'])
  assert.equal(listeners({}, { ...web, isDualStack: false }, web), ['0.0.0.0:80'], 'a service has the port')
})

test('an IPv6 listener that the machine cannot open is not an error', async () => {
  // The machine lacks this address, which simulates a machine without IPv6.
  const listening = await listenTcp({ host: '2001:db8::7', port: 0, isIpv6Only: true }, () => undefined)
  listening.close()
})

test('a published port is open on all addresses, and nodes on one machine share them', () => {
  const tcp = { protocol: 'tcp', host: null, port: 80 } as const
  const virtual = { protocol: 'tcp', host: '10.84.1.1', port: 80 } as const
  assert.equal(listeners({}, tcp, virtual, { ...virtual, port: 81 }), ['0.0.0.0:80', '10.84.1.1:81'])
  assert.equal(listeners({ address: '2001:db8::1' }, tcp), [':::80'])
  assert.equal(listeners({ address: '127.0.66.2' }, tcp), ['127.0.66.2:80', '127.0.0.1:80 shared'])
  assert.equal(listeners({ address: '127.0.0.1' }, tcp), ['127.0.0.1:80 shared'])
  assert.equal(listeners({ sharedPorts: new Set([80]) }, tcp, virtual), [
    '127.0.0.1:80',
    '192.0.2.1:80',
    '10.84.1.1:80',
  ])
  assert.equal(listeners({}, { ...tcp, protocol: 'udp' }, { ...virtual, protocol: 'udp' }), [
    '127.0.0.1:80',
    '192.0.2.1:80',
    '10.84.1.1:80',
  ])
})

test('a port that cannot be opened is reported once, with the cause and a hint', () => {
  const opening = (host: string, port: number, code: string | null) => ({
    place: { protocol: 'tcp', host, port, sharedAs: null } as const,
    refusal: () => (code === null ? null : Object.assign(new Error(`listen ${code}`), { code })),
  })
  const problems = problemsOf(
    [
      opening('0.0.0.0', 80, 'EACCES'),
      opening('127.0.0.1', 8080, 'EADDRINUSE'),
      opening('192.0.2.1', 8080, null),
      opening('10.80.1.1', 53, 'EADDRINUSE'),
    ],
    address => address === '10.80.1.1',
  )
  assert.equal(problems, [
    'port 80/tcp is not served by this node: ports below 1024 require root, or: sysctl -w net.ipv4.ip_unprivileged_port_start=80',
    'port 8080/tcp is not served by this node on 127.0.0.1: another process on this machine listens on it',
  ])
})

test('usage is reported at once, then four times per idle timeout, and no longer after the last connection', () => {
  const clock = virtualClock()
  const reportedMs: number[] = []
  const usage = new Usage(clock, () => reportedMs.push(clock.monotonicMs()))
  const sleeper = { name: 'web', afterMs: 40_000 }
  usage.begin(sleeper)
  usage.begin(sleeper)
  usage.end(sleeper)
  clock.advance(25_000)
  usage.end(sleeper)
  clock.advance(100_000)
  assert.equal(reportedMs, [0, 10_000, 20_000, 30_000])
  usage.begin(sleeper)
  assert.is(reportedMs.length, 5)
  usage.wake(sleeper)
  assert.is(reportedMs.length, 5, 'the first report may still be in flight')
  clock.advance(2_000)
  usage.wake(sleeper)
  assert.is(reportedMs.length, 6)
})

test('the PROXY protocol header has the source and destination addresses', () => {
  const signature = '0d0a0d0a000d0a515549540a'
  const v4 = { remoteAddress: '192.0.2.9', remotePort: 258, localAddress: '10.84.1.1', localPort: 80 }
  const addresses = 'c00002090a54010101020050'
  assert.is(proxyHeader(v4).toString('hex'), `${signature}2111000c${addresses}`)
  assert.is(proxyHeader(v4, 'udp').toString('hex'), `${signature}2112000c${addresses}`)
  const mapped = { ...v4, remoteAddress: '::ffff:192.0.2.9', localAddress: '::ffff:10.84.1.1' }
  assert.is(proxyHeader(mapped).toString('hex'), `${signature}2111000c${addresses}`)
  const v6 = { ...v4, remoteAddress: '2001:db8::9', localAddress: '::1' }
  const long = `20010db8${'0'.repeat(22)}09${'0'.repeat(31)}101020050`
  assert.is(proxyHeader(v6).toString('hex'), `${signature}21210024${long}`)
  assert.is(proxyHeader({}).toString('hex'), `${signature}20000000`, 'the client has disconnected')
})

test.run()
