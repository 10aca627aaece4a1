/**
 * What the HTTP server offers to every dialect (compatible API): binary bodies, parameters, headers, HEAD, errors and
 * connection hijacking.
 */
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
  const reply = await ask(remote, `/echo/request/${encodeURIComponent(name)}?command=ls&command=-l&empty=`, {
    headers: { ...headers, 'X-Registry-Auth': 'abc', cookie: 'a=b' },
  })
  const seen = reply.json<Seen>()
  assert.is(seen.name, name)
  assert.equal(seen.parameters, { command: ['ls', '-l'], empty: [''] })
  assert.equal(seen.query, { command: '-l', empty: '' })
  assert.is(seen.headers['x-registry-auth'], 'abc')
  assert.not.ok(reply.text.includes(token.slice(-8)), 'the token is not passed to the route')
  assert.is(seen.headers.cookie, undefined)
})

test('binary bodies are unchanged in both directions', async () => {
  const { local } = await start()
  const all = Uint8Array.from({ length: 256 }, (_, byte) => byte)
  assert.equal([...(await upload(local, '/echo/bytes', [all]))], [...all])
  assert.equal([...(await upload(local, '/echo/bytes', []))], [])
})

test('HEAD returns the headers of GET, unless it has its own route', async () => {
  const { local } = await start()
  const get = await ask(local, '/echo/binary')
  const head = await ask(local, '/echo/binary', { method: 'HEAD' })
  assert.equal([head.status, head.text, head.headers['content-length']], [200, '', '4'])
  assert.is(get.headers['content-length'], '4')
  assert.is((await ask(local, '/echo/bytes', { method: 'HEAD' })).status, 204)
  const stream = await ask(local, '/tutti/v1/events?follow=1', { method: 'HEAD' })
  assert.equal([stream.status, stream.text], [200, ''], 'HEAD of a stream returns only the headers')
})

test('errors have the format of their API, also for unknown paths and unauthenticated callers', async () => {
  const { local, remote } = await start()
  for (const [endpoint, method, path, status, text] of [
    [local, 'GET', '/echo/none', 404, '/echo/none: E_NOT_FOUND there is no GET /echo/none'],
    [local, 'PUT', '/echo/json', 405, '/echo/json: E_USAGE /echo/json does not allow PUT'],
    [remote, 'GET', '/echo/binary', 401, '/echo/binary: E_AUTH this address requires a token'],
  ] as const) {
    const reply = await ask(endpoint, path, { method })
    assert.equal([reply.status, reply.text], [status, text])
  }
  assert.is(
    (await ask(local, '/unknown')).error().code,
    'E_NOT_FOUND',
    'a path of no API gets the native error format',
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

test('the JSON body of an upgrade request is separated from the input that follows', async () => {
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

test('input that arrives together with the body of an upgrade request is not lost', async () => {
  const { local } = await start()
  const reply = await raw(
    local,
    'POST /echo/connection HTTP/1.1\r\nhost: x\r\nconnection: Upgrade\r\nupgrade: tcp\r\ncontent-length: 2\r\n\r\n{}input',
    { isEnded: true },
  )
  assert.match(reply, /^HTTP\/1\.1 101 /)
  assert.ok(reply.endsWith('\r\n\r\n{}\ninputend'), reply)
})

test('a TLS client may half-close and read the remaining output', async () => {
  const { world, directory, tokenFor } = await start()
  const token = await tokenFor('viewer')
  // Only a non-loopback address requires TLS.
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

test('a loopback address accepts TLS, and plaintext that arrives byte by byte', async () => {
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

test('shutdown does not wait for connections that have sent nothing', async () => {
  const { remote, local, apis } = await start()
  const idle = [connectTo(remote), connectTo({ path: (local as { socketPath: string }).socketPath })]
  await Promise.all(idle.map(socket => once(socket, 'connect')))
  const sinceMs = performance.now()
  await apis[0]?.stop()
  assert.ok(performance.now() - sinceMs < 5_000, 'the server closes the connections')
  for (const socket of idle) socket.destroy()
})

test('shutdown does not wait for a half-open connection whose response is complete', async () => {
  const { local, apis } = await start()
  const socket = connectTo({ path: (local as { socketPath: string }).socketPath, allowHalfOpen: true })
  const head = 'POST /echo/connection HTTP/1.1\r\nhost: x\r\nconnection: Upgrade\r\nupgrade: tcp'
  socket.write(`${head}\r\ncontent-length: 5\r\n\r\n"end"`)
  await textUntil(socket, '"end"\n')
  const sinceMs = performance.now()
  await apis[0]?.stop()
  assert.ok(performance.now() - sinceMs < 5_000, 'the server closes the connection')
  socket.destroy()
})

test('an upgrade request can be rejected, and an h2c upgrade gets an HTTP/1 response', async () => {
  const { local, remote } = await start()
  const upgrade = { connection: 'Upgrade', upgrade: 'tcp' }
  assert.is((await ask(remote, '/echo/connection', { method: 'POST', headers: upgrade })).status, 401)
  assert.is((await ask(local, '/echo/none', { method: 'POST', headers: upgrade })).status, 404)
  assert.is((await ask(local, '/echo/binary', { headers: upgrade })).headers['content-length'], '4')
  const h2c = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': 'AAMAAABk' }
  const reply = await ask(local, '/echo/json', { method: 'POST', headers: h2c, body: { a: 1 } })
  assert.equal([reply.status, reply.json()], [200, { a: 1 }])
})

test('a connection hijacked without an Upgrade header gets status 200', async () => {
  const { local } = await start()
  const reply = await ask(local, '/echo/connection', { method: 'POST', body: { a: 1 } })
  assert.equal([reply.status, reply.text], [200, '{"a":1}\nend'])
  assert.is(reply.headers['transfer-encoding'], undefined)
})

test.run()
