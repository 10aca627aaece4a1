/** The pool of connections to one backend, against a server that responds when the test says so. */
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ClientPool } from '../../../node/network/sites/client-pool.ts'
import { waitFor } from '../../harness/http/client.ts'

const held: ServerResponse[] = []
const sockets = new Set<Socket | null>()
const server = createServer({ keepAliveTimeout: 0 }, (_request, response) => {
  held.push(response)
  sockets.add(response.socket)
})
let pool: ClientPool

test.before(async () => void (await once(server.listen(0, '127.0.0.1'), 'listening')))
test.before.each(() => {
  sockets.clear()
  const { port } = server.address() as AddressInfo
  pool = new ClientPool(`http://127.0.0.1:${port}`, { keepAliveTimeout: 600_000 })
})
test.after.each(() => pool.destroy())
test.after(() => void server.close())

const get = (path = '/'): Promise<string> =>
  pool.request({ method: 'GET', path }).then(
    ({ body }) => body.text(),
    () => 'failed',
  )

/** The server responds only when all requests have arrived, so none may wait for another. */
const getConcurrently = async (...paths: readonly string[]): Promise<void> => {
  const bodies = Promise.all(paths.map(get))
  await waitFor('all requests', () => held.length === paths.length)
  for (const response of held.splice(0)) response.end(response.req.url)
  assert.equal(await bodies, paths)
  // undici frees a connection in the iteration after its response.
  await nextIteration()
}

test('concurrent requests get a connection each, and later requests reuse them', async () => {
  await getConcurrently('/a', '/b', '/c')
  await getConcurrently('/d', '/e', '/f')
  assert.is(sockets.size, 3)
})

test('an invalid request neither loses its connection nor frees it twice', async () => {
  await getConcurrently('/a')
  assert.is(await get('no slash'), 'failed')
  await getConcurrently('/b', '/c')
  assert.is(sockets.size, 2)
})

test('a broken connection fails only its own request', async () => {
  const broken = get()
  await waitFor('the request', () => held.length === 1)
  held.pop()?.destroy()
  assert.is(await broken, 'failed')
  await getConcurrently('/a', '/b')
})

test('closing the pool lets a request in flight complete', async () => {
  const body = get()
  await waitFor('the request', () => held.length === 1)
  const closed = pool.close()
  held.pop()?.end('complete')
  assert.is(await body, 'complete')
  await closed
})

test.run()
