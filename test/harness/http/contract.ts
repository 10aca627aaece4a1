/**
 * The HTTP contract of sites (RFC 9110, 9112, 9113): requests, and what the application and the client must receive. It runs against the
 * built-in proxy, HAProxy and Traefik. The site has the backends `web` at `/`, `api` at `/api`, and gRPC at `/rpc.Orders`.
 */
import { randomUUID } from 'node:crypto'
import { type Clause, inBoth, waitForState } from './clause.ts'
import { type Client, parseEcho, waitFor } from './client.ts'
import { GRPC, UPGRADES } from './protocols.ts'

/** Begins a request, and aborts it once the backend has received it. Returns the state that the backend recorded. */
const abortAfter = async (client: Client, begin: (id: string) => () => unknown): Promise<string> => {
  const id = randomUUID()
  const fetchState = () => client.http1(`/state?${id}`)
  const abort = begin(id)
  await waitForState(fetchState, 'unknown')
  abort()
  return waitForState(fetchState, 'open')
}

const REQUESTS: readonly Clause[] = [
  inBoth(
    'method, target, repeated fields and body arrive unchanged',
    async (client, version) => {
      const request = { method: 'PATCH', headers: { 'x-list': ['a', 'b'] }, body: 'text' }
      const { method, url, headers, body } = parseEcho(
        await client[version]('/a%2Fb/c?x=%20&y=/../z', request),
      )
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
    rule: "hop-by-hop headers are dropped, but Connection cannot remove the proxy's own headers",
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
    rule: 'an absolute request target determines the host',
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
      const request = {
        method: 'POST',
        headers: { trailer: 'x-sum' },
        body: 'text',
        trailers: { 'x-sum': '42' },
      }
      const { body, trailers } = parseEcho(await client.http1('/', request))
      return [body, trailers['x-sum']]
    },
    expected: ['text', '42'],
  },
  {
    rule: 'the backend decides how to respond to Expect: 100-continue',
    async observe(client) {
      const request = {
        method: 'PUT',
        headers: { expect: '100-continue', 'content-length': '4' },
        body: 'text',
      }
      const [taken, refused] = [await client.http1('/', request), await client.http1('/refused', request)]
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
    'an unsolicited 100 response is not an error',
    async (client, version) => (await client[version]('/unasked-100')).body,
    'ok',
  ),
  inBoth(
    'HEAD, 204 and 304 have no body',
    async (client, version) => {
      const responses = [
        await client[version]('/sized', { method: 'HEAD' }),
        await client[version]('/204'),
        await client[version]('/304'),
      ]
      return responses.map(({ status, headers, body, end }) => [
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
    'a reason phrase in UTF-8 is not an error',
    async (client, version) => (await client[version]('/reason')).status,
    404,
  ),
  inBoth(
    'a body delimited by connection close arrives',
    async (client, version) => (await client[version]('/until-close')).body,
    'all of it',
  ),
  inBoth(
    'hop-by-hop headers of a response are dropped',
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
    'a client detects a truncated response',
    async (client, version) => {
      const { status, end } = await client[version]('/broken')
      return end === 'broken' || status === 502
    },
    true,
  ),
  {
    rule: 'an HTTP/1.0 client gets neither chunks nor interim responses',
    async observe(client, host) {
      const responses = ['/trailers', '/hints'].map(path =>
        client.raw(`GET ${path} HTTP/1.0\r\nhost: ${host}\r\n\r\n`),
      )
      await waitFor('the connections to close', () => responses.every(({ socket }) => socket.destroyed))
      return responses.map(({ heard }) => [heard().split(' ')[1], heard().split('\r\n\r\n').at(-1)])
    },
    expected: [
      ['200', 'body'],
      ['200', 'page'],
    ],
  },
  {
    rule: 'the headers of an event stream arrive before its first event',
    async observe(client, host) {
      const { heard } = client.raw(`GET /events HTTP/1.1\r\nhost: ${host}\r\n\r\n`)
      const { response } = client.stream('/events', { method: 'GET' })
      return waitFor(
        'the headers of both responses',
        () => heard().endsWith('\r\n\r\n') && response.status === 200,
      )
    },
    expected: true,
  },
  {
    rule: 'the backend detects a client that disconnects',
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

export const CONTRACT: readonly Clause[] = [...REQUESTS, ...RESPONSES, ...UPGRADES, ...GRPC]
