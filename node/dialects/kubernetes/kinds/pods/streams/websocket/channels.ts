/** Several streams over one WebSocket: the first byte of a message names its stream. */
import { splitPayload, type WebSocket } from '../../../../../../api/http/websocket/socket.ts'

export type Channels = {
  readonly parts: AsyncIterable<ChannelPart>
  /** Resolves when the client can take more, or is gone. */
  write(channel: number, bytes: Uint8Array): Promise<void>
  close(): void
}

export type ChannelPart = { readonly channel: number; readonly bytes: Buffer }

/** In the forms with base64, the first byte is a letter: `0` names stream 0. */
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

/** A large message yields several parts. */
async function* channelParts({ messages }: WebSocket, isBase64: boolean): AsyncGenerator<ChannelPart> {
  for await (const { bytes: message } of messages) {
    const channel = isBase64 ? message[0]! - ZERO : message[0]!
    const payload = isBase64 ? Buffer.from(message.toString('latin1', 1), 'base64') : message.subarray(1)
    for (const bytes of splitPayload(payload)) yield { channel, bytes }
  }
}
