/**
 * The HTTP contract of sites (RFC 9110, 9112, 9113): requests, and what the application and the client must receive. It runs against the
 * built-in proxy, HAProxy and Traefik. The site has the backends `web` at `/`, `api` at `/api`, and gRPC at `/rpc.Orders`.
 */
import { randomUUID } from 'node:crypto'
import { Client, ended, type Front, HANDSHAKE, parseEcho, type Response, waitFor } from './client.ts'

export type Clause = {
  readonly rule: string
  observe(client: Client, host: string): Promise<unknown>
  readonly expected: unknown
}

export const observe = async (clause: Clause, front: Front): Promise<unknown> => {
  const client = new Client(front)
  try {
    return await clause.observe(client, front.host)
  } finally {
    client.close()
  }
}

type Version = 'http1' | 'http2'

/** Observes by both versions, and expects the same of both. */
const inBoth = (
  rule: string,
  look: (client: Client, version: Version) => Promise<unknown>,
  expected: unknown,
): Clause => ({
  rule,
  observe: async client => [await look(client, 'http1'), await look(client, 'http2')],
  expected: [expected, expected],
})

/** The first state of a request at the application that is none of `passing`. */
const stateOf = async (ask: () => Promise<Response>, ...passing: readonly string[]): Promise<string> => {
  let state = ''
  await waitFor(`a state after ${passing}`, async () => {
    state = (await ask()).body
    return !passing.includes(state)
  })
  return state
}

/** Begins a request, and aborts it once the application has it. Returns what the application noticed. */
const abortAfter = async (client: Client, begin: (id: string) => () => unknown): Promise<string> => {
  const id = randomUUID()
  const ask = () => client.http1(`/state?${id}`)
  const abort = begin(id)
  await stateOf(ask, 'unknown')
  abort()
  return stateOf(ask, 'open')
}

const H2C = {
  connection: 'Upgrade, HTTP2-Settings',
  upgrade: 'h2c',
  'http2-settings': 'AAMAAABkAAQCAAAAAAIAAAAA',
}

const REQUESTS: readonly Clause[] = [
  inBoth(
    'method, target, repeated fields and body arrive unchanged',
    async (client, version) => {
      const asked = { method: 'PATCH', headers: { 'x-list': ['a', 'b'] }, body: 'text' }
      const { method, url, headers, body } = parseEcho(await client[version]('/a%2Fb/c?x=%20&y=/../z', asked))
      return [method, url, headers['x-list']?.join(', '), body]
    },
    ['PATCH', '/a%2Fb/c?x=%20&y=/../z', 'a, b', 'text'],
  ),
  {
    rule: 'hundreds of cookie fields of HTTP/2 arrive as one line',
    async observe(client) {
      const cookie = Array.from({ length: 150 }, (_, at) => `c${at}=1`)
      return parseEcho(await client.http2('/', { headers: { cookie } })).headers.cookie?.map(
        line => line === cookie.join('; '),
      )
    },
    expected: [true],
  },
  inBoth(
    'forged forwarding headers are removed, also with underscores',
    async (client, version) => {
      const names = ['x-forwarded-for', 'x_forwarded_for', 'x-real-ip', 'x-real_ip', 'x-tutti-peer']
      const headers = Object.fromEntries(names.map(name => [name, '203.0.113.9']))
      const received = parseEcho(await client[version]('/', { headers })).headers
      return names.filter(name => received[name]?.join().includes('203.0.113.9'))
    },
    [],
  ),
  {
    rule: 'hop-by-hop headers end at the proxy, but cannot remove its own',
    async observe(client) {
      const headers = {
        connection: ['x-one', 'x-two, x-forwarded-for'],
        'x-one': '1',
        'x-two': '2',
        'keep-alive': 'timeout=9',
        te: 'trailers',
      }
      const received = parseEcho(await client.http1('/', { headers })).headers
      return ['x-one', 'x-two', 'keep-alive', 'te', 'x-forwarded-for'].filter(name => name in received)
    },
    expected: ['te', 'x-forwarded-for'],
  },
  {
    rule: 'an absolute target decides the host',
    async observe(client, host) {
      const { name, url, headers } = parseEcho(await client.http1(`http://${host}/api/x?y`))
      const other = await client.rawStatus(`GET http://other.test/ HTTP/1.1\r\nhost: ${host}\r\n\r\n`)
      return [name, url, headers.host?.[0] === host, other]
    },
    expected: ['api', '/api/x?y', true, 404],
  },
  {
    rule: 'a missing, repeated or malformed host is rejected',
    observe: (client, host) =>
      Promise.all(
        [
          '',
          `host: ${host}\r\nhost: other.test\r\n`,
          `host: ${host}:80@other.test\r\n`,
          `host: ${host}/x\r\n`,
        ].map(fields => client.rawStatus(`GET / HTTP/1.1\r\n${fields}\r\n`)),
      ),
    expected: [400, 400, 400, 400],
  },
  {
    rule: 'a host that differs from :authority is rejected',
    observe: async client => (await client.http2('/', { headers: { host: 'other.test' } })).status,
    expected: 400,
  },
  {
    rule: 'an unknown transfer coding is rejected',
    observe: (client, host) =>
      client.rawStatus(
        `POST / HTTP/1.1\r\nhost: ${host}\r\ntransfer-encoding: gzip, chunked\r\n\r\n0\r\n\r\n`,
      ),
    expected: 501,
  },
  {
    rule: 'request trailers arrive',
    async observe(client) {
      const asked = {
        method: 'POST',
        headers: { trailer: 'x-sum' },
        body: 'text',
        trailers: { 'x-sum': '42' },
      }
      const { body, trailers } = parseEcho(await client.http1('/', asked))
      return [body, trailers['x-sum']]
    },
    expected: ['text', '42'],
  },
  {
    rule: 'the application decides about Expect: 100-continue',
    async observe(client) {
      const asked = {
        method: 'PUT',
        headers: { expect: '100-continue', 'content-length': '4' },
        body: 'text',
      }
      const [taken, refused] = [await client.http1('/', asked), await client.http1('/refused', asked)]
      return [
        [...new Set(taken.interim)],
        parseEcho(taken).headers.expect,
        parseEcho(taken).body,
        refused.status,
      ]
    },
    expected: [[100], ['100-continue'], 'text', 401],
  },
  {
    rule: "a pod gets the ACME challenges that are not the cluster's own",
    observe: async client => parseEcho(await client.http1('/.well-known/acme-challenge/of-the-pod')).name,
    expected: 'web',
  },
]

const RESPONSES: readonly Clause[] = [
  inBoth(
    'response trailers arrive',
    async (client, version) => {
      const { body, trailers } = await client[version]('/trailers', { headers: { te: 'trailers' } })
      return [body, trailers['x-sum']]
    },
    ['body', '42'],
  ),
  inBoth('early hints arrive', async (client, version) => (await client[version]('/hints')).interim, [103]),
  inBoth(
    'a 100 that nobody asked for is no error',
    async (client, version) => (await client[version]('/unasked-100')).body,
    'ok',
  ),
  inBoth(
    'HEAD, 204 and 304 have no body',
    async (client, version) => {
      const answers = [
        await client[version]('/sized', { method: 'HEAD' }),
        await client[version]('/204'),
        await client[version]('/304'),
      ]
      return answers.map(({ status, headers, body, end }) => [
        status,
        headers['content-length'],
        body,
        end === 'broken',
      ])
    },
    [
      [200, '5', '', false],
      [204, undefined, '', false],
      [304, undefined, '', false],
    ],
  ),
  inBoth(
    'a reason phrase in UTF-8 is no error',
    async (client, version) => (await client[version]('/reason')).status,
    404,
  ),
  inBoth(
    'a body that ends with the connection arrives',
    async (client, version) => (await client[version]('/until-close')).body,
    'all of it',
  ),
  inBoth(
    'hop-by-hop headers of a response end at the proxy',
    async (client, version) => {
      const { headers } = await client[version]('/hop')
      return [headers['x-hop'], headers['x-end']]
    },
    [undefined, '2'],
  ),
  inBoth(
    'a response may have 20 KB of headers, but not 47 KB',
    async (client, version) => [
      (await client[version]('/cookies')).headers['set-cookie']?.length,
      (await client[version]('/too-many-cookies')).status,
    ],
    [5, 502],
  ),
  inBoth(
    'a client notices a response that breaks off',
    async (client, version) => {
      const { status, end } = await client[version]('/broken')
      return end === 'broken' || status === 502
    },
    true,
  ),
  {
    rule: 'an HTTP/1.0 client gets neither chunks nor interim responses',
    async observe(client, host) {
      const answers = ['/trailers', '/hints'].map(path =>
        client.raw(`GET ${path} HTTP/1.0\r\nhost: ${host}\r\n\r\n`),
      )
      await waitFor('the ends', () => answers.every(({ socket }) => socket.destroyed))
      return answers.map(({ heard }) => [heard().split(' ')[1], heard().split('\r\n\r\n').at(-1)])
    },
    expected: [
      ['200', 'body'],
      ['200', 'page'],
    ],
  },
  {
    rule: 'the head of an event stream arrives before its first event',
    async observe(client, host) {
      const { heard } = client.raw(`GET /events HTTP/1.1\r\nhost: ${host}\r\n\r\n`)
      const { response } = client.stream('/events', { method: 'GET' })
      return waitFor('both heads', () => heard().endsWith('\r\n\r\n') && response.status === 200)
    },
    expected: true,
  },
  {
    rule: 'the application notices a client that leaves',
    observe: async (client, host) => [
      await abortAfter(client, id => {
        const { socket } = client.raw(`GET /never?${id} HTTP/1.1\r\nhost: ${host}\r\n\r\n`)
        return () => socket.destroy()
      }),
      await abortAfter(client, id => client.stream(`/events?${id}`, { method: 'GET' }).cancel),
    ],
    expected: ['closed', 'closed'],
  },
  {
    rule: 'an aborted upload never looks complete',
    observe: async (client, host) => [
      await abortAfter(client, id => {
        const { socket } = client.raw(
          `POST /upload?${id} HTTP/1.1\r\nhost: ${host}\r\ntransfer-encoding: chunked\r\n\r\n1\r\na\r\n`,
        )
        return () => socket.destroy()
      }),
      await abortAfter(client, id => {
        const { stream, cancel } = client.stream(`/upload?${id}`)
        stream.write('a')
        return cancel
      }),
    ],
    expected: ['incomplete', 'incomplete'],
  },
]

const UPGRADES: readonly Clause[] = [
  {
    rule: 'after an offer of h2c, the next request of the connection is routed anew',
    async observe(client, host) {
      const offer = Object.entries(H2C).map(([name, value]) => `${name}: ${value}\r\n`)
      const { socket, heard } = client.raw(`GET /one HTTP/1.1\r\nhost: ${host}\r\n${offer.join('')}\r\n`)
      await waitFor('the first answer', () => heard().includes('"/one"'))
      socket.write(`GET /api/two HTTP/1.1\r\nhost: ${host}\r\nx-forwarded-for: 203.0.113.9\r\n\r\n`)
      await waitFor('the second answer', () => heard().includes('"/api/two"'))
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
      await waitFor('the refusal', () => heard().includes('"/one"'))
      socket.write(`GET /api/two HTTP/1.1\r\nhost: ${host}\r\nconnection: close\r\n\r\n`)
      await waitFor('the end', () => socket.destroyed)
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

/** Cancels a call after its first answer. Returns what the server noticed. */
const cancelCall = async (client: Client, method: 'Watch' | 'Echo'): Promise<string> => {
  const headers = { 'x-id': randomUUID() }
  const { stream, response, cancel } = client.grpc(method, headers)
  if (method === 'Watch') stream.end('one')
  else stream.write('one')
  await waitFor('the first answer', () => response.body === 'one')
  cancel()
  return stateOf(() => {
    const state = client.grpc('State', headers)
    state.stream.end()
    return ended(state.response)
  }, 'open')
}

const GRPC: readonly Clause[] = [
  {
    rule: 'a gRPC call that fails at once keeps its status in one frame',
    async observe(client) {
      const { stream, response } = client.grpc('Missing')
      stream.end('question')
      const { headers, end } = await ended(response)
      return [headers['grpc-status'], headers['grpc-message'], end]
    },
    expected: ['5', 'no such order', 'headers'],
  },
  {
    rule: 'a gRPC stream carries messages both ways at once, and then its status',
    async observe(client) {
      const { stream, response } = client.grpc('Echo')
      for (const message of ['one', 'two']) {
        stream.write(message)
        await waitFor(message, () => response.body.endsWith(message))
      }
      stream.end('x'.repeat(300_000))
      const { body, trailers, end } = await ended(response)
      return [body.length, trailers['grpc-status'], end]
    },
    expected: [300_006, '0', 'complete'],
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
    rule: 'a gRPC call that the server resets does not end well',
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
      const asked = {
        method: 'POST',
        headers: { 'content-type': 'application/grpc-web+proto' },
        body: 'call',
      }
      return parseEcho(await client[version]('/api/Orders', asked)).body
    },
    'call',
  ),
]

export const CONTRACT: readonly Clause[] = [...REQUESTS, ...RESPONSES, ...UPGRADES, ...GRPC]
