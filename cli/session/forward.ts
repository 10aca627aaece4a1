/**
 * Forwards one local TCP connection to a pod's port over a framed session. Each direction can be half-closed
 * independently.
 */
import type { Socket } from 'node:net'
import type { Duplex, Writable } from 'node:stream'
import { decodeFrames, encodeFrame } from '../../node/dialects/native/schema/frames.ts'
import { FRAME_BYTES_MAX } from '../../node/runtime/session.ts'

/**
 * Resolves when both directions are closed, or the local client has disconnected. Throws if the connection to the pod
 * fails.
 */
export const relay = async (socket: Socket, session: Duplex): Promise<void> => {
  const end = (): void => void session.destroy()
  socket.once('close', end)
  if (socket.destroyed) end()
  void sendInput(socket, session).catch(end)
  try {
    for await (const frame of decodeFrames(session)) {
      if (frame.type === 'exit') return
      if (frame.type === 'end') socket.end()
      if (frame.type === 'data' && !socket.write(frame.bytes)) await drained(socket)
    }
  } catch (thrown) {
    if (!socket.destroyed) throw thrown
  } finally {
    end()
    // Reset the socket after a failure, so that the client cannot mistake a truncated stream for a complete one.
    if (socket.writableEnded) socket.destroySoon()
    else socket.resetAndDestroy()
  }
}

const sendInput = async (socket: Socket, session: Duplex): Promise<void> => {
  const send = async (bytes: Uint8Array): Promise<void> => {
    if (!session.destroyed && !session.write(bytes)) await drained(session)
  }
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    const bytes = chunk as Buffer
    for (let at = 0; at < bytes.length; at += FRAME_BYTES_MAX)
      await send(
        encodeFrame({ type: 'data', stream: 'stdin', bytes: bytes.subarray(at, at + FRAME_BYTES_MAX) }),
      )
  }
  await send(encodeFrame({ type: 'end', stream: 'stdin' }))
}

/** Backpressure: resolves when the stream drains or closes. */
const drained = (stream: Writable): Promise<void> =>
  new Promise(resolve => {
    const done = (): void => {
      stream.off('drain', done).off('close', done)
      resolve()
    }
    if (stream.destroyed) return resolve()
    stream.on('drain', done).on('close', done)
  })
