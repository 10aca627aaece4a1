/** The clauses of the HTTP contract about upgrades and gRPC. */
import { randomUUID } from 'node:crypto'
import { type Clause, inBoth, waitForState } from './clause.ts'
import { Client, ended, HANDSHAKE, parseEcho, waitFor } from './client.ts'

const H2C = {
  connection: 'Upgrade, HTTP2-Settings',
  upgrade: 'h2c',
  'http2-settings': 'AAMAAABkAAQCAAAAAAIAAAAA',
}

export const UPGRADES: readonly Clause[] = [
  {
    rule: 'after an h2c upgrade offer, the next request on the connection is routed separately',
    async observe(client, host) {
      const offer = Object.entries(H2C).map(([name, value]) => `${name}: ${value}\r\n`)
      const { socket, heard } = client.raw(`GET /one HTTP/1.1\r\nhost: ${host}\r\n${offer.join('')}\r\n`)
      await waitFor('the first response', () => heard().includes('"/one"'))
      socket.write(`GET /api/two HTTP/1.1\r\nhost: ${host}\r\nx-forwarded-for: 203.0.113.9\r\n\r\n`)
      await waitFor('the second response', () => heard().includes('"/api/two"'))
      return [
        [...heard().matchAll(/"name":"(\w+)"/g)].map(([, name]) => name),
        heard().includes('203.0.113.9'),
      ]
    },
    expected: [['web', 'api'], false],
  },
  {
    rule: 'a chunked request that offers h2c keeps its body',
    observe: async client =>
      parseEcho(
        await client.http1('/', {
          method: 'POST',
          headers: { ...H2C, 'transfer-encoding': 'chunked' },
          body: 'text',
        }),
      ).body,
    expected: 'text',
  },
  {
    rule: 'a declined WebSocket handshake opens no tunnel',
    async observe(client, host) {
      const { socket, heard } = client.raw(`GET /one HTTP/1.1\r\nhost: ${host}\r\n${HANDSHAKE}\r\n`)
      await waitFor('the declined handshake', () => heard().includes('"/one"'))
      socket.write(`GET /api/two HTTP/1.1\r\nhost: ${host}\r\nconnection: close\r\n\r\n`)
      await waitFor('the connection to close', () => socket.destroyed)
      return heard().includes('"name":"web","method":"GET","url":"/api/two"')
    },
    expected: false,
  },
  {
    rule: 'a browser that speaks HTTP/2 can open a WebSocket',
    async observe(client) {
      const { write, heard } = await client.openWebSocket('/chat')
      write('hello')
      await waitFor('the echo', () => heard().length >= 'hello'.length)
      return heard()
    },
    expected: 'hello',
  },
]

/** Cancels a call after its first message. Returns the state that the server recorded. */
const cancelCall = async (client: Client, method: 'Watch' | 'Echo'): Promise<string> => {
  const headers = { 'x-id': randomUUID() }
  const { stream, response, cancel } = client.grpc(method, headers)
  if (method === 'Watch') stream.end('one')
  else stream.write('one')
  await waitFor('the first message', () => response.body === 'one')
  cancel()
  return waitForState(() => {
    const state = client.grpc('State', headers)
    state.stream.end()
    return ended(state.response)
  }, 'open')
}

/** Exchanges two small messages, and then one that is larger than the default flow-control window. */
const echoMessages = async (client: Client): Promise<unknown> => {
  const { stream, response } = client.grpc('Echo')
  for (const message of ['one', 'two']) {
    stream.write(message)
    await waitFor(message, () => response.body.endsWith(message))
  }
  stream.end('x'.repeat(300_000))
  const { body, trailers, end } = await ended(response)
  return [body.length, trailers['grpc-status'], end]
}

/** HAProxy pools connections by thread, so one further client might not get the connection of the first. */
const OTHER_CLIENTS = 4

export const GRPC: readonly Clause[] = [
  {
    rule: 'a gRPC call that fails immediately keeps its trailers-only response',
    async observe(client) {
      const { stream, response } = client.grpc('Missing')
      stream.end('question')
      const { headers, end } = await ended(response)
      return [headers['grpc-status'], headers['grpc-message'], end]
    },
    expected: ['5', 'no such order', 'headers'],
  },
  {
    rule: 'a gRPC stream carries messages in both directions, and then its status',
    async observe(client) {
      await client.setWindow(1024 * 1024)
      return echoMessages(client)
    },
    expected: [300_006, '0', 'complete'],
  },
  {
    rule: 'a gRPC stream continues after both directions have filled their windows',
    observe: echoMessages,
    expected: [300_006, '0', 'complete'],
  },
  {
    rule: 'a gRPC client that stops reading does not block other clients',
    async observe(client) {
      const { stream } = client.grpc('Export')
      stream.pause().end()
      await waitFor('the first data', () => stream.readableLength > 0)
      const others = Array.from({ length: OTHER_CLIENTS }, () => new Client(client.front))
      const statuses = others.map(async other => {
        const call = other.grpc('State')
        call.stream.end()
        return (await ended(call.response)).trailers['grpc-status']
      })
      return Promise.all(statuses).finally(() => {
        for (const other of others) other.close()
      })
    },
    expected: Array(OTHER_CLIENTS).fill('0'),
  },
  {
    rule: 'a cancelled gRPC call is reset at the server',
    observe: client => cancelCall(client, 'Watch'),
    expected: 'reset',
  },
  {
    rule: 'a cancelled gRPC stream does not look finished',
    observe: client => cancelCall(client, 'Echo'),
    expected: 'reset',
  },
  {
    rule: 'a gRPC call that the server resets does not report status OK',
    async observe(client) {
      const { stream, response } = client.grpc('Crash')
      stream.end('one')
      const { headers, trailers } = await ended(response)
      return [headers['grpc-status'], trailers['grpc-status']].includes('0')
    },
    expected: false,
  },
  inBoth(
    'gRPC-Web reaches an application that speaks HTTP/1.1',
    async (client, version) => {
      const request = {
        method: 'POST',
        headers: { 'content-type': 'application/grpc-web+proto' },
        body: 'call',
      }
      return parseEcho(await client[version]('/api/Orders', request)).body
    },
    'call',
  ),
]
