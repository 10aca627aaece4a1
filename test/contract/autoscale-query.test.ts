/** The autoscaler's Prometheus query, against a local server that misbehaves. */
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { queryPrometheus } from '../../node/autoscale/query.ts'
import { failureOf } from '../../node/diagnostics/errors.ts'

/** Returns the query result, or the reason for the failure. */
const queryServer = async (listener: RequestListener, path = '/'): Promise<number | string | undefined> => {
  const server = createServer(listener)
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

test('a vector with one sample yields its value', async () => {
  const vector = { resultType: 'vector', result: [{ metric: {}, value: [1, '2.5'] }] }
  assert.is(await queryServer((_, reply) => void reply.end(JSON.stringify({ data: vector }))), 2.5)
})

test('an endless response is cut off at the size limit', async () => {
  const endless: RequestListener = (_, reply) => void reply.write('x'.repeat(200_000))
  assert.is(await queryServer(endless), 'the response is too large')
})

test('an error status is reported as the reason', async () => {
  const failing: RequestListener = (_, reply) => void reply.writeHead(422).end('{}')
  assert.is(await queryServer(failing), 'it responded with status 422')
})

test('a broken connection is reported as the reason', async () => {
  assert.is(await queryServer(({ socket }) => void socket.destroy()), 'other side closed')
})

test('a fragment or query string in the base URL does not truncate the API path', async () => {
  const paths: string[] = []
  const note: RequestListener = ({ url = '' }, reply) => {
    paths.push(new URL(url, 'http://host').pathname)
    reply.end()
  }
  for (const path of ['/backup#', '/backup?x=']) await queryServer(note, path)
  assert.equal(paths, ['/backup/api/v1/query', '/backup/api/v1/query'])
})

test.run()
