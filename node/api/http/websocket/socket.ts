/** The server's side of an open WebSocket, with backpressure in both directions. `ws` does the framing and answers pings. */
import { on } from 'node:events'
import type { WebSocket as Endpoint } from 'ws'

export type Message = { readonly bytes: Buffer; readonly isText: boolean }

export type WebSocket = {
  /** Ends when the client closes the socket, disconnects or violates the protocol. */
  readonly messages: AsyncIterable<Message>
  /** Sends one message. Resolves when the client can accept more, or has disconnected. */
  send(bytes: Uint8Array, type: 'text' | 'binary'): Promise<void>
  /** Starts the closing handshake. Nothing is sent afterwards. */
  close(): void
}

const NORMAL_CLOSURE = 1000
const CHUNK_BYTES_MAX = 64 * 1024

export const wrapEndpoint = (endpoint: Endpoint): WebSocket => {
  // `ws` has already sent the close code for the error.
  endpoint.on('error', () => undefined)
  // Subscribes at once, so that no message is lost. Pauses the endpoint while messages wait.
  const events = on(endpoint, 'message', { close: ['close'], highWaterMark: 1 })

  async function* messages(): AsyncGenerator<Message> {
    try {
      for await (const [bytes, isBinary] of events) yield { bytes, isText: !isBinary }
    } catch {
      // A protocol violation ends the input like a close.
    }
  }

  return {
    messages: messages(),
    send: (bytes, type) =>
      new Promise(resolve => endpoint.send(bytes, { binary: type === 'binary' }, () => resolve())),
    close: () => endpoint.close(NORMAL_CLOSURE),
  }
}

/**
 * Splits a payload into chunks for an exec or attach session, whose frames may be relayed to another node and must stay
 * small.
 */
export function* splitPayload(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES_MAX) yield bytes.subarray(at, at + CHUNK_BYTES_MAX)
}
