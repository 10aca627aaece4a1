/** Port forwarding: how streams map to connections, and how connection errors are reported. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ConnectPort } from '../../../../../node/dialects/kubernetes/kinds/pods/streams/ports/connect.ts'
import {
  forwardChannels,
  parsePorts,
} from '../../../../../node/dialects/kubernetes/kinds/pods/streams/ports/forward.ts'
import type { ChannelPart } from '../../../../../node/dialects/kubernetes/kinds/pods/streams/websocket/channels.ts'

/** Port 81 is closed. All others echo their input. */
const connect: ConnectPort = async (port, { bytes, write }) => {
  if (port === 81) return 'nothing listens there'
  for await (const part of bytes) await write(part)
  return null
}

async function* messages(...sent: readonly (readonly [number, string])[]): AsyncGenerator<ChannelPart> {
  for (const [channel, text] of sent) yield { channel, bytes: Buffer.from(text) }
}

test('each port has a data stream and an error stream, which start with the port number', async () => {
  const received: Record<number, string> = {}
  let isClosed = false
  const channels = {
    // Streams 1 and 9 accept no data.
    parts: messages([0, 'one '], [4, 'three'], [0, 'two'], [1, 'x'], [9, 'x'], [8, 'x']),
    async write(channel: number, bytes: Uint8Array) {
      received[channel] = (received[channel] ?? '') + Buffer.from(bytes).toString('latin1')
    },
    close() {
      isClosed = true
    },
  }
  await forwardChannels(channels, [80, 81, 8080], connect)
  assert.equal(received, {
    0: 'P\0one two',
    1: 'P\0',
    2: 'Q\0',
    3: 'Q\0nothing listens there',
    4: '\x90\x1fthree',
    5: '\x90\x1f',
  })
  assert.ok(isClosed)
})

test('a broken client connection closes all forwarded connections', async () => {
  async function* broken(): AsyncGenerator<ChannelPart> {
    yield* messages([0, 'half'])
    throw new Error('the connection was reset')
  }
  let output = ''
  const write = async (_channel: number, bytes: Uint8Array): Promise<void> => {
    output += Buffer.from(bytes).toString()
  }
  await forwardChannels({ parts: broken(), write, close: () => undefined }, [80], connect)
  assert.match(output, /half$/)
})

test('ports may be comma-separated or repeated, and invalid ones are rejected', () => {
  assert.equal(parsePorts({ parameters: { ports: ['80,81', '8080'] } }), [80, 81, 8080])
  for (const ports of [undefined, [''], ['0'], ['65536'], ['http'], [Array(128).fill('80').join()]])
    assert.throws(() => parsePorts({ parameters: ports === undefined ? {} : { ports } }), /port/)
})

test.run()
