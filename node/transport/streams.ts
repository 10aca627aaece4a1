/**
 * Adapts libp2p streams to framed pipes and writables. Backpressure uses only the `drain` event, because libp2p's
 * `onDrain()` works once per stream. Reading uses `message` events, because async iteration buffers without bound.
 */
import type { Connection, Stream, StreamMessageEvent } from '@libp2p/interface'
import { collectStreamBuffers } from '../measures/buffer-garbage.ts'
import type { Pipe, PipeSink } from './calls/pipe.ts'
import { FrameReader, frameOf } from './frames.ts'
import type { Writable } from './outbox.ts'

/**
 * Handles the inbound streams of one libp2p protocol. `streamsMax` limits the concurrent streams per connection and
 * direction.
 */
export type StreamHandler = {
  readonly name: string
  readonly streamsMax: number
  readonly handle: (stream: Stream, connection: Connection) => void
}

/** A stream is aborted if a graceful close takes longer than this. */
const CLOSE_MS_MAX = 10_000

export const closeSoftly = (stream: Stream): void => {
  stream.close({ signal: AbortSignal.timeout(CLOSE_MS_MAX) }).catch((error: Error) => stream.abort(error))
}

export type FrameSink = {
  onFrame(payload: Uint8Array): void
  /** Called when the peer has violated the framing. The stream is aborted. */
  onMalformed(reason: string): void
}

/** Reads frames until the stream ends; a frame beyond `bytesMax` aborts it. The returned function stops reading. */
export const readFrames = (stream: Stream, bytesMax: number, sink: FrameSink): (() => void) => {
  const reader = new FrameReader(payload => sink.onFrame(payload), bytesMax)
  stream.addEventListener('message', (event: StreamMessageEvent) => {
    const chunks = event.data instanceof Uint8Array ? [event.data] : event.data
    for (const chunk of chunks) {
      if (reader.feed(chunk)) continue
      reader.stop()
      sink.onMalformed(`a frame is larger than ${bytesMax} bytes`)
      stream.abort(new Error('frame too large'))
      return
    }
  })
  return () => reader.stop()
}

/** Wraps a one-way stream. The peer never writes, and when it closes its side, this side closes too. */
export const writableOf = (stream: Stream, on: { onDrain(): void; onClose(): void }): Writable => {
  stream.addEventListener('drain', on.onDrain)
  stream.addEventListener('close', on.onClose)
  stream.addEventListener('remoteCloseWrite', () => closeSoftly(stream))
  return {
    write: bytes => stream.send(bytes),
    close: () => {
      stream.removeEventListener('drain', on.onDrain)
      stream.removeEventListener('close', on.onClose)
      closeSoftly(stream)
    },
  }
}

/**
 * libp2p delivers the buffered data first, and resumes yamux afterwards, even if the reader has paused again meanwhile.
 * Yamux would then keep granting windows to the peer, until the read buffer overflows and the stream is reset.
 */
const resume = (stream: Stream): void => {
  if (stream.readStatus !== 'paused') return
  stream.resume()
  if (stream.readStatus === 'paused') (stream as Stream & { sendPause(): void }).sendPause()
}

export const pipeOf = (stream: Stream, bytesMax: number, onMalformed: (reason: string) => void): Pipe => {
  let sink: PipeSink | null = null
  let isClosed = false
  const close = () => {
    if (isClosed) return
    isClosed = true
    sink?.onClose()
  }
  return {
    send(payload) {
      if (isClosed || stream.writeStatus !== 'writable') return true
      collectStreamBuffers(payload.byteLength)
      try {
        return stream.send(frameOf(payload))
      } catch {
        // The stream has just closed. Its close event reaches the sink.
        return true
      }
    },
    end: () => closeSoftly(stream),
    abort: () => {
      stream.abort(new Error('the pipe was aborted'))
    },
    pause: () => {
      if (stream.readStatus === 'readable') stream.pause()
    },
    resume: () => resume(stream),
    attach(given) {
      sink = given
      const onFrame = (payload: Uint8Array): void => {
        collectStreamBuffers(payload.byteLength)
        given.onFrame(payload)
      }
      readFrames(stream, bytesMax, { onFrame, onMalformed })
      stream.addEventListener('drain', () => given.onDrain())
      stream.addEventListener('end', close)
      stream.addEventListener('close', close)
      if (stream.readableEnded || stream.status !== 'open') close()
    },
  }
}
