/** `kubectl exec` and `attach` over a WebSocket. */

import type { WebSocket } from '../../../../../../api/http/websocket/socket.ts'
import type { Frame } from '../../../../../../runtime/session.ts'
import { formatOutcome, parseResize, type StreamClient, type StreamFlags } from '../client.ts'
import { type ChannelPart, channelsOn } from './channels.ts'

export const CHANNEL_PROTOCOLS = [
  'v5.channel.k8s.io',
  'v4.channel.k8s.io',
  'v4.base64.channel.k8s.io',
  'channel.k8s.io',
  'base64.channel.k8s.io',
  '',
] as const

type ChannelProtocol = (typeof CHANNEL_PROTOCOLS)[number]

const STDIN = 0
const STDOUT = 1
const STDERR = 2
const OUTCOME = 3
const RESIZE = 4
/** The half-close signal of protocol v5. The next byte is the channel to close. */
const CLOSE = 255
const RESIZE_BYTES_MAX = 1_024

/** The default user agent of client-go: `kubectl/v1.32.3 (linux/amd64) kubernetes/32cc146`. */
const CLIENT_GO = ') kubernetes/'

export const channelClient = (
  socket: WebSocket,
  protocol: ChannelProtocol,
  { stdin, stdout, stderr }: StreamFlags,
  userAgent = '',
): StreamClient => {
  const { parts, write, close } = channelsOn(socket, protocol.includes('base64') ? 'base64' : 'binary')
  // An empty message signals that the streams are open, and some clients wait for it. client-go does not: it starts to read before it has
  // registered its streams, and logs "Unknown stream id" if the message arrives in between.
  if (!userAgent.includes(CLIENT_GO))
    void write(stdout ? STDOUT : stderr ? STDERR : OUTCOME, new Uint8Array())
  return {
    input: readFrames(parts, { hasStdin: stdin, hasClose: protocol === 'v5.channel.k8s.io' }),
    send: (stream, bytes) => write(stream === 'stdout' ? STDOUT : STDERR, bytes),
    async finish(outcome) {
      const text = formatOutcome(outcome, protocol.startsWith('v') ? 'status' : 'text')
      if (text !== '') await write(OUTCOME, Buffer.from(text))
      close()
    },
  }
}

async function* readFrames(
  parts: AsyncIterable<ChannelPart>,
  { hasStdin, hasClose }: { readonly hasStdin: boolean; readonly hasClose: boolean },
): AsyncGenerator<Frame> {
  for await (const { channel, bytes } of parts) {
    if (channel === STDIN && hasStdin) yield { type: 'data', stream: 'stdin', bytes }
    if (channel === CLOSE && hasClose && hasStdin && bytes[0] === STDIN)
      yield { type: 'end', stream: 'stdin' }
    const resize = channel === RESIZE ? parseResize(bytes.toString('utf8', 0, RESIZE_BYTES_MAX)) : null
    if (resize !== null) yield resize
  }
}
