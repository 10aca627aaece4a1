/** Several streams over one WebSocket: the first byte of a message names its stream. */
import type { MessagePart, WebSocket } from '../../../../api/http/websocket/socket.ts'

export type Channels = {
  readonly parts: AsyncIterable<ChannelPart>
  /** Resolves when the client can take more, or is gone. */
  write(channel: number, bytes: Uint8Array): Promise<void>
  close(): void
}

export type ChannelPart = Omit<MessagePart, 'isText'> & { readonly channel: number }

/** In the forms with base64, the first byte is a letter: `0` names stream 0. */
const ZERO = '0'.charCodeAt(0)

export const channelsOn = (socket: WebSocket, form: 'binary' | 'base64'): Channels => {
  const isBase64 = form === 'base64'
  const parts = channelParts(socket.parts)
  return {
    parts: isBase64 ? decoded(parts) : parts,
    write(channel, bytes) {
      if (!isBase64) return socket.send(Buffer.concat([Uint8Array.of(channel), bytes]), 'binary')
      const text = Buffer.from(bytes).toString('base64')
      return socket.send(Buffer.from(`${String.fromCharCode(ZERO + channel)}${text}`), 'text')
    },
    close: socket.close,
  }
}

/** Takes the first byte off each message. */
async function* channelParts(parts: AsyncIterable<MessagePart>): AsyncGenerator<ChannelPart> {
  let channel: number | null = null
  for await (const part of parts) {
    if (part.isFirst) channel = null
    let { bytes } = part
    const isFirst = channel === null
    if (channel === null) {
      channel = bytes[0] ?? null
      if (channel === null) continue
      bytes = bytes.subarray(1)
    }
    yield { ...part, bytes, isFirst, channel }
  }
}

async function* decoded(parts: AsyncIterable<ChannelPart>): AsyncGenerator<ChannelPart> {
  /** Four letters are three bytes. */
  let rest = ''
  for await (const part of parts) {
    const text = (part.isFirst ? '' : rest) + Buffer.from(part.bytes).toString('latin1')
    const whole = part.isLast ? text.length : text.length - (text.length % 4)
    rest = text.slice(whole)
    yield { ...part, channel: part.channel - ZERO, bytes: Buffer.from(text.slice(0, whole), 'base64') }
  }
}
