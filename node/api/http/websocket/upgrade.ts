/** Runs the handshake of `ws` on a stream. This file is loaded lazily, on the first WebSocket. */
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { type WebSocket as Endpoint, WebSocketServer } from 'ws'

const ACCEPT = 'Sec-WebSocket-Accept: '

const SERVER_OPTIONS = {
  noServer: true,
  clientTracking: false,
  // A message is buffered whole. A larger one closes the socket with 1009.
  maxPayload: 32 * 1024 * 1024,
  // kubectl pings every 5 s, even while a pager keeps it from reading the pongs. This limit covers half a day.
  maxPendingAutoPongs: 10_000,
  skipUTF8Validation: true,
}

type Upgraded = { readonly endpoint: Endpoint; readonly acceptKey: string }

/** Resolves with null if the key is missing or malformed. */
export const upgrade = (stream: Duplex, version: string, key: string | undefined): Promise<Upgraded | null> =>
  new Promise(resolve => {
    const headers = { upgrade: 'websocket', 'sec-websocket-version': version, 'sec-websocket-key': key }
    let acceptKey = ''
    new WebSocketServer(SERVER_OPTIONS)
      .on('wsClientError', () => resolve(null))
      .on('headers', lines => {
        acceptKey = lines.find(line => line.startsWith(ACCEPT))!.slice(ACCEPT.length)
      })
      .handleUpgrade({ method: 'GET', headers } as IncomingMessage, stream, Buffer.alloc(0), endpoint =>
        resolve({ endpoint, acceptKey }),
      )
  })
