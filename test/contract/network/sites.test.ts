/** The built-in reverse proxy as HTTP clients see it, with real sockets. */
import { createHash } from 'node:crypto'
import { connect as connectHttp2, createServer as createHttp2Server } from 'node:http2'
import { type AddressInfo, connect } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { certificatesFor, SiteWorld, site } from '../../harness/network/site-world.ts'
import { until } from '../../harness/run-command.ts'
import { freePort } from '../runtime-ports.ts'
import { checkRequestCounts } from './request-counts.ts'

const world = new SiteWorld()
test.after.each(() => world.end())

test('a request is routed to the most specific site, by host and then by path', async () => {
  await world.start()
  const [shop, api, any] = [await world.app('shop'), await world.app('api'), await world.app('any')]
  await world.serve(
    [
      site('example.com', 'shop'),
      site('example.com', 'api', { path: '/api' }),
      site('example.com', 'any', { path: '/api/exact', isExact: true }),
      site('*.example.com', 'any'),
      // A newer site with the same host and path, which loses.
      site('example.com', 'any', { createdIndex: 2 }),
    ],
    { shop: [shop.port], api: [api.port], any: [any.port] },
  )
  const nameAt = async (host: string, path: string): Promise<string> =>
    (await world.heard({ host, path })).name
  assert.is(await nameAt('example.com', '/'), 'shop')
  assert.is(await nameAt('EXAMPLE.com.:8080', '/apis?x=/api'), 'shop')
  assert.is(await nameAt('example.com', '/api'), 'api')
  assert.is(await nameAt('example.com', '/api/exact/1'), 'api')
  assert.is(await nameAt('example.com', '/api/exact'), 'any')
  assert.is(await nameAt('www.example.com', '/api'), 'any')
  for (const host of ['a.www.example.com', 'example.org', '127.0.0.1'])
    assert.is((await world.ask({ host })).status, 404, host)
})

test('dot segments cannot escape the path of a site', async () => {
  await world.start()
  const open = await world.app('open')
  await world.serve([site('example.com', 'open', { path: '/open' })], { open: [open.port] })
  for (const path of ['/open/../secret', '/open/%2e%2E/secret', '/open/./../secret'])
    assert.is((await world.ask({ host: 'example.com', path })).status, 404, path)
  assert.is((await world.heard({ host: 'example.com', path: '/open/a/../b?x=../y' })).url, '/open/b?x=../y')
})

test('forwarding headers carry the client address, and cannot be spoofed', async () => {
  await world.start()
  const app = await world.app('app')
  await world.serve([site('example.com', 'web', { path: '/app', stripsPath: true })], { web: [app.port] })
  const { url, headers, body, method } = await world.heard({
    host: 'example.com:80',
    path: '/app/users?x=1',
    method: 'POST',
    body: 'hello',
    headers: {
      'X-Forwarded-For': '6.6.6.6',
      forwarded: 'for=6.6.6.6',
      connection: 'close, x-secret',
      'x-secret': '1',
      accept: 'text/html',
    },
  })
  assert.equal([method, url, body], ['POST', '/users?x=1', 'hello'])
  assert.is(headers.host, 'example.com:80')
  assert.is(headers['x-forwarded-for'], '127.0.0.1')
  assert.is(headers['x-forwarded-proto'], 'http')
  assert.is(headers['x-forwarded-prefix'], '/app')
  assert.is(headers.accept, 'text/html')
  assert.equal([headers.forwarded, headers['x-secret']], [undefined, undefined])
})

test('a refused request is retried on another pod, and a dropped one only if it is idempotent', async () => {
  await world.start()
  const good = await world.app('good')
  const dropping = await world.app('rude', request => request.socket.destroy())
  await world.serve([site('example.com')], { web: [await freePort(), good.port, dropping.port] })
  for (let count = 0; count < 9; count++) assert.is((await world.heard({ host: 'example.com' })).name, 'good')
  // A pod that drops the connection may have processed a POST, so the POST is not retried.
  await world.serve([site('example.com')], { web: [await freePort(), good.port] })
  for (let count = 0; count < 6; count++)
    assert.is(
      (await world.heard({ host: 'example.com', method: 'POST', body: 'x'.repeat(100_000) })).body.length,
      100_000,
    )
  await world.serve([site('example.com')], { web: [dropping.port] })
  assert.is((await world.ask({ host: 'example.com', method: 'POST', body: 'x' })).status, 502)
})

test('large bodies stream intact in both directions to a slow reader', async () => {
  await world.start()
  const size = 24 * 1024 * 1024
  const echo = await world.app('echo', (request, response) => void request.pipe(response))
  await world.serve([site('example.com')], { web: [echo.port] })
  const hash = createHash('sha256')
  const expected = createHash('sha256')
  await new Promise<void>((resolve, reject) => {
    const socket = connect(world.ports.http, '127.0.0.1')
    socket.on('error', reject)
    socket.write(
      `POST / HTTP/1.1\r\nhost: example.com\r\nconnection: close\r\ncontent-length: ${size}\r\n\r\n`,
    )
    for (let at = 0; at < size / 65_536; at++) {
      const chunk = Buffer.alloc(65_536, at)
      expected.update(chunk)
      socket.write(chunk)
    }
    let head = Buffer.alloc(0)
    let isBody = false
    let length = 0
    const chunks: Buffer[] = []
    socket.on('data', data => {
      if (!isBody) {
        head = Buffer.concat([head, data])
        const end = head.indexOf('\r\n\r\n')
        if (end < 0) return
        isBody = true
        assert.match(head.subarray(0, end).toString(), /content-length: 25165824|transfer-encoding: chunked/i)
        chunks.push(head.subarray(end + 4))
      } else chunks.push(data)
      length += data.length
      // Pause now and then, to cause backpressure.
      if (length > 1_000_000) {
        length = 0
        socket.pause()
        setImmediate(() => socket.resume())
      }
    })
    socket.on('close', () => {
      hash.update(unchunked(Buffer.concat(chunks)))
      resolve()
    })
  })
  assert.is(hash.digest('hex'), expected.digest('hex'))
})

const unchunked = (bytes: Buffer): Buffer => {
  const parts: Buffer[] = []
  for (let at = 0; at < bytes.length; ) {
    const end = bytes.indexOf('\r\n', at)
    const length = Number.parseInt(bytes.subarray(at, end).toString(), 16)
    if (length === 0) break
    parts.push(bytes.subarray(end + 2, end + 2 + length))
    at = end + 4 + length
  }
  return Buffer.concat(parts)
}

test('a WebSocket is proxied to one pod in both directions', async () => {
  await world.start(certificatesFor('example.com'))
  const app = await world.app('app')
  app.server.on('upgrade', (request, socket, head) => {
    socket.write('HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n')
    socket.write(`${request.url} ${request.headers['sec-websocket-key']} ${head}`)
    socket.on('data', data => socket.write(`heard ${data}`))
    socket.on('end', () => socket.end())
  })
  await world.serve([site('example.com', 'web', { https: 'optional' })], { web: [app.port] })
  const client = connect(world.ports.http, '127.0.0.1')
  let heard = ''
  client.on('data', data => {
    heard += data
  })
  client.write(
    'GET /chat HTTP/1.1\r\nhost: example.com\r\nconnection: Upgrade\r\nupgrade: websocket\r\nsec-websocket-key: k\r\n\r\nfirst',
  )
  await until('the first echo', 5_000, () => heard.includes('first') || null)
  assert.match(heard, /^HTTP\/1\.1 101 /)
  assert.match(
    heard,
    /\/chat k heard first$/,
    'early bytes wait for the 101, because they could be a request',
  )
  client.write('second')
  await until('the second echo', 5_000, () => heard.endsWith('heard second') || null)
  assert.is(world.proxy.connectionsOf('web.1'), 1)
  client.destroy()
  await until('the connection to close', 5_000, () => world.proxy.connectionsOf('web.1') === 0 || null)
})

test('HTTPS is served with the certificate of the site, and plain HTTP is redirected', async () => {
  await world.start(certificatesFor('example.com', 'both.example.com'))
  const app = await world.app('app')
  await world.serve(
    [site('example.com'), site('plain.example.com'), site('both.example.com', 'web', { https: 'optional' })],
    { web: [app.port] },
  )
  assert.is(
    (await world.heard({ host: 'example.com', isSecure: true })).headers['x-forwarded-proto'],
    'https',
  )
  const { status, headers } = await world.ask({ host: 'example.com', path: '/a?b=c' })
  assert.equal([status, headers.location], [308, `https://example.com:${world.ports.https}/a?b=c`])
  // A site without a certificate is not redirected.
  assert.is((await world.ask({ host: 'plain.example.com' })).status, 200)
  assert.is((await world.ask({ host: 'both.example.com' })).status, 200)
  await world.ask({ host: 'plain.example.com', isSecure: true }).then(
    () => assert.unreachable('there is no certificate for this name'),
    error => assert.match(error.message, /hang up|reset|alert|disconnected/),
  )
  const token = await world.ask({ host: 'example.com', path: '/.well-known/acme-challenge/abc' })
  assert.equal([token.status, token.text], [200, 'abc.account'])
})

test('duplicated single-value headers do not affect other requests', async () => {
  await world.start(certificatesFor('example.com'))
  const app = await world.app('app', (_request, response) => {
    response.writeHead(200, [
      'content-type',
      'text/plain',
      'content-type',
      'text/html',
      'etag',
      'a',
      'etag',
      'b',
    ])
    response.end('answered')
  })
  const calls = createHttp2Server((_request, response) => void response.end('called'))
  await new Promise<void>(resolve => void calls.listen(0, '127.0.0.1', resolve))
  const { port } = calls.address() as AddressInfo
  await world.serve([site('example.com'), site('example.com', 'calls', { path: '/call' })], {
    web: [app.port],
    calls: [port],
  })
  const session = connectHttp2(`https://127.0.0.1:${world.ports.https}`, {
    servername: 'example.com',
    strictSingleValueFields: false,
    rejectUnauthorized: false,
  } as never)
  const ends = async (path: string, type: string): Promise<void> => {
    const twice = ['authorization', 'a', 'authorization', 'b', 'user-agent', 'a', 'user-agent', 'b']
    const head = [':method', 'POST', ':scheme', 'https', ':authority', 'example.com', ':path', path]
    const request = session.request([...head, 'content-type', type, ...twice])
    request.on('error', () => undefined)
    request.resume()
    request.end()
    await new Promise<void>(resolve => void request.on('close', resolve))
  }
  for (const type of ['text/plain', 'application/grpc']) await ends('/', type)
  await ends('/call', 'application/grpc')
  session.destroy()
  calls.close()
  assert.is((await world.ask({ host: 'example.com' })).status, 308)
})

test('cookie headers split by HTTP/2 reach the pod as one header', async () => {
  await world.start(certificatesFor('example.com'))
  const cookies = ['theme=dark', 'session=a,b; lang=de', 'csrf=1']
  assert.equal(await world.cookieLinesFor('example.com', cookies), [
    'theme=dark; session=a,b; lang=de; csrf=1',
  ])
})

test('concurrent requests are multiplexed on one HTTP/2 connection', async () => {
  await world.start(certificatesFor('example.com'))
  const app = await world.app('app')
  await world.serve([site('example.com')], { web: [app.port] })
  const session = connectHttp2('https://example.com', {
    createConnection: undefined as never,
    host: '127.0.0.1',
    port: world.ports.https,
    servername: 'example.com',
    rejectUnauthorized: false,
  } as never)
  const ask = (path: string, body?: string): Promise<string> =>
    new Promise((resolve, reject) => {
      const stream = session.request({
        ':path': path,
        ':method': body === undefined ? 'GET' : 'POST',
        ':authority': 'example.com',
      })
      let text = ''
      stream.on('data', part => {
        text += part
      })
      stream.on('error', reject)
      stream.on('end', () => resolve(text))
      stream.end(body)
    })
  const responses = await Promise.all(
    Array.from({ length: 20 }, (_, at) => ask(`/${at}`, at % 2 ? 'body' : undefined)),
  )
  for (const [at, response] of responses.entries()) {
    const { url, body, headers } = JSON.parse(response)
    assert.equal([url, body, headers.host], [`/${at}`, at % 2 ? 'body' : '', 'example.com'])
  }
  session.close()
})

test('a sticky cookie keeps a client on its pod until that pod is removed', async () => {
  await world.start()
  const apps = [await world.app('one'), await world.app('two'), await world.app('three')]
  const sites = [site('example.com', 'web', { isSticky: true })]
  await world.serve(sites, { web: apps.map(({ port }) => port) })
  const first = await world.ask({ host: 'example.com' })
  const { name } = JSON.parse(first.text)
  const [cookie = ''] = first.headers['set-cookie'] ?? []
  const headers = { cookie: `a=b; ${cookie.split(';')[0]}` }
  for (let count = 0; count < 6; count++) {
    const next = await world.ask({ host: 'example.com', headers })
    assert.equal([JSON.parse(next.text).name, next.headers['set-cookie']], [name, undefined])
  }
  await world.serve(sites, {
    web: apps.flatMap(({ port }, at) => (['one', 'two', 'three'][at] === name ? [] : [port])),
  })
  assert.is.not((await world.heard({ host: 'example.com', headers })).name, name)
})

test('a request waits for the first pod of a workload scaled to zero', async () => {
  await world.start()
  const app = await world.app('app')
  await world.serve([site('example.com')], { web: [] }, { sleeper: 'web', sleepAfterMs: 60_000 })
  const response = world.heard({ host: 'example.com' })
  await new Promise(resolve => setTimeout(resolve, 50))
  await world.serve([site('example.com')], { web: [app.port] }, { sleeper: 'web', sleepAfterMs: 60_000 })
  assert.is((await response).name, 'app')
})

test('malformed and ambiguous requests reach no pod', async () => {
  await world.start()
  let count = 0
  const app = await world.app('app', (_request, response) => {
    count++
    response.end()
  })
  await world.serve([site('example.com')], { web: [app.port] })
  const send = (text: string): Promise<string> =>
    new Promise(resolve => {
      const socket = connect(world.ports.http, '127.0.0.1')
      let response = ''
      socket.on('data', data => {
        response += data
      })
      socket.on('error', () => undefined)
      socket.on('close', () => resolve(response))
      socket.write(text)
    })
  const head = 'host: example.com\r\nconnection: close\r\n'
  for (const bad of [
    `POST / HTTP/1.1\r\n${head}content-length: 5\r\ntransfer-encoding: chunked\r\n\r\n0\r\n\r\n`,
    `GET / HTTP/1.1\r\n${head}bad name: 1\r\n\r\n`,
    `GET / HTTP/1.1\r\n${head}cookie: ${'x'.repeat(40_000)}\r\n\r\n`,
    'nonsense\r\n\r\n',
  ])
    assert.match(await send(bad), /^HTTP\/1\.1 4\d\d /, bad.slice(0, 60))
  assert.is(count, 0)
})

test('requests and their 5xx responses are counted by site, once each', async () => {
  await world.start(certificatesFor())
  await checkRequestCounts(world)
})

test.run()
