/** `tutti proxy`: requests of local programs on their way to a node. */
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
    const answer = () => {
      if (text.length < length + 4) return
      socket.end(`${text.slice(0, length)}|${text.slice(length)}`)
    }
    socket.on('data', (part: Buffer) => {
      text += part
      answer()
    })
    answer()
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

type Answer = { readonly status: number | undefined; readonly text: string; readonly isCut: boolean }

const ask = async (path: string, options: RequestOptions = {}, body = ''): Promise<Answer> => {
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

test('requests and refusals pass as they are, and credentials of the program stay behind', async () => {
  const headers = { authorization: 'Basic eDp5', cookie: 'a=b', 'x-own': 'yes' }
  assert.is((await ask('/a?b=c', { method: 'POST', headers }, 'text')).text, 'POST text')
  assert.is(seen[0]?.url, '/a?b=c')
  assert.is(seen[0]?.headers['x-own'], 'yes')
  assert.is(seen[0]?.headers.authorization, undefined)
  assert.is(seen[0]?.headers.cookie, undefined)
  assert.equal(await ask('/refused'), { status: 404, text: 'no such thing', isCut: false })
})

test('web pages are refused, by their origin and by a name that leads here', async () => {
  const { port } = listener.address() as AddressInfo
  for (const headers of [
    { host: 'evil.example' },
    { host: `127.0.0.1.evil.example:${port}` },
    { origin: 'http://evil.example' },
    { origin: 'null' },
    { origin: 'http://localhost:3000' },
    { 'sec-fetch-site': 'cross-site' },
  ])
    assert.is((await ask('/', { headers })).status, 403, JSON.stringify(headers))
  assert.is(seen.length, 0)
  const own = `localhost:${port}`
  assert.is((await ask('/', { headers: { host: own, origin: `http://${own}` } })).status, 200)
})

test('a request that a node has got goes to no other one', async () => {
  const { status, text } = await ask('/cut', { method: 'POST' }, 'once')
  assert.is(status, 503)
  assert.match(text, 'without a response')
  assert.is(seen.length, 1)
})

test('a call of a Mesos framework goes to the next node when one dies with it', async () => {
  assert.is((await ask('/api/v1/scheduler', { method: 'POST' }, 'call')).text, 'POST call')
  assert.is(seen.length, 2)
})

test('a stream that is cut stays cut; that of a Mesos framework ends, so that every client subscribes again', async () => {
  assert.equal(await ask('/stream'), { status: 200, text: 'onetwo', isCut: true })
  assert.equal(await ask('/mesos/stream'), { status: 200, text: 'onetwo', isCut: false })
})

test('a connection goes on with another protocol, after the body of its request', async () => {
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
