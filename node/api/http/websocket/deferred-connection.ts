/**
 * The stream that `ws` runs on. `ws` needs one for the handshake, but a route gets the client's connection only after the server has sent
 * the head of its reply. Writes before `attach` are discarded: they are the copy of that head that `ws` sends.
 */
import { Duplex } from 'node:stream'
import { firstOf, send } from '../send.ts'

export class DeferredConnection extends Duplex {
  #connection: Duplex | null = null

  /** Relays both directions, with backpressure, until `serve` has settled and its output is flushed. */
  async attach(connection: Duplex, serve: () => Promise<void>): Promise<void> {
    this.#connection = connection
    const receive = (bytes: Uint8Array): unknown => this.push(bytes) || connection.pause()
    connection.on('data', receive)
    connection.once('end', () => this.push(null)).once('close', () => this.destroy())
    // After the closing handshake, `ws` waits for its stream to close, and browsers wait for the server to close first.
    this.once('finish', () => this.destroy())
    if (connection.destroyed) this.destroy()
    try {
      await serve()
    } finally {
      connection.off('data', receive)
      if (!this.destroyed) await firstOf(this.end(), 'close')
    }
  }

  override _read(): void {
    this.#connection?.resume()
  }

  /** Sends a frame's header and payload in one write. */
  override _writev(chunks: { chunk: Uint8Array }[], done: () => void): void {
    if (this.#connection === null) done()
    else send(this.#connection, Buffer.concat(chunks.map(({ chunk }) => chunk))).then(done, done)
  }
}
