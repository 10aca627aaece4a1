/** What the HTTP server offers to every dialect: bytes in both directions, parameters, headers, HEAD, errors and takeovers. */
import { once } from 'node:events'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { connect as connectTo } from 'node:net'
import type { Duplex } from 'node:stream'
import { type ConnectionOptions, connect } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DIALECTS } from '../../../node/dialects/dialects.ts'
import { createApi } from '../../../node/lifecycle/create-api.ts'
import {
  type ApiCluster,
  bearer,
  closeAll,
  optionsFor,
  startApiCluster,
} from '../../harness/api/api-cluster.ts'
import { ask, raw, upload } from '../../harness/api/client.ts'
import { echoDialect } from '../../harness/api/echo-dialect.ts'

const test = suite('http server')
test.after.each(closeAll)

const start = (names = ['ash']): Promise<ApiCluster> => startApiCluster(names, {}, [...DIALECTS, echoDialect])

type Seen = {
  readonly method: string
  readonly name: string
  readonly query: Readonly<Record<string, string>>
  readonly parameters: Readonly<Record<string, readonly string[]>>
  readonly headers: Readonly<Record<string, string>>
}

test('routes get all values of a parameter, long names with slashes, and headers without credentials', async () => {
  const { remote, tokenFor } = await start()
  const name = `team/${'x'.repeat(1_000)}`
  const token = await tokenFor('viewer')
  const { headers } = bearer(token)
  const answer = await ask(remote, `/echo/request/${encodeURIComponent(name)}?command=ls&command=-l&empty=`, {
    headers: { ...headers, 'X-Registry-Auth': 'abc', cookie: 'a=b' },
  })
  const seen = answer.json<Seen>()
  assert.is(seen.name, name)
  assert.equal(seen.parameters, { command: ['ls', '-l'], empty: [''] })
  assert.equal(seen.query, { command: '-l', empty: '' })
  assert.is(seen.headers['x-registry-auth'], 'abc')
  assert.not.ok(answer.text.includes(token.slice(-8)), 'the token ends at the server')
  assert.is(seen.headers.cookie, undefined)
})

test('bodies of any bytes are unchanged in both directions', async () => {
  const { local } = await start()
  const all = Uint8Array.from({ length: 256 }, (_, byte) => byte)
  assert.equal([...(await upload(local, '/echo/bytes', [all]))], [...all])
  assert.equal([...(await upload(local, '/echo/bytes', []))], [])
})

test('HEAD returns the head of GET, unless it has its own route', async () => {
  const { local } = await start()
  const get = await ask(local, '/echo/binary')
  const head = await ask(local, '/echo/binary', { method: 'HEAD' })
  assert.equal([head.status, head.text, head.headers['content-length']], [200, '', '4'])
  assert.is(get.headers['content-length'], '4')
  assert.is((await ask(local, '/echo/bytes', { method: 'HEAD' })).status, 204)
  const stream = await ask(local, '/tutti/v1/events?follow=1', { method: 'HEAD' })
  assert.equal([stream.status, stream.text], [200, ''], 'a stream ends with its head')
})

test('errors have the form of their API, also for unknown paths and callers', async () => {
  const { local, remote } = await start()
  for (const [door, method, path, status, text] of [
    [local, 'GET', '/echo/none', 404, '/echo/none: E_NOT_FOUND there is no GET /echo/none'],
    [local, 'PUT', '/echo/json', 405, '/echo/json: E_USAGE /echo/json does not allow PUT'],
    [remote, 'GET', '/echo/binary', 401, '/echo/binary: E_AUTH this address requires a token'],
  ] as const) {
    const answer = await ask(door, path, { method })
    assert.equal([answer.status, answer.text], [status, text])
  }
  assert.is(
    (await ask(local, '/unknown')).error().code,
    'E_NOT_FOUND',
    'no API owns the path: the native form',
  )
})

const textUntil = async (connection: Duplex, end: string): Promise<string> => {
  let text = ''
  for await (const chunk of connection.iterator({ destroyOnReturn: false })) {
    text += chunk
    if (text.endsWith(end)) break
  }
  return text
}

test('the JSON body of an upgrade is kept apart from the input after it', async () => {
  const { local } = await start()
  const body = '{"Tty":true}'
  const { promise, resolve, reject } = Promise.withResolvers<readonly [IncomingMessage, Duplex, Buffer]>()
  const request = httpRequest({
    ...local,
    path: '/echo/connection',
    method: 'POST',
    agent: false,
    headers: { connection: 'Upgrade', upgrade: 'tcp', 'content-length': body.length },
  })
  request.once('upgrade', (response, socket, head) => resolve([response, socket, head]))
  request.once('error', reject)
  request.end(body)
  const [response, socket, head] = await promise
  assert.equal(
    [response.statusCode, response.headers.upgrade, response.headers['content-type']],
    [101, 'tcp', 'application/x-raw'],
  )
  socket.unshift(head)
  socket.end('input')
  assert.is(await textUntil(socket, 'end'), `${body}\ninputend`)
})

test('input that arrives with the body of an upgrade is kept', async () => {
  const { local } = await start()
  const answer = await raw(
    local,
    'POST /echo/connection HTTP/1.1\r\nhost: x\r\nconnection: Upgrade\r\nupgrade: tcp\r\ncontent-length: 2\r\n\r\n{}input',
    { isEnded: true },
  )
  assert.match(answer, /^HTTP\/1\.1 101 /)
  assert.ok(answer.endsWith('\r\n\r\n{}\ninputend'), answer)
})

test('over TLS, too, a client may end its input and read the rest of the output', async () => {
  const { world, directory, tokenFor } = await start()
  const token = await tokenFor('viewer')
  // Only loopback addresses have no TLS.
  const options = { ...optionsFor(directory, 'tls', false), listen: '0.0.0.0:0' }
  const api = createApi(options, world.deps('ash'), [echoDialect])
  await api.start()
  try {
    const port = Number(new URL(api.url() ?? '').port)
    const socket = connect({
      host: '127.0.0.1',
      port,
      rejectUnauthorized: false,
      allowHalfOpen: true,
    } as ConnectionOptions)
    const head = `POST /echo/connection HTTP/1.1\r\nhost: 127.0.0.1\r\nauthorization: Bearer ${token}`
    socket.write(`${head}\r\nconnection: Upgrade\r\nupgrade: tcp\r\ncontent-length: 2\r\n\r\n{}`)
    socket.once('data', () => socket.end('input'))
    assert.match(await textUntil(socket, 'end'), /^HTTP\/1\.1 101 [\s\S]*inputend$/)
  } finally {
    await api.stop()
  }
})

test('a loopback address takes TLS, too, and plain requests byte by byte', async () => {
  const { remote, tokenFor } = await start()
  const token = await tokenFor('viewer')
  const head = `POST /echo/connection HTTP/1.1\r\nhost: 127.0.0.1\r\nauthorization: Bearer ${token}`
  const upgrade = `${head}\r\nconnection: Upgrade\r\nupgrade: tcp\r\ncontent-length: 2\r\n\r\n{}`
  const secure = connect({ ...remote, rejectUnauthorized: false, allowHalfOpen: true } as ConnectionOptions)
  const plain = connectTo({ ...remote, allowHalfOpen: true, noDelay: true })
  for (const socket of [secure, plain]) {
    for (const byte of upgrade) {
      socket.write(byte)
      if (socket === plain) await new Promise(resolve => setImmediate(resolve))
    }
    socket.once('data', () => socket.end('input'))
    assert.match(await textUntil(socket, 'end'), /^HTTP\/1\.1 101 [\s\S]*inputend$/)
  }
})

test('a node stops although clients keep connections open on which they have sent nothing', async () => {
  const { remote, local, apis } = await start()
  const silent = [connectTo(remote), connectTo({ path: (local as { socketPath: string }).socketPath })]
  await Promise.all(silent.map(socket => once(socket, 'connect')))
  const sinceMs = performance.now()
  await apis[0]?.stop()
  assert.ok(performance.now() - sinceMs < 5_000, 'it closes them itself')
  for (const socket of silent) socket.destroy()
})

test('a node stops although a client keeps a connection open whose reply has ended', async () => {
  const { local, apis } = await start()
  const socket = connectTo({ path: (local as { socketPath: string }).socketPath, allowHalfOpen: true })
  const head = 'POST /echo/connection HTTP/1.1\r\nhost: x\r\nconnection: Upgrade\r\nupgrade: tcp'
  socket.write(`${head}\r\ncontent-length: 5\r\n\r\n"end"`)
  await textUntil(socket, '"end"\n')
  const sinceMs = performance.now()
  await apis[0]?.stop()
  assert.ok(performance.now() - sinceMs < 5_000, 'it closes the connection itself')
  socket.destroy()
})

test('requests for an upgrade can be refused, and those for HTTP/2 are answered in HTTP/1', async () => {
  const { local, remote } = await start()
  const asked = { connection: 'Upgrade', upgrade: 'tcp' }
  assert.is((await ask(remote, '/echo/connection', { method: 'POST', headers: asked })).status, 401)
  assert.is((await ask(local, '/echo/none', { method: 'POST', headers: asked })).status, 404)
  assert.is((await ask(local, '/echo/binary', { headers: asked })).headers['content-length'], '4')
  const h2c = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': 'AAMAAABk' }
  const answer = await ask(local, '/echo/json', { method: 'POST', headers: h2c, body: { a: 1 } })
  assert.equal([answer.status, answer.json()], [200, { a: 1 }])
})

test('without an upgrade a takeover answers with status 200', async () => {
  const { local } = await start()
  const answer = await ask(local, '/echo/connection', { method: 'POST', body: { a: 1 } })
  assert.equal([answer.status, answer.text], [200, '{"a":1}\nend'])
  assert.is(answer.headers['transfer-encoding'], undefined)
})

test.run()
