/**
 * Kubernetes' channel protocol: multiplexes streams over one WebSocket. A message's first byte is its channel number.
 */
import { splitPayload, type WebSocket } from '../../../../../../api/http/websocket/socket.ts'

export type Channels = {
  readonly parts: AsyncIterable<ChannelPart>
  /** Backpressure: resolves when the client can accept more data, or has disconnected. */
  write(channel: number, bytes: Uint8Array): Promise<void>
  close(): void
}

export type ChannelPart = { readonly channel: number; readonly bytes: Buffer }

/** The base64 protocols encode the channel number as an ASCII digit. */
const ZERO = '0'.charCodeAt(0)

export const channelsOn = (socket: WebSocket, form: 'binary' | 'base64'): Channels => {
  const isBase64 = form === 'base64'
  return {
    parts: channelParts(socket, isBase64),
    write(channel, bytes) {
      if (!isBase64) return socket.send(Buffer.concat([Uint8Array.of(channel), bytes]), 'binary')
      const text = Buffer.from(bytes).toString('base64')
      return socket.send(Buffer.from(`${String.fromCharCode(ZERO + channel)}${text}`), 'text')
    },
    close: socket.close,
  }
}

/** Splits a large message into several parts. */
async function* channelParts({ messages }: WebSocket, isBase64: boolean): AsyncGenerator<ChannelPart> {
  for await (const { bytes: message } of messages) {
    const channel = isBase64 ? message[0]! - ZERO : message[0]!
    const payload = isBase64 ? Buffer.from(message.toString('latin1', 1), 'base64') : message.subarray(1)
    for (const bytes of splitPayload(payload)) yield { channel, bytes }
  }
}
