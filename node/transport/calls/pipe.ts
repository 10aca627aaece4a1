/**
 * A bidirectional stream of frames between two nodes, on which calls and sessions run. It is backed by a libp2p stream,
 * or by in-memory queues.
 */

export type PipeSink = {
  onFrame(payload: Uint8Array): void
  /** Called when the send buffer has space again, after `send` returned false. */
  onDrain(): void
  /** Called once, when no more frames will arrive because the peer ended the pipe, aborted it or disconnected. */
  onClose(): void
}

export type Pipe = {
  /** Queues a frame. Returns false if the caller should wait for `onDrain`. Does nothing once the pipe is closed. */
  send(payload: Uint8Array): boolean
  /** Flushes the queued frames, then closes the sending side. */
  end(): void
  /** Closes both directions at once. The peer sees a close. */
  abort(): void
  /** Stops delivering frames until `resume`. Backpressure makes the peer wait, so memory stays bounded. */
  pause(): void
  resume(): void
  /** Starts delivering frames to the sink. Call it once. */
  attach(sink: PipeSink): void
}
