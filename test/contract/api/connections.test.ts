/** Connections that send no request are closed, and no IP address can exhaust the connection limit. */
import { createServer, type Server } from 'node:http'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DialectFactory } from '../../../node/api/dialect.ts'
import { CONNECTIONS_PER_IP_MAX, clientKeyOf, limitConnections } from '../../../node/api/http/connections.ts'
import { SERVER_LIMITS } from '../../../node/api/http/server.ts'
import { VIEWER } from '../../../node/api/operations/operation.ts'
import { empty, json } from '../../../node/api/requests/reply.ts'
import { route } from '../../../node/api/requests/route.ts'
import { systemClock } from '../../../node/async/clock.ts'
import { messageOf } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { ThrottledWarnings } from '../../../node/diagnostics/throttled-warnings.ts'
import { DIALECTS } from '../../../node/dialects/dialects.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { until } from '../../harness/run-command.ts'

const test = suite('api connections')
test.after.each(closeAll)

/** Opens a socket that stays half-open when the server closes its side. */
const open = (port: number, localAddress: string): Promise<Socket> =>
  new Promise((resolve, reject) => {
    const socket = connect({ host: '127.0.0.1', port, localAddress, allowHalfOpen: true })
    socket.once('connect', () => resolve(socket))
    socket.once('error', reject)
  })

/** A server with the daemon's limits, but a shorter header timeout. */
const createShortTimeoutServer = (): Server =>
  createServer({ ...SERVER_LIMITS, headersTimeout: 100, connectionsCheckingInterval: 50 })

test('the server timeout applies to request headers, not to the body', async () => {
  const server = createShortTimeoutServer()
  // The short timeout applies only once the server has read what both clients sent.
  const { headersTimeout } = server
  server.headersTimeout = 0
  const accepted: Socket[] = []
  server.on('connection', socket => accepted.push(socket))
  server.on('request', async (request, response) => {
    let bytes = 0
    for await (const chunk of request) bytes += (chunk as Buffer).byteLength
    response.end(String(bytes))
  })
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  try {
    const { port } = server.address() as AddressInfo
    const slowBody = await open(port, '127.0.0.1')
    slowBody.write('POST / HTTP/1.1\r\nhost: x\r\nconnection: close\r\ncontent-length: 2\r\n\r\na')
    const slowHeaders = await open(port, '127.0.0.1')
    slowHeaders.write('POST / HTTP/1.1\r\nhost: x\r\n')
    const isRead = () => accepted.filter(({ bytesRead }) => bytesRead > 0).length === 2 || null
    await until('the server to read from both clients', 30_000, isRead)
    server.headersTimeout = headersTimeout
    let refusal = ''
    for await (const chunk of slowHeaders) refusal += String(chunk)
    assert.match(refusal, /^HTTP\/1\.1 408 /)
    slowBody.end('b')
    let reply = ''
    for await (const chunk of slowBody) reply += String(chunk)
    assert.match(reply, /^HTTP\/1\.1 200 [\s\S]*2$/, 'a body may take longer than the header timeout')
  } finally {
    server.close()
  }
})

test('a connection without a request is closed with status 408', async () => {
  const server = createShortTimeoutServer()
  limitConnections(server, {
    clock: systemClock(),
    incidents: new ThrottledWarnings(silentLog),
    errorReply: thrown => json({ message: messageOf(thrown) }),
  })
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  try {
    const socket = await open((server.address() as AddressInfo).port, '127.0.0.1')
    let reply = ''
    for await (const chunk of socket) reply += String(chunk)
    assert.match(reply, /^HTTP\/1\.1 408 /)
    const sinceMs = performance.now()
    while (await new Promise(resolve => server.getConnections((_, count) => resolve(count > 0)))) {
      assert.ok(performance.now() - sinceMs < 5_000, 'the server releases the connection')
      await new Promise(resolve => setTimeout(resolve, 20))
    }
    socket.destroy()
  } finally {
    server.close()
  }
})

test('one IP address cannot exhaust the connection limit, and may reconnect after closing some', async () => {
  const { remote } = await startApiCluster()
  const idle: Socket[] = []
  const status = (localAddress: string) =>
    ask({ ...remote, localAddress }, '/tutti/v1/status').then(
      reply => reply.status,
      () => null,
    )
  try {
    for (let count = 0; count < 512; count++) idle.push(await open(remote.port, '127.0.0.1'))
    assert.is(await status('127.0.0.1'), null, 'the address is at its limit')
    assert.is(await status('127.0.0.2'), 401, 'another address is served')
    for (const socket of idle.splice(0, idle.length - CONNECTIONS_PER_IP_MAX / 2)) socket.destroy()
    const sinceMs = performance.now()
    while ((await status('127.0.0.1')) === null) assert.ok(performance.now() - sinceMs < 5_000)
  } finally {
    for (const socket of idle) socket.destroy()
  }
})

test('the Keep-Alive header of a response sets the idle timeout of its connection', async () => {
  const dialect: DialectFactory = () => ({
    name: 'brief',
    owns: ({ path }) => path === '/brief',
    mount: routes =>
      routes.add(
        route('GET', '/brief', VIEWER, () => ({ ...empty(200), headers: { 'keep-alive': 'timeout=1' } })),
      ),
    errorReply: () => empty(500),
  })
  const { local } = await startApiCluster(['ash'], {}, [...DIALECTS, dialect])
  const socket = connect((local as { readonly socketPath: string }).socketPath)
  // The server starts its timer before the client reads the response.
  const askedMs = performance.now()
  socket.write('GET /brief HTTP/1.1\r\nhost: localhost\r\n\r\n')
  let repliedMs = 0
  let reply = ''
  for await (const chunk of socket) {
    repliedMs ||= performance.now()
    reply += String(chunk)
  }
  assert.match(reply, /^HTTP\/1\.1 200 /)
  const idleMs = performance.now() - repliedMs
  assert.ok(
    performance.now() - askedMs > 900 && idleMs < SERVER_LIMITS.keepAliveTimeout!,
    `closed after ${idleMs} ms`,
  )
})

test('the limit applies per IPv4 address and per IPv6 /64', () => {
  const addresses = ['10.0.0.1', '::ffff:10.0.0.1', '2001:db8::1', '2001:db8:0:0:9:8:7:6', '2001:db8:0:1::1']
  assert.equal(
    addresses.map(remoteAddress => clientKeyOf({ remoteAddress } as Socket)),
    ['10.0.0.1', '10.0.0.1', '2001:db8:0:0::/64', '2001:db8:0:0::/64', '2001:db8:0:1::/64'],
  )
  assert.is(clientKeyOf({} as Socket), null, 'the unix socket')
})

test.run()
