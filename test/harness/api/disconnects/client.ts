/** A client that sends a request and disconnects abruptly at a chosen moment. */
import { connect, type Socket } from 'node:net'
import type { Endpoint } from '../client.ts'

export const MOMENTS = [
  'in the head',
  'before the body',
  'in the body',
  'after the request',
  'after the head of the reply',
  'in the reply',
] as const

export type Moment = (typeof MOMENTS)[number]

/**
 * `end` closes the connection. `half` half-closes it some time before closing. `reset` sends a TCP reset, as a machine
 * that has lost the connection's state does; it works only over TCP.
 */
export const CLOSE_MODES = ['end', 'half', 'reset'] as const

export type CloseMode = (typeof CLOSE_MODES)[number]

export type RawRequest = {
  readonly method: string
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: Uint8Array
}

/** Some requests get no reply until an event occurs. */
const REPLY_WITHIN_MS = 200

/**
 * Resolves when the client has disconnected. `restMs` is how long it pauses at `moment`, and `replyWithinMs` how long
 * it waits for a reply.
 */
export const disconnect = async (
  endpoint: Endpoint,
  request: RawRequest,
  {
    moment,
    way,
    restMs,
    replyWithinMs = REPLY_WITHIN_MS,
  }: {
    readonly moment: Moment
    readonly way: CloseMode
    readonly restMs: number
    readonly replyWithinMs?: number | undefined
  },
): Promise<void> => {
  const socket = 'socketPath' in endpoint ? connect({ path: endpoint.socketPath }) : connect(endpoint)
  // The server may reject the request and close the connection first.
  socket.on('error', () => undefined)
  const { method, path, headers, body } = request
  const lines = Object.entries({ host: 'localhost', 'content-length': String(body.length), ...headers })
  const head = `${method} ${path} HTTP/1.1\r\n${lines.map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`
  const wait = (ms: number): Promise<void> => new Promise(done => setTimeout(done, ms))
  switch (moment) {
    case 'in the head':
      socket.write(head.slice(0, head.length / 2))
      break
    case 'before the body':
      socket.write(head)
      break
    case 'in the body':
      socket.write(head)
      socket.write(body.subarray(0, body.length / 2))
      break
    default:
      socket.write(head)
      socket.write(body)
      if (moment !== 'after the request') await waitForData(socket, replyWithinMs)
      if (moment === 'in the reply') socket.pause()
  }
  await wait(restMs)
  if (way === 'half') {
    socket.end()
    await wait(restMs)
  }
  // Node leaks the descriptor of a socket that is reset during its shutdown.
  if (way === 'reset' && !('socketPath' in endpoint) && !socket.writableEnded) socket.resetAndDestroy()
  else socket.destroy()
  if (!socket.closed) await new Promise(done => socket.once('close', done))
}

const waitForData = (socket: Socket, withinMs: number): Promise<void> =>
  new Promise(resolve => {
    const settle = (): void => {
      clearTimeout(timer)
      socket.off('data', settle).off('close', settle)
      resolve()
    }
    const timer = setTimeout(settle, withinMs)
    socket.on('data', settle).on('close', settle)
  })
