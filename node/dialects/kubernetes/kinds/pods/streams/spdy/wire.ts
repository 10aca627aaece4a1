/** The byte transport below SPDY: an upgraded connection or a WebSocket tunnel. */
import type { Duplex } from 'node:stream'
import { send } from '../../../../../../api/http/send.ts'
import type { WebSocket } from '../../../../../../api/http/websocket/socket.ts'

export type Wire = {
  readonly bytes: AsyncIterable<Uint8Array>
  /** Backpressure: resolves when the client can accept more data, or has disconnected. */
  send(bytes: Uint8Array): Promise<void>
}

export const wireOf = (connection: Duplex): Wire => ({
  bytes: connection.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>,
  send: bytes => send(connection, bytes),
})

/** Treats a WebSocket as a byte stream, ignoring message boundaries. */
export const tunnelOf = (socket: WebSocket): Wire => ({
  bytes: bytesOf(socket),
  send: bytes => socket.send(bytes, 'binary'),
})

async function* bytesOf({ messages }: WebSocket): AsyncGenerator<Uint8Array> {
  for await (const { bytes } of messages) yield bytes
}
