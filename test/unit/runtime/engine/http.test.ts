import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createEngineProxy } from '../../../../node/runtime/docker/proxy/engine-proxy.ts'
import { engineAddressOf } from '../../../../node/runtime/engine/address.ts'
import { fetchFromEngine } from '../../../../node/runtime/engine/http.ts'

const withEngine = async (
  respond: RequestListener,
  act: (socket: string) => Promise<void>,
): Promise<void> => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-http-'))
  const socket = join(directory, 'engine.sock')
  const server = createServer(respond).listen(socket)
  await once(server, 'listening')
  try {
    await act(socket)
  } finally {
    server.close().closeAllConnections()
    rmSync(directory, { recursive: true })
  }
}

test('an error status is a response, not a rejection', () =>
  withEngine(
    ({ method, url }, response) => response.writeHead(404).end(`${method} ${url}`),
    async socket =>
      assert.equal(await fetchFromEngine(socket, 'DELETE', '/a', 5_000), { status: 404, body: 'DELETE /a' }),
  ))

test('the timeout covers the body', () =>
  withEngine(
    (_, response) => response.write('['),
    async socket =>
      assert.is((await fetchFromEngine(socket, 'GET', '/', 50).catch(e => e)).name, 'AbortError'),
  ))

test('a truncated body is a rejection', () =>
  withEngine(
    (_, response) => response.write('[', () => response.destroy()),
    async socket =>
      assert.is((await fetchFromEngine(socket, 'GET', '/', 5_000).catch(e => e)).code, 'ECONNRESET'),
  ))

test('the proxy relays headers and body, in a version that the engine supports', () =>
  withEngine(
    async (request, response) => {
      const { url, headers } = request
      response.end(
        url === '/version'
          ? '{"ApiVersion":"1.41"}'
          : `${url} ${headers.host} ${headers.a} ${await text(request)}`,
      )
    },
    async socket => {
      const proxy = createEngineProxy(engineAddressOf(socket))
      const request = {
        method: 'POST',
        path: '/build',
        version: '1.50',
        headers: { a: 'b' },
        body: Buffer.from('tar'),
      }
      const { body } = await proxy.ask({ ...request, signal: AbortSignal.timeout(5_000) })
      assert.is(await text(body), '/v1.41/build engine b tar')
      proxy.close()
    },
  ))

test.run()
