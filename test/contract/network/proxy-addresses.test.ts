/**
 * Virtual IPs, host ports and UDP in the userspace proxy, with real sockets. Loopback addresses represent the cluster's
 * addresses.
 */
import { createSocket } from 'node:dgram'
import { createServer } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Failure } from '../../../node/diagnostics/errors.ts'
import type { PodPort } from '../../../scheduler/index.ts'
import {
  ask,
  askUdp,
  endpoint,
  ProxyWorld,
  viewOf,
  waitForListener,
} from '../../harness/network/proxy-world.ts'
import { until } from '../../harness/run-command.ts'
import { freePort } from '../runtime-ports.ts'

const world = new ProxyWorld()
test.after.each(() => world.end())

const hostPort = (host: number, container: number, protocol: 'tcp' | 'udp' = 'tcp'): PodPort => ({
  name: 'main',
  owner: 'main',
  container,
  host,
  protocol,
})

test('a port published on all addresses does not capture the virtual IPs of other services', async () => {
  const [one, two, port] = [await world.pod('one'), await world.pod('two'), await freePort()]
  const [web, db] = [endpoint('one', one.port), endpoint('two', two.port)]
  const services = [{ name: 'db', port, address: '127.84.0.2', endpoints: [db] }]
  const proxy = world.proxy()
  proxy.update(viewOf(services, { pods: 'addresses' }))
  await until('the virtual IP', 5_000, async () =>
    (await ask(port, 'hello', '127.84.0.2')) === 'two: hello' ? true : null,
  )
  assert.is(await ask(port, 'hello', '127.84.0.3'), 'ECONNREFUSED')
  proxy.update(
    viewOf([...services, { name: 'web', nodePort: port, endpoints: [web] }], { pods: 'addresses' }),
  )
  await until('the published port', 5_000, async () => ((await ask(port)) === 'one: hello' ? true : null))
  assert.is(await ask(port, 'hello', '127.84.0.2'), 'two: hello')
  assert.is(await ask(port, 'hello', '127.84.0.3'), 'ECONNRESET')
  proxy.update(viewOf(services, { pods: 'addresses' }))
  await until('the virtual IP to be bound again', 5_000, async () =>
    (await ask(port, 'hello', '127.84.0.2')) === 'two: hello' ? true : null,
  )
  assert.is(await ask(port), 'ECONNREFUSED')
})

test('if another process holds a service port on all addresses, kernel rules redirect to a fallback port', async () => {
  const [one, other] = [await world.pod('one'), await world.pod('other', { host: '0.0.0.0' })]
  const proxy = world.proxy()
  const service = { port: other.port, address: '127.84.0.2', endpoints: [endpoint('one', one.port)] }
  proxy.update(viewOf([service], { pods: 'addresses', services: 'kernel' }))
  const [detour] = await until('the fallback port', 5_000, () =>
    proxy.detours().length > 0 ? proxy.detours() : null,
  )
  const target = detour!.ports[0]!.endpoints[0]!.own!
  assert.equal([detour!.address, detour!.ports[0]!.port], ['127.84.0.2', other.port])
  assert.is(await ask(target.port, 'hello', target.address), 'one: hello')
  assert.equal(proxy.problems(), [])
  await other.stop()
  await until('the service port to be bound', 5_000, async () =>
    (await ask(other.port, 'hello', '127.84.0.2')) === 'one: hello' ? true : null,
  )
  assert.equal(proxy.detours(), [])
})

test('host ports route to the pod’s address, and no other pod or proxy can take them', async () => {
  const port = await freePort()
  const pod = await world.pod('own', { host: '127.80.0.2' })
  const udp = await world.udpPod('own')
  const proxy = world.proxy()
  const ports = [hostPort(port, pod.port)]
  await proxy.openPod('a', '127.80.0.2', ports, '127.0.0.1')
  assert.is(await ask(port), 'own: hello')
  const refused = async (opening: Promise<void>): Promise<unknown> =>
    opening.then(
      () => 'opened',
      (failure: Failure) => [failure.code, failure.facts.port],
    )
  assert.equal(await refused(proxy.openPod('b', '127.80.0.3', ports, '127.0.0.1')), ['E_PORT_IN_USE', port])
  assert.equal(await refused(world.proxy().openPod('c', '127.80.0.3', ports, '127.0.0.1')), [
    'E_PORT_IN_USE',
    port,
  ])
  await proxy.closePod('a')
  assert.is(await ask(port), 'ECONNREFUSED')
  await proxy.openPod('b', '127.0.0.1', [hostPort(port, udp.port, 'udp')], '127.0.0.1')
  assert.is(await askUdp(port), 'own: hello from 127.0.0.1')
})

test('a pod with a port conflict holds none of its ports', async () => {
  const [free, taken] = [await freePort(), await freePort()]
  const other = createServer()
  await new Promise<void>(resolve => other.listen(taken, '127.0.0.1', resolve))
  const proxy = world.proxy()
  const ports = [hostPort(free, 80), hostPort(taken, 81)]
  const failure = await proxy
    .openPod('a', '127.80.0.2', ports, '127.0.0.1')
    .catch((thrown: Failure) => thrown)
  assert.is(failure?.code, 'E_PORT_IN_USE')
  assert.is(await ask(free), 'ECONNREFUSED')
  assert.equal(proxy.problems(), [])
  await new Promise(resolve => other.close(resolve))
})

test('UDP: a client sticks to its pod until the pod is removed, and replies come from the address it called', async () => {
  const [one, two, port] = [await world.udpPod('one'), await world.udpPod('two'), await freePort()]
  const proxy = world.proxy()
  const service = { protocol: 'udp', port, nodePort: port, address: '127.84.0.2' } as const
  const view = (...pods: readonly Parameters<typeof endpoint>[]) =>
    viewOf([{ ...service, endpoints: pods.map(pod => endpoint(...pod)) }], { pods: 'addresses' })
  proxy.update(view())
  await waitForListener(proxy, port, 'udp')
  const early = askUdp(port)
  proxy.update(view(['one', one.port]))
  assert.is(await early, 'one: hello from 127.0.0.1')
  assert.is(await askUdp(port, 'hello', '127.84.0.2'), 'one: hello from 127.84.0.2')

  const client = createSocket('udp4')
  const replies: string[] = []
  client.on('message', reply => replies.push(`${reply}`))
  const send = async (text: string): Promise<string | undefined> => {
    const before = replies.length
    client.send(text, port, '127.0.0.1')
    await until(`a reply to ${text}`, 5_000, () => replies.length > before || null)
    return replies.at(-1)
  }
  assert.is(await send('1'), 'one: 1')
  proxy.update(view(['two', two.port], ['one', one.port]))
  assert.equal([await send('2'), await send('3')], ['one: 2', 'one: 3'])
  proxy.update(view(['two', two.port]))
  assert.is(await send('4'), 'two: 4')
  client.close()
})

test.run()
