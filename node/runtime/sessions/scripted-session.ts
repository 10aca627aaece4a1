/** Implements a session with a script: a generator function that turns input frames into output frames. */

import { createNotifier } from '../../async/stream.ts'
import type { Frame, Session } from '../session.ts'

/** Receives the written frames, and a signal that aborts when the session closes. Yields the output frames. */
export type Script = (input: AsyncIterable<Frame>, closed: AbortSignal) => AsyncIterable<Frame>

/** The script for a request that is already complete when its session opens. */
export async function* doneScript(): AsyncGenerator<Frame> {
  yield { type: 'exit', code: 0 }
}

export const scriptedSession = (script: Script, signal: AbortSignal): Session => {
  const closed = new AbortController()
  const notifier = createNotifier()
  const written: { readonly frame: Frame; taken(): void }[] = []
  const close = (): void => {
    signal.removeEventListener('abort', close)
    closed.abort()
    for (const { taken } of written.splice(0)) taken()
    notifier.notify()
  }
  signal.addEventListener('abort', close, { once: true })
  if (signal.aborted) close()

  async function* input(): AsyncGenerator<Frame> {
    while (!closed.signal.aborted) {
      const notified = notifier.next()
      const first = written.shift()
      if (first === undefined) {
        await notified
        continue
      }
      try {
        yield first.frame
      } finally {
        first.taken()
      }
    }
  }

  async function* frames(): AsyncGenerator<Frame> {
    try {
      for await (const frame of script(input(), closed.signal)) {
        if (closed.signal.aborted) return
        yield frame
      }
    } finally {
      close()
    }
  }

  return {
    frames: frames(),
    write: frame =>
      new Promise(taken => {
        if (closed.signal.aborted) return taken()
        written.push({ frame, taken })
        notifier.notify()
      }),
    close,
  }
}
