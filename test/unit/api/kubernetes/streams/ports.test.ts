/** Forwarded ports: which connection each stream belongs to, and what a client hears of one that fails. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ConnectPort } from '../../../../../node/dialects/kubernetes/kinds/pods/streams/ports/connect.ts'
import {
  forwardChannels,
  parsePorts,
} from '../../../../../node/dialects/kubernetes/kinds/pods/streams/ports/forward.ts'
import type { ChannelPart } from '../../../../../node/dialects/kubernetes/kinds/pods/streams/websocket/channels.ts'

/** Port 81 is closed; all others send back what they get. */
const connect: ConnectPort = async (port, { bytes, write }) => {
  if (port === 81) return 'nothing listens there'
  for await (const part of bytes) await write(part)
  return null
}

async function* messages(...sent: readonly (readonly [number, string])[]): AsyncGenerator<ChannelPart> {
  for (const [channel, text] of sent) yield { channel, bytes: Buffer.from(text) }
}

test('each port has a stream for data and one for errors, which begin with its number', async () => {
  const received: Record<number, string> = {}
  let isClosed = false
  const channels = {
    // Streams 1 and 9 take no data.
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

test('a client whose connection breaks ends all connections', async () => {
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

test('ports are named once or several times, and what is none is refused', () => {
  assert.equal(parsePorts({ parameters: { ports: ['80,81', '8080'] } }), [80, 81, 8080])
  for (const ports of [undefined, [''], ['0'], ['65536'], ['http'], [Array(128).fill('80').join()]])
    assert.throws(() => parsePorts({ parameters: ports === undefined ? {} : { ports } }), /port/)
})

test.run()
