/** Writes to clients with backpressure, so that output does not accumulate in memory. */
import type { EventEmitter } from 'node:events'
import type { Duplex } from 'node:stream'

/** Resolves when the first of these events fires. */
export const firstOf = (source: EventEmitter, ...events: readonly string[]): Promise<void> =>
  new Promise(resolve => {
    const settle = (): void => {
      for (const event of events) source.off(event, settle)
      resolve()
    }
    for (const event of events) source.on(event, settle)
  })

/** Writes to a hijacked connection. Resolves when the client can accept more data, or has disconnected. */
export const send = async (connection: Duplex, bytes: Uint8Array): Promise<void> => {
  if (!connection.destroyed && !connection.write(bytes)) await firstOf(connection, 'drain', 'close')
}
