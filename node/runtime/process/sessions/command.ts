/** An interactive exec session, with the same user, environment and working directory as a running process. */
import { type ChildProcess, spawn } from 'node:child_process'
import { stat } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { constants } from 'node:os'
import { resolve } from 'node:path'
import type { Readable, Writable } from 'node:stream'
import type { Clock } from '../../../async/clock.ts'
import { createFanIn } from '../../../async/stream.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { Frame, Session, SessionRequest, StreamName } from '../../session.ts'
import { dataFrames } from '../../sessions/frames.ts'
import { endTerminalInput, writeInput } from '../../sessions/input.ts'
import { afterReading } from '../exec.ts'
import { atDefaultPriority } from '../priority.ts'
import { spawnInTerminal } from './terminal.ts'

type ExecRequest = Extract<SessionRequest, { type: 'exec' }>

/**
 * Background children can hold the command's output open. The session closes once the command has exited and the output
 * is idle for this long.
 */
const LINGER_MS = 100
/** The exit codes that shells and Docker use for a missing command and a non-executable one. */
const NOT_FOUND_CODE = 127
const NOT_EXECUTABLE_CODE = 126
const SIGNAL_CODE_BASE = 128
/** Errors that mean a normal end of stream: the stream was closed locally, or a terminal's last process has exited. */
const EOF_CODES: ReadonlySet<string> = new Set(['ERR_STREAM_PREMATURE_CLOSE', 'EIO'])

export type CommandOptions = {
  /** The container's working directory. The request's directory is relative to it. */
  readonly folder: string
  /** The host path of the container's root directory. */
  readonly root: string
  /**
   * Wraps a command to run with the container's namespaces and user, in `cwd`. Null if setting the directory is enough.
   */
  readonly enter: ((command: readonly string[], cwd: string) => readonly string[]) | null
  /** The container's environment. The request's variables override it. */
  readonly env: Readonly<Record<string, string>>
  readonly clock: Clock
  readonly signal: AbortSignal
}

/**
 * After the session closes, the command continues, as after `docker exec`: its input is closed and its output is
 * discarded. It is killed with the pod at the latest.
 */
export const openCommand = async (
  request: ExecRequest,
  { folder, root, enter, env, clock, signal }: CommandOptions,
): Promise<Session> => {
  const cwd = await workingFolder(folder, root, request)
  const start = request.tty ? inTerminal : withPipes
  const argv = enter?.(request.command, cwd) ?? request.command
  const command = start(argv, { cwd: enter === null ? cwd : '/', env: { ...env, ...request.env } })
  const exited = exitOf(command.child, request.command[0] ?? '')
  const closed = new AbortController()
  // The command may exit, or close its input, during a write. Read errors still reach the reader.
  const streams = [command.input, ...command.outputs.map(([, output]) => output)]
  for (const stream of streams) stream.on('error', () => undefined)

  let isRead = false
  const close = (): void => {
    signal.removeEventListener('abort', close)
    if (closed.signal.aborted) return
    closed.abort()
    if (!request.tty) command.input.end()
    command.child.unref()
    for (const stream of streams) (stream as Socket).unref()
    if (!isRead) for (const [, output] of command.outputs) output.resume()
  }
  signal.addEventListener('abort', close, { once: true })
  if (signal.aborted) close()

  async function* frames(): AsyncGenerator<Frame> {
    isRead = true
    const merged = createFanIn<Frame>(closed.signal)
    for (const [name, output] of command.outputs) merged.add(outputOf(name, output, exited, clock))
    merged.seal()
    try {
      yield* merged.values
      if (closed.signal.aborted) return
      const { code, error } = await exited
      if (error !== null) yield* dataFrames('stderr', Buffer.from(`${error}\n`))
      yield { type: 'exit', code }
    } finally {
      close()
    }
  }

  return {
    frames: frames(),
    async write(frame) {
      if (closed.signal.aborted) return
      if (frame.type === 'resize') return command.resize(frame.columns, frame.rows)
      if (!command.input.writable) return
      if (frame.type === 'end') await command.endInput()
      if (frame.type === 'data') await writeInput(command.input, frame.bytes)
    },
    close,
  }
}

type Started = {
  readonly child: ChildProcess
  readonly input: Writable
  readonly outputs: readonly (readonly [StreamName, Readable])[]
  endInput(): void | Promise<void>
  resize(columns: number, rows: number): void
}

type SpawnContext = { readonly cwd: string; readonly env: Record<string, string> }

const withPipes = ([program = '', ...args]: readonly string[], context: SpawnContext): Started => {
  const child = atDefaultPriority(() =>
    spawn(program, args, { ...context, detached: true, stdio: ['pipe', 'pipe', 'pipe'] }),
  )
  return {
    child,
    input: child.stdin,
    outputs: [
      ['stdout', child.stdout],
      ['stderr', child.stderr],
    ],
    endInput: () => void child.stdin.end(),
    resize() {},
  }
}

const inTerminal = (command: readonly string[], context: SpawnContext): Started => {
  const { child, screen, resize } = spawnInTerminal(command, context)
  return {
    child,
    input: screen,
    outputs: [['stdout', screen]],
    endInput: () => endTerminalInput(screen),
    resize,
  }
}

const workingFolder = async (
  folder: string,
  root: string,
  { workingDir = '.' }: ExecRequest,
): Promise<string> => {
  const path = resolve(folder, workingDir)
  const found = await stat(`${root}${path}`).catch(() => null)
  if (found?.isDirectory() === true) return path
  throw new Failure('E_INVALID', `there is no folder ${path} to run the command in`, {
    facts: { workingDir },
  })
}

type Exit = { readonly code: number; readonly error: string | null }

const exitOf = (child: ChildProcess, program: string): Promise<Exit> =>
  new Promise(done => {
    child.once('error', (thrown: NodeJS.ErrnoException) => {
      const isMissing = thrown.code === 'ENOENT'
      done({
        code: isMissing ? NOT_FOUND_CODE : NOT_EXECUTABLE_CODE,
        error: isMissing ? `${program}: command not found` : `${program}: ${thrown.message}`,
      })
    })
    child.once('exit', (code, signal) =>
      done({ code: code ?? SIGNAL_CODE_BASE + signalNumber(signal), error: null }),
    )
  })

const signalNumber = (signal: NodeJS.Signals | null): number =>
  signal === null ? 0 : constants.signals[signal]

/** Yields one output stream until it closes, or goes idle after the command has exited. */
async function* outputOf(
  name: StreamName,
  stream: Readable,
  exited: Promise<Exit>,
  clock: Clock,
): AsyncGenerator<Frame> {
  let chunkCount = 0
  let isWaiting = false
  const endWhenQuiet = (): void => {
    const countBefore = chunkCount
    clock.after(LINGER_MS, () =>
      afterReading(() => {
        if (isWaiting && chunkCount === countBefore) stream.destroy()
        else if (!stream.destroyed) endWhenQuiet()
      }),
    )
  }
  void exited.then(endWhenQuiet)
  const chunks: AsyncIterator<Uint8Array> = stream.iterator({ destroyOnReturn: false })
  try {
    for (;;) {
      isWaiting = true
      const next = await chunks.next()
      isWaiting = false
      chunkCount++
      if (next.done === true) break
      yield* dataFrames(name, next.value)
    }
  } catch (thrown) {
    const { code = '' } = thrown as NodeJS.ErrnoException
    if (!EOF_CODES.has(code)) throw thrown
  } finally {
    // Keeps draining the stream, so that the command can still write without a reader.
    await chunks.return?.()
    stream.resume()
    void exited.then(() => stream.destroy())
  }
  yield { type: 'end', stream: name }
}
