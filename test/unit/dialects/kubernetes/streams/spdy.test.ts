/** SPDY/3.1, from the frames that kubectl 1.20 sends for `kubectl exec -i`. */
import { duplexPair } from 'node:stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../../../node/async/clock.ts'
import { spdyClient } from '../../../../../node/dialects/kubernetes/kinds/pods/streams/spdy/client.ts'
import { serveSpdy } from '../../../../../node/dialects/kubernetes/kinds/pods/streams/spdy/connection.ts'
import type { SpdyStream } from '../../../../../node/dialects/kubernetes/kinds/pods/streams/spdy/stream.ts'
import type { Frame } from '../../../../../node/runtime/session.ts'
import { until } from '../../../../harness/run-command.ts'

/**
 * Frames that open the streams `error`, `stdin`, `stdout` and `stderr`. Their headers share one compression context.
 */
const OPENING = [
  '80030001000000290000000100000000000078f9e3c6a7c26260606004a7b392a2d4c45c6851c29a0a0a6800000000ffff',
  '800300010000001700000003000000000000c22e555c92929907000000ffff',
  '800300010000001900000005000000000000c22ac5565c92925f5a02000000ffff',
  '800300010000001500000007000000000000c229975a5404000000ffff',
]
const STDIN = 3
const PING = '800300060000000400000001'
const REPLY_TO_FIRST = '8003000200000014000000017801000400fbff00000000000000ffff'
/** The reply to the last of the four opening frames. */
const REPLY_TO_LAST = '800300020000001200000007'
const WITHIN_MS = 10_000

const data = (id: number, content: Uint8Array, flags = 0): Buffer => {
  const head = Buffer.alloc(8)
  head.writeUInt32BE(id)
  head.writeUInt32BE(content.byteLength, 4)
  head[4] = flags
  return Buffer.concat([head, content])
}

class Peer {
  readonly #here
  readonly wire
  received = ''

  constructor() {
    const [here, there] = duplexPair()
    this.#here = here
    here.on('data', (chunk: Buffer) => {
      this.received += chunk.toString('hex')
    })
    this.wire = {
      bytes: there.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>,
      async send(bytes: Uint8Array) {
        there.write(bytes)
      },
    }
  }

  send(...frames: readonly (string | Uint8Array)[]): void {
    for (const frame of frames)
      this.#here.write(typeof frame === 'string' ? Buffer.from(frame, 'hex') : frame)
  }

  /** Waits until the server has sent this frame. */
  waitFor(frame: string | Uint8Array): Promise<true> {
    const awaited = typeof frame === 'string' ? frame : Buffer.from(frame).toString('hex')
    return until(`the frame ${awaited}`, WITHIN_MS, () => this.received.includes(awaited) || null)
  }

  disconnect(): void {
    this.#here.end()
  }
}

const textOf = async (bytes: AsyncIterable<Uint8Array>): Promise<string> => {
  const parts: Uint8Array[] = []
  for await (const part of bytes) parts.push(part)
  return Buffer.concat(parts).toString()
}

test('streams open with their headers, however the bytes are chunked', async () => {
  for (const isSplit of [false, true]) {
    const peer = new Peer()
    const streams: SpdyStream[] = []
    const connection = serveSpdy(peer.wire, stream => streams.push(stream) > 0)
    const bytes = Buffer.from(OPENING.join(''), 'hex')
    peer.send(...(isSplit ? [...bytes].map(byte => Uint8Array.of(byte)) : [bytes]))
    await peer.waitFor(REPLY_TO_LAST)
    const types = streams.map(({ id, headers }) => `${id} ${headers.streamtype}`)
    assert.equal(types, ['1 error', '3 stdin', '5 stdout', '7 stderr'])
    assert.ok(peer.received.startsWith(REPLY_TO_FIRST), peer.received)
    connection.close()
  }
})

test('data reaches its stream until the client half-closes it, and pings get a reply', async () => {
  const peer = new Peer()
  const streams: SpdyStream[] = []
  serveSpdy(peer.wire, stream => streams.push(stream) > 0)
  peer.send(...OPENING, data(STDIN, Buffer.from('some ')), PING, data(STDIN, Buffer.from('input'), 1))
  await peer.waitFor(PING)
  assert.is(await textOf(streams[1]!.bytes), 'some input')
  peer.disconnect()
})

test('a client disconnect closes all streams', async () => {
  const peer = new Peer()
  const streams: SpdyStream[] = []
  const connection = serveSpdy(peer.wire, stream => streams.push(stream) > 0)
  peer.send(...OPENING, data(STDIN, Buffer.from('half')))
  await peer.waitFor(REPLY_TO_LAST)
  const reading = textOf(streams[1]!.bytes)
  peer.disconnect()
  await connection.closed
  assert.is(await reading, 'half')
})

test('a malformed frame closes the connection, but a rejected stream does not', async () => {
  const peer = new Peer()
  const connection = serveSpdy(peer.wire, ({ headers }) => headers.streamtype !== 'stdin')
  peer.send(...OPENING)
  await peer.waitFor('80030003000000080000000300000001')
  await peer.waitFor(REPLY_TO_LAST)
  // The headers are truncated.
  peer.send('80030001000000120000000900000000000078f9e3c6a7c2ffff')
  await connection.closed
})

test('unread input applies backpressure to the client', async () => {
  const peer = new Peer()
  const streams: SpdyStream[] = []
  serveSpdy(peer.wire, stream => streams.push(stream) > 0)
  peer.send(...OPENING)
  for (let count = 0; count < 40; count++) peer.send(data(STDIN, Buffer.alloc(32 * 1024)))
  peer.send(PING)
  await peer.waitFor(REPLY_TO_LAST)
  assert.not(peer.received.endsWith(PING), 'the ping is queued behind the unread data')
  let byteCount = 0
  for await (const part of streams[1]!.bytes) {
    byteCount += part.byteLength
    if (byteCount === 40 * 32 * 1024) break
  }
  await peer.waitFor(PING)
  peer.disconnect()
})

test('an exec starts once the client has opened all streams, and ends with the exit status', async () => {
  const peer = new Peer()
  const requested = { stdin: true, stdout: true, stderr: true, tty: false }
  const { signal } = new AbortController()
  const opening = spdyClient(peer.wire, {
    protocol: 'v4.channel.k8s.io',
    requested,
    clock: systemClock(),
    signal,
  })
  peer.send(...OPENING, data(STDIN, Buffer.from('hi'), 1))
  const client = (await opening)!
  const frames: Frame[] = []
  for await (const frame of client.input) {
    frames.push(frame)
    if (frame.type === 'end') break
  }
  assert.equal(frames, [
    { type: 'data', stream: 'stdin', bytes: Buffer.from('hi') },
    { type: 'end', stream: 'stdin' },
  ])
  await client.send('stderr', Buffer.from('oops'))
  await client.finish({ type: 'exit', code: 3 })
  await peer.waitFor(data(7, Buffer.from('oops')))
  assert.match(
    Buffer.from(peer.received, 'hex').toString('latin1'),
    '"causes":[{"reason":"ExitCode","message":"3"}]',
  )
})

test('no exec starts if the client disconnects before it opens all streams', async () => {
  const peer = new Peer()
  const requested = { stdin: true, stdout: true, stderr: true, tty: true }
  const { signal } = new AbortController()
  const opening = spdyClient(peer.wire, {
    protocol: 'v4.channel.k8s.io',
    requested,
    clock: systemClock(),
    signal,
  })
  peer.send(...OPENING)
  peer.disconnect()
  assert.is(await opening, null, 'the stream `resize` is missing')
})

test.run()
