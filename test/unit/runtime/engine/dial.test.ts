import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { connectEngine } from '../../../../node/runtime/engine/client.ts'

test('query parameters reach the engine, whether they are in the path or in the options', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-dial-'))
  const socket = join(directory, 'engine.sock')
  const urls: string[] = []
  const server = createServer((request, reply) => {
    urls.push(request.url ?? '')
    reply.end('[]')
  })
  await new Promise<void>(done => void server.listen(socket, done))
  const engine = await connectEngine(socket)
  try {
    await new Promise(done =>
      engine.docker.modem.dial(
        { path: '/system/df?type=volume', method: 'GET', statusCodes: { 200: true } },
        done,
      ),
    )
    await engine.docker.listContainers({ all: true })
    await engine.docker.listContainers()
    assert.equal(urls.slice(1), [
      '/v1.25/system/df?type=volume',
      '/v1.25/containers/json?all=true',
      '/v1.25/containers/json',
    ])
  } finally {
    engine.close()
    server.close()
    rmSync(directory, { recursive: true })
  }
})

test.run()
