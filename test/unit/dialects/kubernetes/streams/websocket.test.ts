/** WebSocket framing (RFC 6455), and the Kubernetes channel protocols on top of it. */
import { duplexPair } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { handshake } from '../../../../../node/api/http/websocket/handshake.ts'
import type { WebSocket } from '../../../../../node/api/http/websocket/socket.ts'
import {
  type CHANNEL_PROTOCOLS,
  channelClient,
} from '../../../../../node/dialects/kubernetes/kinds/pods/streams/websocket/client.ts'
import type { Frame } from '../../../../../node/runtime/session.ts'
import { until } from '../../../../harness/run-command.ts'

const WITHIN_MS = 10_000
const MASK = [0x37, 0xfa, 0x21, 0x3d]
const BINARY = 0x82
const TEXT = 0x81

/** Builds a masked client frame. `head` has the FIN bit and the opcode. */
const frame = (head: number, content: string | Uint8Array): Uint8Array => {
  const bytes = Buffer.from(content)
  const { length } = bytes
  const size = length < 126 ? [length] : length < 65_536 ? [126, length >> 8, length & 255] : null
  const long = Buffer.alloc(9, 127)
  if (size === null) long.writeBigUInt64BE(BigInt(length), 1)
  const lengthBytes = size ?? [...long]
  lengthBytes[0]! |= 0x80
  return Buffer.concat([
    Uint8Array.of(head, ...lengthBytes, ...MASK),
    bytes.map((byte, at) => byte ^ MASK[at % 4]!),
  ])
}

const HEADERS = { 'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==', 'sec-websocket-version': '13' }

const connect = async () => {
  const [here, there] = duplexPair()
  const received: Buffer[] = []
  here.on('data', (chunk: Buffer) => received.push(chunk))
  const { accept } = await handshake({ headers: HEADERS }, [''])
  let socket!: WebSocket
  let finish!: () => void
  const served = accept(opened => {
    socket = opened
    return new Promise(resolve => {
      finish = resolve
    })
  }).connect(there)
  return {
    here,
    there,
    socket,
    /** Returns from the route, and resolves when the server may close the connection. */
    finish: () => {
      finish()
      return served
    },
    /** Resolves with the server's output once it has `length` bytes. */
    received: (length: number) =>
      until(`${length} bytes`, WITHIN_MS, () => {
        const bytes = Buffer.concat(received)
        return bytes.length >= length ? bytes : null
      }),
  }
}

const ALL = { stdin: true, stdout: true, stderr: true, tty: false }

const inputOf = async (
  protocol: (typeof CHANNEL_PROTOCOLS)[number],
  messages: readonly Uint8Array[],
  requested = ALL,
): Promise<readonly Frame[]> => {
  const { here, socket } = await connect()
  const client = channelClient(socket, protocol, requested)
  // Copies each message, as a socket does, because the server unmasks in place.
  for (const message of messages) here.write(Buffer.from(message))
  here.end()
  const frames: Frame[] = []
  for await (const each of client.input) frames.push(each)
  return frames
}

const textOf = (frames: readonly Frame[]): string =>
  Buffer.concat(frames.flatMap(each => (each.type === 'data' ? [each.bytes] : []))).toString()

test('messages of any length arrive intact, fragmented or not', async () => {
  for (const length of [0, 1, 125, 126, 65_535, 65_536, 200_000]) {
    const text = 'x'.repeat(length)
    const whole = await inputOf('v5.channel.k8s.io', [frame(BINARY, `\0${text}`)])
    assert.is(textOf(whole).length, length)
  }
  // A ping may come between the frames of one message.
  const parts = [
    frame(0x02, '\0one '),
    frame(0x89, 'are you there'),
    frame(0x00, 'two '),
    frame(0x80, 'three'),
  ]
  assert.is(textOf(await inputOf('v5.channel.k8s.io', parts)), 'one two three')
})

test('pings get a pong, and a close frame ends the input', async () => {
  const { here, socket, received } = await connect()
  here.write(frame(0x89, 'mark'))
  here.write(frame(0x88, Uint8Array.of(0x03, 0xe8)))
  for await (const _ of socket.messages) assert.unreachable('there is no message')
  assert.equal([...(await received(10))], [0x8a, 4, ...Buffer.from('mark'), 0x88, 2, 0x03, 0xe8])
})

test('unmasked frames and invalid opcodes end the input', async () => {
  for (const wrong of [Uint8Array.of(0x82, 1, 0), frame(0x83, '\0x'), frame(0x80, '\0x'), frame(0xc2, '\0x')])
    assert.equal(await inputOf('v5.channel.k8s.io', [wrong, frame(BINARY, '\0later')]), [])
})

test('a protocol violation closes with 1002, and a message over 32 MiB with 1009', async () => {
  const tooLarge = Uint8Array.of(BINARY, 0xff, 0, 0, 0, 0, 2, 0, 0, 1, ...MASK)
  for (const [wrong, code] of [
    [frame(0x83, 'x'), 1002],
    [tooLarge, 1009],
  ] as const) {
    const { here, socket, received } = await connect()
    here.write(wrong)
    for await (const _ of socket.messages) assert.unreachable('there is no message')
    assert.equal([...(await received(4))], [0x88, 2, code >> 8, code & 255])
  }
})

test('a large message reaches the session in frames of at most 64 KiB', async () => {
  const frames = await inputOf('v5.channel.k8s.io', [frame(BINARY, `\0${'x'.repeat(150_000)}`)])
  assert.equal(
    frames.map(each => textOf([each]).length),
    [65_536, 65_536, 18_928],
  )
})

test('unread input pauses the connection, and none of it is lost', async () => {
  const { here, there, socket } = await connect()
  const message = frame(BINARY, Buffer.alloc(50_000))
  for (let count = 0; count < 20; count++) here.write(Buffer.from(message))
  here.end()
  await until('the pause', WITHIN_MS, () => there.isPaused() || null)
  assert.ok(here.writableLength > 10 * message.length, 'most of the input waits at the client')
  let count = 0
  for await (const _ of socket.messages) count++
  assert.is(count, 20)
})

test('sending blocks on a client that does not read, until it disconnects', async () => {
  const { here, there, socket, finish } = await connect()
  here.pause()
  const sent = socket.send(Buffer.alloc(200_000), 'binary').then(() => 'sent')
  assert.is(await Promise.race([sent, setImmediate('waiting')]), 'waiting')
  there.destroy()
  await sent
  for await (const _ of socket.messages) assert.unreachable('there is no message')
  await finish()
})

test('all output is written before the server closes the connection', async () => {
  const { there, socket, received, finish } = await connect()
  void socket.send(Uint8Array.of(7), 'binary')
  socket.close()
  await finish()
  there.end()
  assert.equal([...(await received(7))], [BINARY, 1, 7, 0x88, 2, 0x03, 0xe8])
})

test('protocol v5 can close stdin, and older versions cannot', async () => {
  const messages = [frame(BINARY, '\0hi'), frame(BINARY, Uint8Array.of(255, 0))]
  const hi = { type: 'data', stream: 'stdin', bytes: Buffer.from('hi') } as const
  assert.equal(await inputOf('v5.channel.k8s.io', messages), [hi, { type: 'end', stream: 'stdin' }])
  assert.equal(await inputOf('v4.channel.k8s.io', messages), [hi])
})

test('terminal resize messages are parsed, and invalid ones are ignored', async () => {
  const messages = ['{"Width":100,"Height":40}', '{"Width":-1,"Height":40}', 'null', '{'].map(text =>
    frame(BINARY, `\u0004${text}`),
  )
  assert.equal(await inputOf('v5.channel.k8s.io', messages), [{ type: 'resize', columns: 100, rows: 40 }])
})

test('input is ignored unless the client requested stdin', async () => {
  assert.equal(await inputOf('v5.channel.k8s.io', [frame(BINARY, '\0hi')], { ...ALL, stdin: false }), [])
})

test('in base64 protocols, channels are digits, and a message may be fragmented anywhere', async () => {
  const text = Buffer.from('some longer input').toString('base64')
  const cut = [frame(0x01, `0${text.slice(0, 6)}`), frame(0x80, text.slice(6))]
  assert.is(textOf(await inputOf('v4.base64.channel.k8s.io', cut)), 'some longer input')
  const { socket, received, finish } = await connect()
  const client = channelClient(socket, 'base64.channel.k8s.io', ALL)
  await client.send('stderr', Buffer.from('oops'))
  await client.finish({ type: 'exit', code: 0 })
  await finish()
  const sent = [
    Uint8Array.of(TEXT, 1),
    '1',
    Uint8Array.of(TEXT, 9),
    '2b29wcw==',
    Uint8Array.of(0x88, 2, 0x03, 0xe8),
  ]
  const expected = Buffer.concat(sent.map(each => Buffer.from(each as string)))
  assert.equal(await received(expected.length), expected)
})

test("the handshake selects the client's first supported subprotocol", async () => {
  const known = ['v5.channel.k8s.io', 'v4.channel.k8s.io', '']
  const offer = (protocols: string, more = {}) =>
    handshake({ headers: { ...HEADERS, 'sec-websocket-protocol': protocols, ...more } }, known)
  const { protocol, accept } = await offer('other, v4.channel.k8s.io, v5.channel.k8s.io')
  assert.is(protocol, 'v4.channel.k8s.io')
  // The key and its accept value are the example from RFC 6455.
  assert.equal(accept(async () => undefined).headers, {
    'sec-websocket-accept': 's3pPLMBiTxaQ9kYGzzhZRbK+xOo=',
    'sec-websocket-protocol': 'v4.channel.k8s.io',
  })
  assert.is((await offer('')).protocol, '')
  assert.match(await offer('v9').then(() => 'accepted', String), /not supported/)
  for (const wrong of [
    { 'sec-websocket-key': undefined },
    { 'sec-websocket-key': 'k' },
    { 'sec-websocket-version': '8' },
  ])
    assert.match(await offer('', wrong).then(() => 'accepted', String), /Sec-WebSocket-Key/)
})

test.run()
