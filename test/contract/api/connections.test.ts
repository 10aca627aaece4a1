/** Connections without a request are closed, and no address can use up all of them. */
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

const test = suite('api connections')
test.after.each(closeAll)

/** Never ends its own side. */
const open = (port: number, localAddress: string): Promise<Socket> =>
  new Promise((resolve, reject) => {
    const socket = connect({ host: '127.0.0.1', port, localAddress, allowHalfOpen: true })
    socket.once('connect', () => resolve(socket))
    socket.once('error', reject)
  })

/** The limits of the node's server, with less time for headers. */
const impatientServer = (): Server =>
  createServer({ ...SERVER_LIMITS, headersTimeout: 100, connectionsCheckingInterval: 50 })

test('only the headers of a request have a time limit of the server', async () => {
  const server = impatientServer()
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
    let refusal = ''
    for await (const chunk of slowHeaders) refusal += String(chunk)
    assert.match(refusal, /^HTTP\/1\.1 408 /)
    slowBody.end('b')
    let answer = ''
    for await (const chunk of slowBody) answer += String(chunk)
    assert.match(answer, /^HTTP\/1\.1 200 [\s\S]*2$/, 'its body took longer than headers may')
  } finally {
    server.close()
  }
})

test('a connection without a request is closed with status 408', async () => {
  const server = impatientServer()
  limitConnections(server, {
    clock: systemClock(),
    incidents: new ThrottledWarnings(silentLog),
    errorReply: thrown => json({ message: messageOf(thrown) }),
  })
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  try {
    const socket = await open((server.address() as AddressInfo).port, '127.0.0.1')
    let answer = ''
    for await (const chunk of socket) answer += String(chunk)
    assert.match(answer, /^HTTP\/1\.1 408 /)
    const sinceMs = performance.now()
    while (await new Promise(resolve => server.getConnections((_, count) => resolve(count > 0)))) {
      assert.ok(performance.now() - sinceMs < 5_000, 'the place is free again')
      await new Promise(resolve => setTimeout(resolve, 20))
    }
    socket.destroy()
  } finally {
    server.close()
  }
})

test('one address cannot use up all connections, and may connect again when some are closed', async () => {
  const { remote } = await startApiCluster()
  const silent: Socket[] = []
  const status = (localAddress: string) =>
    ask({ ...remote, localAddress }, '/tutti/v1/status').then(
      answer => answer.status,
      () => null,
    )
  try {
    for (let count = 0; count < 512; count++) silent.push(await open(remote.port, '127.0.0.1'))
    assert.is(await status('127.0.0.1'), null, 'it has as many as it may have')
    assert.is(await status('127.0.0.2'), 401, 'another address is heard')
    for (const socket of silent.splice(0, silent.length - CONNECTIONS_PER_IP_MAX / 2)) socket.destroy()
    const sinceMs = performance.now()
    while ((await status('127.0.0.1')) === null) assert.ok(performance.now() - sinceMs < 5_000)
  } finally {
    for (const socket of silent) socket.destroy()
  }
})

test('a reply tells how long its idle connection stays open', async () => {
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
  socket.write('GET /brief HTTP/1.1\r\nhost: localhost\r\n\r\n')
  let answeredMs = 0
  let answer = ''
  for await (const chunk of socket) {
    answeredMs ||= performance.now()
    answer += String(chunk)
  }
  assert.match(answer, /^HTTP\/1\.1 200 /)
  const idleMs = performance.now() - answeredMs
  assert.ok(idleMs > 900 && idleMs < SERVER_LIMITS.keepAliveTimeout!, `closed after ${idleMs} ms`)
})

test('the limit counts IPv4 addresses, and networks of 64 bits in IPv6', () => {
  const places = ['10.0.0.1', '::ffff:10.0.0.1', '2001:db8::1', '2001:db8:0:0:9:8:7:6', '2001:db8:0:1::1']
  assert.equal(
    places.map(remoteAddress => clientKeyOf({ remoteAddress } as Socket)),
    ['10.0.0.1', '10.0.0.1', '2001:db8:0:0::/64', '2001:db8:0:0::/64', '2001:db8:0:1::/64'],
  )
  assert.is(clientKeyOf({} as Socket), null, 'the unix socket')
})

test.run()
