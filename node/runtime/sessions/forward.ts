/** A TCP connection to a port of a container, as a session: `stdin` goes to the port, `stdout` comes from it. */
import { createConnection, type Socket } from 'node:net'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import type { Frame, Session } from '../session.ts'
import { streamFrames } from './frames.ts'
import { writeInput } from './input.ts'

const CONNECT_MS_MAX = 10_000

export type ForwardTarget = {
  readonly address: string
  readonly port: number
  /** The port that the client requested, for error messages. */
  readonly ownPort: number
  readonly podName: string
}

/** Throws E_NOT_FOUND if nothing listens on the port. The session closes without an exit code. */
export const forwardTo = async (target: ForwardTarget, signal: AbortSignal): Promise<Session> => {
  const socket = await connect(target, signal)
  const close = (): void => {
    signal.removeEventListener('abort', close)
    socket.destroy()
  }
  signal.addEventListener('abort', close, { once: true })
  socket.on('error', () => undefined)
  const closed = new Promise<void>(resolve => socket.once('close', () => resolve()))
  async function* frames(): AsyncGenerator<Frame> {
    try {
      yield* streamFrames('stdout', socket.iterator({ destroyOnReturn: false }))
      // The container may still read what the caller sends.
      await closed
      yield { type: 'exit', code: null }
    } catch (thrown) {
      if (!signal.aborted && !socket.destroyed) throw thrown
    } finally {
      close()
    }
  }
  return {
    frames: frames(),
    async write(frame) {
      if (!socket.writable) return
      if (frame.type === 'data') await writeInput(socket, frame.bytes)
      if (frame.type === 'end') socket.end()
    },
    close,
  }
}

const connect = ({ address, port, ownPort, podName }: ForwardTarget, signal: AbortSignal): Promise<Socket> =>
  new Promise((resolve, reject) => {
    const socket = createConnection({ host: address, port, allowHalfOpen: true })
    const fail = (why: string) => {
      socket.destroy()
      const text = { message: `port ${ownPort} of ${podName} accepts no connections`, why }
      reject(new Failure('E_NOT_FOUND', text, { facts: { port: ownPort } }))
    }
    const abort = () => fail('the session was closed')
    signal.addEventListener('abort', abort, { once: true })
    socket.setTimeout(CONNECT_MS_MAX, () => fail(`no response within ${CONNECT_MS_MAX} ms`))
    socket.once('error', error => fail(messageOf(error)))
    socket.once('connect', () => {
      signal.removeEventListener('abort', abort)
      socket.setTimeout(0)
      resolve(socket)
    })
  })
