/**
 * Handles uncaught exceptions. Libp2p throws in its event handlers when a stream or connection closes during a write.
 * These errors are harmless and only logged. All others are bugs: the daemon stops, and its containers keep running.
 */
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'

/** The names of libp2p's errors for closed streams, closed connections and timeouts. */
const CONNECTION_ERRORS: ReadonlySet<string> = new Set([
  'AbortError',
  'ConnectionClosedError',
  'ConnectionClosingError',
  'ConnectionFailedError',
  'MaxEarlyStreamsError',
  'MuxerClosedError',
  'StreamAbortedError',
  'StreamBufferError',
  'StreamClosedError',
  'StreamResetError',
  'StreamStateError',
  'TimeoutError',
  'TooManyInboundProtocolStreamsError',
  'TooManyOutboundProtocolStreamsError',
])

export type GuardedProcess = {
  on(event: 'uncaughtException' | 'unhandledRejection', listener: (thrown: unknown) => void): unknown
  off(event: 'uncaughtException' | 'unhandledRejection', listener: (thrown: unknown) => void): unknown
}

/** The returned function removes the handlers. `onFatal` may be called more than once. */
export const guardProcess = (
  guarded: GuardedProcess,
  { log, onFatal }: { readonly log: Log; readonly onFatal: (reason: string) => void },
): (() => void) => {
  const handle = (thrown: unknown): void => {
    const facts = { error: messageOf(thrown), stack: thrown instanceof Error ? thrown.stack : undefined }
    if (thrown instanceof Error && CONNECTION_ERRORS.has(thrown.name))
      return log.debug('stream closed during a write', facts)
    log.error('uncaught exception', facts)
    onFatal(messageOf(thrown))
  }
  guarded.on('uncaughtException', handle)
  guarded.on('unhandledRejection', handle)
  return () => {
    guarded.off('uncaughtException', handle)
    guarded.off('unhandledRejection', handle)
  }
}
