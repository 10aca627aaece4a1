/** How a node asks a Prometheus server, here one on this machine that answers badly. */
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { queryPrometheus } from '../../node/autoscale/query.ts'
import { failureOf } from '../../node/diagnostics/errors.ts'

/** The number, or why there is none. */
const askServer = async (answer: RequestListener, path = '/'): Promise<number | string | undefined> => {
  const server = createServer(answer)
  await new Promise<void>(done => server.listen(0, '127.0.0.1', done))
  try {
    const { port } = server.address() as AddressInfo
    return await queryPrometheus(`http://127.0.0.1:${port}${path}`, 'sum(jobs)').catch(
      thrown => failureOf(thrown).why,
    )
  } finally {
    server.closeAllConnections()
    server.close()
  }
}

test('one number is an answer', async () => {
  const vector = { resultType: 'vector', result: [{ metric: {}, value: [1, '2.5'] }] }
  assert.is(await askServer((_, reply) => void reply.end(JSON.stringify({ data: vector }))), 2.5)
})

test('an answer without an end is not read for longer than it may be', async () => {
  const endless: RequestListener = (_, reply) => void reply.write('x'.repeat(200_000))
  assert.is(await askServer(endless), 'the response is too large')
})

test('a status that means an error is the reason', async () => {
  const failing: RequestListener = (_, reply) => void reply.writeHead(422).end('{}')
  assert.is(await askServer(failing), 'it responded with status 422')
})

test('a connection that breaks is named', async () => {
  assert.is(await askServer(({ socket }) => void socket.destroy()), 'other side closed')
})

test('a fragment or query in the URL does not cut off the path of the query', async () => {
  const paths: string[] = []
  const note: RequestListener = ({ url = '' }, reply) => {
    paths.push(new URL(url, 'http://host').pathname)
    reply.end()
  }
  for (const path of ['/backup#', '/backup?x=']) await askServer(note, path)
  assert.equal(paths, ['/backup/api/v1/query', '/backup/api/v1/query'])
})

test.run()
