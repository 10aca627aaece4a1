/** Network policies in the userspace proxy, from the replicated state to real sockets. Pods have loopback addresses. */
import { createSocket } from 'node:dgram'
import { createServer, get } from 'node:http'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { InFlight } from '../../../node/async/in-flight.ts'
import { policyOfDocument } from '../../../node/dialects/kubernetes/kinds/networking/network-policy.ts'
import { Balancer } from '../../../node/network/proxy/balancer.ts'
import { Firewall } from '../../../node/network/proxy/firewall.ts'
import { destinationsOf, policyOf } from '../../../node/network/proxy/service-routes.ts'
import { NO_CERTIFICATES } from '../../../node/network/sites/certificates.ts'
import { haproxyInput } from '../../../node/network/sites/haproxy/sites.ts'
import { SiteTable } from '../../../node/network/sites/table.ts'
import { podPoliciesOf, policyLookupOf, type Service, type WorkloadSpec } from '../../../scheduler/index.ts'
import { ask, ProxyWorld, waitForListener } from '../../harness/network/proxy-world.ts'
import { site } from '../../harness/network/site-world.ts'
import { NetworkWorld } from '../../harness/network-world.ts'
import { until } from '../../harness/run-command.ts'
import { id } from '../../unit/scheduler/fixtures.ts'
import { freePort } from '../runtime-ports.ts'

const [DB, FRIEND, OTHER, VIRTUAL] = ['127.80.1.2', '127.80.1.3', '127.80.1.4', '127.84.0.9']
const RANGES = { pods: '127.80.0.0/14', services: '127.84.0.0/16' }

const sockets = new ProxyWorld()
test.after.each(() => sockets.end())

const portOf = (port: number, protocol: 'tcp' | 'udp' = 'tcp') => ({
  name: 'main',
  port,
  targetPort: port,
  protocol,
})

/** `red/db` admits only `red/friend`. */
const worldWith = (port: ReturnType<typeof portOf>, facts: Partial<WorkloadSpec> = {}): NetworkWorld =>
  new NetworkWorld()
    .found('ash')
    .run('red/db', [DB], { allowFrom: ['friend'], service: { ports: [port] }, ...facts })
    .run('red/friend', [FRIEND])
    .run('blue/other', [OTHER])

const sourcesOf = ({ state }: NetworkWorld) => ({
  cluster: () => policyLookupOf(state),
  local: () => podPoliciesOf(state, id('ash')),
})

const viewOf = (world: NetworkWorld) => {
  const view = world.view('ash', { 'red/db': VIRTUAL })
  const services: typeof view.services = JSON.parse(
    JSON.stringify(view.services).replaceAll('"10.8', '"127.8'),
  )
  return { ...view, services, ranges: RANGES, self: { ...view.self, address: '192.0.2.1' } }
}

const putPolicy = (world: NetworkWorld, name: string, spec: object): void => {
  const meaning = policyOfDocument({ spec: { podSelector: {}, ...spec } } as never)
  world.ok({
    type: 'object/Put',
    spec: { type: 'stored', kind: 'networkpolicies', name, ...meaning },
    checkIndex: null,
  })
}

/** The state machine rejects loopback endpoints, so they are stored in 10.0.0.0/8, and `viewOf` maps them back. */
const endpointsAt = (address: string, port: number) => [{ address: address.replace(/^127\./, '10.'), port }]

const putService = (world: NetworkWorld, name: string, service: Partial<Service>): void =>
  void world.ok({ type: 'object/Put', spec: { type: 'service', name, ...service }, checkIndex: null })

const routeOf = (
  world: NetworkWorld,
  name: string,
  kind: 'forService' | 'forSite',
  sources = sourcesOf(world),
) => {
  const [view, firewall] = [viewOf(world), new Firewall(sources)]
  firewall.update(view)
  const service = view.services.find(one => one.name === name)!
  const port = service.ports[0]!
  const policy = { ...policyOf(view, service, port), ...firewall[kind](service, port) }
  return new Balancer(new InFlight(), policy, () => destinationsOf(view, service, port))
}

const admits = (route: Balancer, remoteAddress: string): boolean => !route.denies({ remoteAddress })
const egressTo = (labels: object, port: number) => ({
  policyTypes: ['Egress'],
  egress: [{ to: [{ podSelector: { matchLabels: labels } }], ports: [{ port }] }],
})

test('TCP connections to a virtual IP and a host port obey ingress and egress policies', async () => {
  const { port } = await sockets.pod('db', { host: DB })
  const [world, virtualPort, hostPort] = [worldWith(portOf(port)), port, await freePort()]
  const proxy = sockets.proxy({ policies: sourcesOf(world) })
  proxy.update(viewOf(world))
  await proxy.openPod(
    'db',
    DB,
    [{ name: 'main', owner: 'main', protocol: 'tcp', host: hostPort, container: port }],
    '127.0.0.1',
  )
  await until(
    'the proxy',
    5_000,
    async () => (await ask(virtualPort, 'a', VIRTUAL, FRIEND)) === 'db: a' || null,
  )
  const countReplies = async (client: string) =>
    [await ask(virtualPort, 'a', VIRTUAL, client), await ask(hostPort, 'a', '127.0.0.1', client)].filter(
      response => response === 'db: a',
    ).length
  assert.is(await countReplies(FRIEND), 2)
  assert.is(await countReplies(OTHER), 0)
  assert.is(await countReplies('127.0.0.1'), 2)
  putPolicy(world, 'red/closed', { policyTypes: ['Egress'] })
  assert.is(await countReplies(FRIEND), 0)
})

test('datagrams of a denied client reach no pod', async () => {
  const [pod, friend, other] = [createSocket('udp4'), createSocket('udp4'), createSocket('udp4')]
  const heard: string[] = []
  pod.on('message', message => heard.push(`${message}`))
  try {
    for (const [socket, address] of [
      [pod, DB],
      [friend, FRIEND],
      [other, OTHER],
    ] as const)
      await new Promise<void>(resolve => socket.bind({ address }, resolve))
    const { port } = pod.address()
    const world = worldWith(portOf(port, 'udp'))
    sockets.proxy({ policies: sourcesOf(world) }).update(viewOf(world))
    await until('three datagrams', 10_000, () => {
      other.send('other', port, VIRTUAL)
      friend.send('friend', port, VIRTUAL)
      return heard.length >= 3 || null
    })
    assert.equal(new Set(heard), new Set(['friend']))
  } finally {
    for (const socket of [pod, friend, other]) socket.close()
  }
})

test('a denied client does not wake a workload', async () => {
  const [port, used] = [await freePort(), [] as string[]]
  const world = worldWith(portOf(port), { count: 0, sleepAfterMs: 60_000 })
  const proxy = sockets.proxy({ policies: sourcesOf(world), use: name => used.push(name) })
  proxy.update(viewOf(world))
  await until(
    'the proxy',
    5_000,
    async () => (await ask(port, 'a', VIRTUAL, OTHER)) !== 'ECONNREFUSED' || null,
  )
  assert.equal(used, [])
  await ask(port, 'a', VIRTUAL, FRIEND)
  assert.equal(used, ['red/db'])
})

test('waking a workload is checked against egress policies with the labels and port of its future pod', () => {
  const world = worldWith(portOf(80))
  const sleeper = { allowFrom: ['friend'], sleepAfterMs: 60_000, service: { ports: [portOf(80)] } }
  world.run('red/idle', [], sleeper, { labels: { role: 'idle' } })
  const mayWake = (spec: object): boolean => {
    putPolicy(world, 'red/out', spec)
    return admits(routeOf(world, 'red/idle', 'forService'), FRIEND)
  }
  assert.is(mayWake(egressTo({ role: 'idle' }, 80)), true)
  assert.is(mayWake(egressTo({ role: 'idle' }, 81)), false)
  assert.is(mayWake(egressTo({ role: 'busy' }, 80)), false)
})

test('the policy of a remote pod checks external clients by their address, and admits nodes', () => {
  const world = worldWith(portOf(80))
  putPolicy(world, 'red/office', { ingress: [{ from: [{ ipBlock: { cidr: '198.51.100.0/24' } }] }] })
  const route = routeOf(world, 'red/db', 'forService', { ...sourcesOf(world), local: () => [] })
  for (const client of ['198.51.100.7', '::ffff:198.51.100.7', FRIEND, '127.80.2.1', '192.0.2.1'])
    assert.ok(admits(route, client), client)
  for (const client of ['203.0.113.7', '2001:db8::1', OTHER, '127.80.1.99', ''])
    assert.not.ok(admits(route, client), client)
})

test('a client is routed only to the pods of a service that admit it', () => {
  const world = worldWith(portOf(80))
  const selector = [{ attribute: 'none', operator: '!=', values: ['x'], hard: true, weight: 1 }] as const
  putService(world, 'red/all', { selector, ports: [portOf(80)] })
  const route = routeOf(world, 'red/all', 'forService')
  assert.is(route.targets.length, 2)
  for (let turn = 0; turn < 4; turn++) assert.is(route.pick({ remoteAddress: OTHER }, 0)?.address, FRIEND)
})

test("without policies, a client's address is not even read", () => {
  const world = new NetworkWorld().found('ash').run('red/db', [DB], { service: { ports: [portOf(80)] } })
  const route = routeOf(world, 'red/db', 'forService')
  const client = {
    get remoteAddress(): string {
      throw new Error('this costs a system call')
    },
  }
  assert.not.ok(route.denies(client), 'the client is admitted')
  assert.is(route.pick(client, 0)?.address, DB)
})

test("a manual endpoint cannot use the node's access to reach a protected pod", async () => {
  const world = worldWith(portOf(80))
  const routeTo = (name: string, address: string, kind: 'forService' | 'forSite'): Balancer => {
    putService(world, name, { ports: [portOf(80)], externalEndpoints: endpointsAt(address, 80) })
    return routeOf(world, name, kind)
  }
  for (const address of [DB, VIRTUAL, '127.80.1.1', '127.80.1.99'])
    for (const kind of ['forService', 'forSite'] as const)
      for (const client of [OTHER, '192.0.2.1', '203.0.113.7'])
        assert.not.ok(admits(routeTo('blue/door', address, kind), client), `${kind} ${client} ${address}`)
  assert.ok(admits(routeTo('blue/door', DB, 'forService'), FRIEND), 'a client that the policy admits')
  for (const [name, address] of [
    ['red/door', DB],
    ['red/door', VIRTUAL],
    ['blue/door', FRIEND],
    ['blue/door', '198.51.100.7'],
  ] as const)
    assert.ok(admits(routeTo(name, address, 'forSite'), OTHER), `${name} ${address}`)

  const entry = { site: site('door.test', 'blue/door'), route: routeTo('blue/door', DB, 'forSite') }
  const { sites } = await haproxyInput(new SiteTable([entry]), NO_CERTIFICATES)
  assert.equal(
    sites.map(({ targets }) => targets),
    [null],
    'HAProxy forwards to the built-in proxy',
  )
})

test('a site reaches a protected pod only from the namespace of that pod', async () => {
  const server = createServer((_request, response) => response.end('secret'))
  await new Promise<void>(resolve => server.listen(0, '0.0.0.0', resolve))
  const { port } = server.address() as { port: number }
  const world = worldWith(portOf(port))
  const ports = [portOf(port)]
  putService(world, 'blue/endpoint', { ports, externalEndpoints: endpointsAt(DB, port) })
  // 0x7f500102 is the pod's address.
  putService(world, 'blue/number', { ports, externalName: '0x7f500102' })
  putService(world, 'red/number', { ports, externalName: '0x7f500102' })
  for (const name of ['alias', 'blue/alias']) putService(world, name, { ports, externalName: 'localhost' })
  const statuses = {
    'red/db': 200,
    'red/number': 200,
    alias: 200,
    'blue/endpoint': 503,
    'blue/number': 503,
    'blue/alias': 503,
  }
  const hostOf = (name: string): string => `${name.replace('/', '.')}.test`
  const sitePorts = { http: await freePort(), https: await freePort() }
  const proxy = sockets.proxy({
    policies: sourcesOf(world),
    sites: { ports: sitePorts, certificates: () => NO_CERTIFICATES },
  })
  try {
    proxy.update({ ...viewOf(world), sites: Object.keys(statuses).map(name => site(hostOf(name), name)) })
    await waitForListener(proxy, sitePorts.http)
    for (const [name, expected] of Object.entries(statuses)) {
      const options = {
        host: '127.0.0.1',
        port: sitePorts.http,
        headers: { host: hostOf(name) },
        agent: false,
      }
      const status = await new Promise(resolve =>
        get(options, response => resolve(response.resume().statusCode)),
      )
      assert.is(status, expected, name)
    }
  } finally {
    server.closeAllConnections()
    server.close()
  }
})

test('an ExternalName is checked by the address that it resolves to', async () => {
  const world = worldWith(portOf(80))
  const resolve = (name: string, host: string): Promise<unknown> => {
    putService(world, name, { ports: [portOf(80)], externalName: 'db.example.test' })
    const { lookup } = routeOf(world, name, 'forSite').policy.resolver!
    // An IP address resolves to itself, without a name server.
    return new Promise(done => lookup(host, {}, (error, address) => done(error === null ? address : null)))
  }
  for (const host of [DB, `::ffff:${DB}`, VIRTUAL, '::1', '0.0.0.0'])
    assert.is(await resolve('blue/alias', host), null, host)
  assert.is(await resolve('red/alias', DB), DB)
  assert.is(await resolve('blue/alias', '198.51.100.7'), '198.51.100.7')
})

test.run()
