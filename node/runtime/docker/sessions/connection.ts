/**
 * A session over a hijacked engine connection. The output is raw bytes with a TTY, and Docker's multiplexed frames
 * without one.
 */
import type { Duplex, Readable } from 'node:stream'
import type { Clock } from '../../../async/clock.ts'
import { EngineRefusal } from '../../engine/client.ts'
import type { Frame, Session } from '../../session.ts'
import { dataFrames, streamFrames } from '../../sessions/frames.ts'
import { endTerminalInput, writeInput } from '../../sessions/input.ts'
import { framesOf } from '../stream.ts'

/** The engine accepts a resize only once the command runs, which is some time after the start request succeeds. */
const RESIZE_TRIES_MAX = 20
const RESIZE_PAUSE_MS = 25
/** The engine may close the output shortly before it knows the exit code. */
const EXIT_TRIES_MAX = 100
const EXIT_PAUSE_MS = 20

export type EngineConnection = {
  /** Null if the command has no stdin. */
  readonly input: Duplex | null
  readonly output: Readable
  readonly tty: boolean
  readonly clock: Clock
  readonly signal: AbortSignal
  resize(size: { readonly h: number; readonly w: number }): Promise<unknown>
  /** While `isRunning` is true, there is no exit code yet. */
  exit(): Promise<{ readonly code: number | null; readonly isRunning: boolean }>
}

export const connectionSession = (connection: EngineConnection): Session => {
  const { input, output, tty, clock, signal } = connection
  const pause = (ms: number) => new Promise<void>(done => clock.after(ms, done))
  let isClosed = false

  const close = (): void => {
    isClosed = true
    signal.removeEventListener('abort', close)
    output.destroy()
  }
  signal.addEventListener('abort', close, { once: true })
  if (signal.aborted) close()

  const resize = async (columns: number, rows: number): Promise<void> => {
    for (let tries = 0; tries < RESIZE_TRIES_MAX && !output.destroyed; tries++) {
      try {
        await connection.resize({ h: rows, w: columns })
        return
      } catch (thrown) {
        if (!(thrown instanceof EngineRefusal)) throw thrown
        await pause(RESIZE_PAUSE_MS)
      }
    }
  }

  const exitCode = async (): Promise<number | null> => {
    for (let tries = 0; tries < EXIT_TRIES_MAX; tries++) {
      const { code, isRunning } = await connection.exit()
      if (!isRunning) return code
      await pause(EXIT_PAUSE_MS)
    }
    return null
  }

  async function* frames(): AsyncGenerator<Frame> {
    try {
      if (input === null) yield { type: 'end', stream: 'stdin' }
      yield* tty ? streamFrames('stdout', output) : demultiplex(output)
      if (!isClosed) yield { type: 'exit', code: await exitCode() }
    } catch (thrown) {
      if (!isClosed) throw thrown
    } finally {
      close()
    }
  }

  return {
    frames: frames(),
    async write(frame) {
      if (isClosed) return
      if (frame.type === 'resize' && tty) return resize(frame.columns, frame.rows)
      if (input === null || !input.writable) return
      if (frame.type === 'data') await writeInput(input, frame.bytes)
      if (frame.type === 'end') await (tty ? endTerminalInput(input) : input.end())
    },
    close,
  }
}

async function* demultiplex(output: Readable): AsyncGenerator<Frame> {
  for await (const { stream, payload } of framesOf(output)) yield* dataFrames(stream, payload)
  yield { type: 'end', stream: 'stdout' }
  yield { type: 'end', stream: 'stderr' }
}
