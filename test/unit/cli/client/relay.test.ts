/** `tutti proxy` relays requests of local programs to a node. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage, type RequestOptions, request, type Server } from 'node:http'
import { type AddressInfo, createServer as createListener, type Server as Listener } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createRelay, type Relay } from '../../../../cli/client/relay.ts'

let folder = ''
let node: Server
let relay: Relay
let listener: Listener
let seen: IncomingMessage[] = []

test.before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'tutti-relay-'))
  node = createServer(async (message, reply): Promise<unknown> => {
    seen.push(message)
    if (message.url === '/cut' || (message.url === '/api/v1/scheduler' && seen.length === 1))
      return message.socket.destroy()
    if (message.url === '/refused') return reply.writeHead(404, { 'x-why': 'gone' }).end('no such thing')
    if (message.url?.endsWith('/stream')) {
      reply.writeHead(200, message.url === '/mesos/stream' ? { 'mesos-stream-id': '1' } : {})
      for (const word of ['one', 'two']) reply.write(word)
      return setImmediate(() => message.socket.destroy())
    }
    const parts: Buffer[] = []
    for await (const part of message) parts.push(part)
    return reply.end(`${message.method} ${Buffer.concat(parts)}`)
  })
  node.on('upgrade', (message, socket, head) => {
    const length = Number(message.headers['content-length'] ?? 0)
    socket.write('HTTP/1.1 101 UPGRADED\r\nconnection: Upgrade\r\nupgrade: tcp\r\n\r\n')
    let text = head.toString()
    const respond = () => {
      if (text.length < length + 4) return
      socket.end(`${text.slice(0, length)}|${text.slice(length)}`)
    }
    const append = (part: Buffer) => {
      text += part
      respond()
    }
    // Node.js 26 delivers the body through the request.
    message.on('data', append)
    socket.on('data', append)
    respond()
  })
  await once(node.listen(join(folder, 'node')), 'listening')
  const addresses = [
    `unix:${join(folder, 'none')}`,
    `unix:${join(folder, 'node')}`,
    `unix:${join(folder, 'node')}`,
  ]
  relay = createRelay({ addresses, token: null })
  listener = createListener({ allowHalfOpen: true }, relay.accept)
  await once(listener.listen(0, '127.0.0.1'), 'listening')
})
test.before.each(() => {
  seen = []
})
test.after(() => {
  relay.close()
  listener.close()
  node.closeAllConnections()
  node.close()
  rmSync(folder, { recursive: true, force: true })
})

type Result = { readonly status: number | undefined; readonly text: string; readonly isCut: boolean }

const send = async (path: string, options: RequestOptions = {}, body = ''): Promise<Result> => {
  const { port } = listener.address() as AddressInfo
  const outgoing = request({ host: '127.0.0.1', port, path, agent: false, ...options })
  outgoing.end(body)
  const [response] = (await once(outgoing, 'response')) as [IncomingMessage]
  let text = ''
  try {
    for await (const part of response) text += part
    return { status: response.statusCode, text, isCut: false }
  } catch {
    return { status: response.statusCode, text, isCut: true }
  }
}

test("requests and errors are relayed unchanged, without the client's credentials", async () => {
  const headers = { authorization: 'Basic eDp5', cookie: 'a=b', 'x-own': 'yes' }
  assert.is((await send('/a?b=c', { method: 'POST', headers }, 'text')).text, 'POST text')
  assert.is(seen[0]?.url, '/a?b=c')
  assert.is(seen[0]?.headers['x-own'], 'yes')
  assert.is(seen[0]?.headers.authorization, undefined)
  assert.is(seen[0]?.headers.cookie, undefined)
  assert.equal(await send('/refused'), { status: 404, text: 'no such thing', isCut: false })
})

test('cross-origin and DNS rebinding requests are rejected', async () => {
  const { port } = listener.address() as AddressInfo
  for (const headers of [
    { host: 'evil.example' },
    { host: `127.0.0.1.evil.example:${port}` },
    { origin: 'http://evil.example' },
    { origin: 'null' },
    { origin: 'http://localhost:3000' },
    { 'sec-fetch-site': 'cross-site' },
  ])
    assert.is((await send('/', { headers })).status, 403, JSON.stringify(headers))
  assert.is(seen.length, 0)
  const own = `localhost:${port}`
  assert.is((await send('/', { headers: { host: own, origin: `http://${own}` } })).status, 200)
})

test('a request that reached a node is not retried on another', async () => {
  const { status, text } = await send('/cut', { method: 'POST' }, 'once')
  assert.is(status, 503)
  assert.match(text, 'without a response')
  assert.is(seen.length, 1)
})

test('a Mesos scheduler call is retried on the next node when the connection breaks', async () => {
  assert.is((await send('/api/v1/scheduler', { method: 'POST' }, 'call')).text, 'POST call')
  assert.is(seen.length, 2)
})

test('a broken stream is aborted, but a Mesos stream ends cleanly so that clients resubscribe', async () => {
  assert.equal(await send('/stream'), { status: 200, text: 'onetwo', isCut: true })
  assert.equal(await send('/mesos/stream'), { status: 200, text: 'onetwo', isCut: false })
})

test('an upgraded connection is relayed after the body of its request', async () => {
  const { port } = listener.address() as AddressInfo
  const headers = { connection: 'Upgrade', upgrade: 'tcp', 'content-length': 4 }
  const outgoing = request({ host: '127.0.0.1', port, path: '/exec', method: 'POST', headers })
  outgoing.end('body')
  const [response, socket] = await once(outgoing, 'upgrade')
  assert.is(response.statusCode, 101)
  socket.write('more')
  let text = ''
  for await (const part of socket) text += part
  assert.is(text, 'body|more')
})

test.run()
