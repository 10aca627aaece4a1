/** A request forwarded to another node keeps its bytes, headers and parameters, and its connection is bidirectional. */
import { request as httpRequest, type IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DIALECTS } from '../../../node/dialects/dialects.ts'
import { type ApiCluster, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask, upload } from '../../harness/api/client.ts'
import { echoDialect } from '../../harness/api/echo-dialect.ts'

const test = suite('http forwarding')
test.after.each(closeAll)

const start = (): Promise<ApiCluster> => startApiCluster(['ash', 'birch'], {}, [...DIALECTS, echoDialect])

test('a forwarded request keeps its headers, parameters and path', async () => {
  const { local } = await start()
  const path = `/echo/request/${encodeURIComponent('a/b')}?command=ls&command=-l`
  const headers = { 'x-registry-auth': 'abc' }
  const here = (await ask(local, path, { headers })).json<object>()
  const there = await ask(local, `${path}&node=birch`, { headers })
  assert.equal(there.json(), here)
  assert.is(there.headers['tutti-node'], 'birch')
})

test('forwarded bodies are unchanged, small or large, with Content-Length or chunked', async () => {
  const { local } = await start()
  const chunk = Uint8Array.from({ length: 300_000 }, (_, index) => index % 251)
  for (const chunks of [[], [chunk.subarray(0, 500)], Array.from({ length: 10 }, () => chunk)]) {
    const sent = Buffer.concat(chunks)
    for (const headers of [{}, { 'content-length': String(sent.byteLength) }]) {
      const back = await upload(local, '/echo/bytes?node=birch', chunks, headers)
      assert.ok(back.equals(sent), `${sent.byteLength} bytes are echoed`)
    }
  }
  const json = await ask(local, '/echo/json?node=birch', { method: 'POST', body: { env: { A: 1 } } })
  assert.equal(json.json(), { env: { A: 1 } })
})

test('HEAD responses and errors come from the target node', async () => {
  const { local } = await start()
  const head = await ask(local, '/echo/binary?node=birch', { method: 'HEAD' })
  assert.equal([head.status, head.text, head.headers['content-length']], [200, '', '4'])
  const missing = await ask(local, '/tutti/v1/workloads/none?node=birch')
  assert.equal([missing.status, missing.headers['tutti-node']], [404, 'birch'])
})

test('a hijacked connection is forwarded to the target node, and supports half-close', async () => {
  const { local } = await start()
  const body = '{"Tty":true}'
  const { promise, resolve, reject } = Promise.withResolvers<readonly [IncomingMessage, Duplex]>()
  const request = httpRequest({
    ...local,
    path: '/echo/connection?node=birch',
    method: 'POST',
    agent: false,
    headers: { connection: 'Upgrade', upgrade: 'tcp', 'content-length': body.length },
  })
  request.once('upgrade', (response, socket, head) => {
    socket.unshift(head)
    resolve([response, socket])
  })
  request.once('error', reject)
  request.end(body)
  const [response, socket] = await promise
  assert.is(response.statusCode, 101)
  socket.end('input')
  let text = ''
  for await (const chunk of socket) text += chunk
  assert.is(text, `${body}\ninputend`)
})

test.run()
