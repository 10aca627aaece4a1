/** The userspace TCP proxy as clients of a published port see it, with real sockets. */
import { connect } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { RETRY_MS } from '../../../node/network/proxy/connection.ts'
import type { NodeId } from '../../../scheduler/index.ts'
import { ask, endpoint, ProxyWorld, viewOf, waitForListener } from '../../harness/network/proxy-world.ts'
import { until } from '../../harness/run-command.ts'
import { freePort } from '../runtime-ports.ts'

const world = new ProxyWorld()
test.after.each(() => world.end())

test('connections are balanced over all pods, and a pod that refuses them is skipped', async () => {
  const [one, two, nodePort] = [await world.pod('one'), await world.pod('two'), await freePort()]
  const [gone, here] = [endpoint('gone', await freePort()), endpoint('one', one.port)]
  const web = world.proxy()
  web.update(viewOf([{ nodePort, endpoints: [here, gone, endpoint('two', two.port)] }]))
  await waitForListener(web, nodePort)
  const replies = []
  for (let count = 0; count < 6; count++) replies.push(await ask(nodePort))
  assert.equal(new Set(replies), new Set(['one: hello', 'two: hello']))
  assert.equal(web.problems(), [])
})

test('a connection stays open when its pod leaves the service, and new ones go to another pod', async () => {
  const [one, two, nodePort] = [await world.pod('one'), await world.pod('two'), await freePort()]
  const web = world.proxy()
  web.update(viewOf([{ nodePort, endpoints: [endpoint('one', one.port)] }]))
  await waitForListener(web, nodePort)
  const client = connect(nodePort, '127.0.0.1')
  const received: string[] = []
  client.on('data', text => received.push(`${text}`))
  client.write('first')
  await until('the first reply', 5_000, () => received.length === 1 || null)
  assert.is(web.connectionsOf('one'), 1)
  web.update(viewOf([{ nodePort, endpoints: [endpoint('two', two.port)] }]))
  assert.is(await ask(nodePort), 'two: hello')
  client.write('second')
  await until('the second reply', 5_000, () => received.length === 2 || null)
  assert.equal(received, ['one: first', 'one: second'])
  client.end()
  await until('the connection to close', 5_000, () => web.connectionsOf('one') === 0 || null)
})

test('half-close is forwarded, and a slow reader applies backpressure to the writer', async () => {
  const size = 64 * 1024 * 1024
  let taken = 0
  const big = await world.pod('big', {}, socket => {
    socket.resume()
    // Responds after the client has closed its side.
    socket.on('end', () => {
      const chunk = Buffer.alloc(64 * 1024, 7)
      for (let sent = 0; sent < size; sent += chunk.length)
        socket.write(chunk, () => {
          taken += chunk.length
        })
      socket.end()
    })
  })
  const nodePort = await freePort()
  const web = world.proxy()
  web.update(viewOf([{ nodePort, endpoints: [endpoint('big', big.port)] }]))
  await waitForListener(web, nodePort)
  const client = connect({ port: nodePort, host: '127.0.0.1', allowHalfOpen: true })
  client.end('question')
  let before = 0
  await until('backpressure to stall the pod', 10_000, () => {
    const isStalled = taken > 0 && taken === before
    before = taken
    return isStalled || null
  })
  assert.ok(taken < size / 2, `the pod could send ${taken} bytes to a client that reads nothing`)
  let count = 0
  let isRight = true
  for await (const chunk of client) {
    count += chunk.length
    isRight &&= chunk[0] === 7 && chunk.at(-1) === 7
  }
  assert.equal([count, isRight], [size, true])
})

test('a connection reset by the pod is forwarded to the client', async () => {
  const one = await world.pod('one', {}, socket => void socket.on('data', () => socket.resetAndDestroy()))
  const nodePort = await freePort()
  const web = world.proxy()
  web.update(viewOf([{ nodePort, endpoints: [endpoint('one', one.port)] }]))
  await waitForListener(web, nodePort)
  assert.is(await ask(nodePort), 'ECONNRESET')
})

test('connections to a dead node are reset, and the others stay open', async () => {
  const [one, two, nodePort] = [await world.pod('one'), await world.pod('two'), await freePort()]
  const endpoints = [endpoint('one', one.port), endpoint('two', two.port, 'birch')]
  const view = viewOf([{ nodePort, endpoints }])
  const birch = { ...view.self, id: 'birch' as NodeId, name: 'birch' }
  const web = world.proxy()
  web.update({ ...view, others: [birch] })
  await waitForListener(web, nodePort)
  const ends: string[] = []
  const clients = [1, 2].map(() => {
    const client = connect(nodePort, '127.0.0.1')
    client.on('error', error => ends.push((error as NodeJS.ErrnoException).code ?? ''))
    return client
  })
  await until('both pods to be in use', 5_000, () => one.sockets.size + two.sockets.size === 2 || null)
  web.update({ ...view, others: [{ ...birch, isAlive: false }] })
  await until('one connection to be reset', 5_000, () => ends.length > 0 || null)
  assert.equal([ends, one.sockets.size], [['ECONNRESET'], 1])
  for (const client of clients) client.destroy()
})

test('a request in flight completes during shutdown', async () => {
  const nodePort = await freePort()
  const replies: (() => void)[] = []
  const slow = await world.pod('slow', {}, socket => {
    socket.on('data', () => replies.push(() => socket.write('at last')))
  })
  const web = world.proxy()
  web.update(viewOf([{ nodePort, endpoints: [endpoint('slow', slow.port)] }]))
  await waitForListener(web, nodePort)
  const reply = ask(nodePort)
  await until('the request', 5_000, () => replies.length > 0 || null)
  const stopped = web.stop()
  assert.is(await ask(nodePort), 'ECONNREFUSED')
  for (const say of replies) say()
  assert.is(await reply, 'at last')
  await stopped
})

test('a response is delivered in full when the pod has closed and the client keeps writing', async () => {
  const [nodePort, size] = [await freePort(), 32 * 1024]
  let isClosed = false
  const pod = await world.pod('one', {}, socket => {
    socket.once('data', () => socket.end(Buffer.alloc(size, 7), () => socket.destroy()))
    socket.on('close', () => {
      isClosed = true
    })
  })
  const web = world.proxy()
  web.update(viewOf([{ nodePort, endpoints: [endpoint('one', pod.port)] }]))
  await waitForListener(web, nodePort)
  const client = connect({ port: nodePort, host: '127.0.0.1', allowHalfOpen: true })
  client.write('question')
  await until('the pod to close', 5_000, () => isClosed || null)
  await until('the proxy to release the pod', 5_000, () => {
    client.write('more')
    return web.connectionsOf('one') === 0 || null
  })
  let count = 0
  for await (const chunk of client) count += chunk.length
  assert.is(count, size)
})

test('a service can route to an external name', async () => {
  const [nodePort, one] = [await freePort(), await world.pod('one')]
  const web = world.proxy()
  const view = viewOf([{ nodePort, endpoints: [], externalName: 'localhost' }])
  const services = view.services.map(service => ({
    ...service,
    ports: service.ports.map(port => ({ ...port, targetPort: one.port })),
  }))
  web.update({ ...view, services })
  await waitForListener(web, nodePort)
  assert.is(await ask(nodePort), 'one: hello')
})

test('the PROXY protocol header precedes the data if the service enables it', async () => {
  const nodePort = await freePort()
  const received: Buffer[] = []
  const pod = await world.pod('one', {}, socket => {
    socket.on('data', data => {
      received.push(data)
      if (Buffer.concat(received).includes('hello')) socket.write('thanks')
    })
  })
  const web = world.proxy()
  const endpoints = [endpoint('one', pod.port)]
  web.update(viewOf([{ nodePort, endpoints, spec: { sendsProxyHeader: true } }]))
  await waitForListener(web, nodePort)
  assert.is(await ask(nodePort), 'thanks')
  const [signature, localhost] = ['0d0a0d0a000d0a515549540a2111000c', '7f000001']
  const text = Buffer.concat(received).toString('hex')
  const to = nodePort.toString(16).padStart(4, '0')
  const hello = Buffer.from('hello').toString('hex')
  assert.match(text, new RegExp(`^${signature}${localhost}${localhost}[0-9a-f]{4}${to}${hello}$`))
})

test('200 connections to a workload scaled to zero wait for its pod, and wake it exactly once', async () => {
  const nodePort = await freePort()
  const uses: string[] = []
  // Time stands still, because the proxy repeats a wake-up request after two seconds.
  const clock = { ...systemClock(), monotonicMs: () => 0 }
  const web = world.proxy({ clock, use: name => uses.push(name) })
  const service = { nodePort, sleeper: 'web', sleepAfterMs: 600_000 }
  web.update(viewOf([{ ...service, endpoints: [] }]))
  await waitForListener(web, nodePort)
  const replies = Promise.all(Array.from({ length: 200 }, () => ask(nodePort)))
  await until('the wake-up request', 5_000, () => uses.length > 0 || null)
  // Many servers have a small backlog. The kernel would drop most of 200 simultaneous connections, and retry them
  // seconds later.
  const one = await world.pod('one', { backlog: 5 })
  web.update(viewOf([{ ...service, endpoints: [endpoint('one', one.port)] }]))
  assert.equal(new Set(await replies), new Set(['one: hello']))
  assert.equal(uses, ['web'])
})

test('a connection is retried when a pod is ready before it listens', async () => {
  const [nodePort, port] = [await freePort(), await freePort()]
  const clock = systemClock()
  let refusals = 0
  const after = (delayMs: number, action: () => void) => {
    if (delayMs === RETRY_MS) refusals++
    return clock.after(delayMs, action)
  }
  const web = world.proxy({ clock: { ...clock, after } })
  web.update(viewOf([{ nodePort, endpoints: [endpoint('late', port)] }]))
  await waitForListener(web, nodePort)
  const reply = ask(nodePort)
  await until('a refused connection', 5_000, () => refusals > 0 || null)
  await world.pod('late', { port })
  assert.is(await reply, 'late: hello')
})

test('queued connections are reset when their service is removed', async () => {
  const nodePort = await freePort()
  const web = world.proxy()
  web.update(viewOf([{ nodePort, endpoints: [] }]))
  await waitForListener(web, nodePort)
  const client = connect(nodePort, '127.0.0.1')
  const ended = new Promise(resolve => client.on('error', resolve))
  await new Promise<void>(resolve => client.on('connect', resolve))
  await until('the connection to be accepted', 5_000, () => client.readyState === 'open' || null)
  web.update(viewOf([]))
  assert.match(String(await ended), 'ECONNRESET')
  assert.is(await ask(nodePort), 'ECONNREFUSED')
})

test('a port held by another process is reported, and bound once it is free', async () => {
  const [one, other] = [await world.pod('one'), await world.pod('other')]
  const web = world.proxy()
  web.update(viewOf([{ nodePort: other.port, endpoints: [endpoint('one', one.port)] }]))
  await until('the problem', 5_000, () => web.problems().length > 0 || null)
  // The address appears only if the host has other addresses, on which the port is served.
  const refused = `port ${other.port}/tcp is not served by this node( on 127.0.0.1)?: another process`
  assert.match(web.problems()[0] ?? '', new RegExp(refused))
  assert.not(web.holds(other.port, 'tcp'))
  await other.stop()
  await waitForListener(web, other.port)
  assert.equal(web.problems(), [])
  assert.is(await ask(other.port), 'one: hello')
})

test('nodes on one host share a port: each binds its own address, and the shared address fails over', async () => {
  const [one, nodePort] = [await world.pod('one'), await freePort()]
  const services = [{ nodePort, endpoints: [endpoint('one', one.port)] }]
  const nodes = ['127.0.66.1', '127.0.66.2'].map(address => {
    const node = world.proxy()
    node.update(viewOf(services, { address }))
    return { node, address }
  })
  for (const { address } of nodes)
    await until(`a reply from ${address}`, 5_000, async () =>
      (await ask(nodePort, 'hello', address)) === 'one: hello' ? true : null,
    )
  assert.is(await ask(nodePort), 'one: hello')
  assert.equal(
    nodes.flatMap(({ node }) => node.problems()),
    [],
  )
  for (const { node } of nodes.slice(0, 1)) await node.stop()
  assert.is(await ask(nodePort, 'hello', '127.0.66.1'), 'ECONNREFUSED')
  await until('the second node to take over', 5_000, async () => {
    return (await ask(nodePort)) === 'one: hello' ? true : null
  })
})

test.run()
