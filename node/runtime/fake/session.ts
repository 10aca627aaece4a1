/** Scripts the sessions (exec, attach and copy) of the fake runtime's containers. */
import { Failure } from '../../diagnostics/errors.ts'
import type { Frame, SessionRequest } from '../session.ts'
import { dataFrames } from '../sessions/frames.ts'
import type { Script } from '../sessions/scripted-session.ts'
import type { FakeContainer, FakeHost } from './host.ts'

type Target = Pick<FakeContainer, 'behavior' | 'startedAtMonotonicMs'> & {
  /** Resolves with the container's exit code, or when the signal aborts. If absent, the container never exits. */
  readonly exited?: (signal: AbortSignal) => Promise<number | null>
}

/** `cat` echoes its input. The output of other commands comes from the container's behaviour. */
export const scriptFor = (host: FakeHost, container: Target, request: SessionRequest): Script => {
  if (request.type === 'exec')
    return request.command[0] === 'cat' ? echo : () => execute(host, container, request.command)
  if (request.type === 'attach') return (_, signal) => attach(container, request.fromStart, signal)
  if (request.type === 'archive') return emptyArchive
  if (request.type === 'extract') return discard
  throw new Failure('E_INVALID', `the fake runtime has no sessions of type ${request.type}`)
}

async function* echo(input: AsyncIterable<Frame>): AsyncGenerator<Frame> {
  for await (const frame of input) {
    if (frame.type === 'data') yield { ...frame, stream: 'stdout' }
    if (frame.type === 'end') break
  }
  yield* ending(0)
}

/** Fake containers have no files. Two blocks of zeros form an empty tar archive. */
async function* emptyArchive(): AsyncGenerator<Frame> {
  yield* dataFrames('stdout', new Uint8Array(1024))
  yield* ending(0)
}

async function* discard(input: AsyncIterable<Frame>): AsyncGenerator<Frame> {
  for await (const frame of input) if (frame.type === 'end') break
  yield* ending(0)
}

async function* execute(
  host: FakeHost,
  { behavior, startedAtMonotonicMs }: Target,
  command: readonly string[],
): AsyncGenerator<Frame> {
  const elapsedMs = host.clock.monotonicMs() - startedAtMonotonicMs
  const { exitCode, output, tookMs } = behavior.exec(command, elapsedMs)
  await host.wait(tookMs)
  yield* dataFrames('stdout', Buffer.from(output))
  yield* ending(exitCode)
}

async function* attach(
  { behavior, exited = untilAborted }: Target,
  fromStart: boolean,
  signal: AbortSignal,
): AsyncGenerator<Frame> {
  yield { type: 'end', stream: 'stdin' }
  if (fromStart)
    for (const { stream, line } of behavior.lines) yield* dataFrames(stream, Buffer.from(`${line}\n`))
  yield* ending(await exited(signal))
}

const untilAborted = (signal: AbortSignal): Promise<null> =>
  new Promise(resolve => {
    if (signal.aborted) resolve(null)
    signal.addEventListener('abort', () => resolve(null), { once: true })
  })

function* ending(code: number | null): Generator<Frame> {
  yield { type: 'end', stream: 'stdout' }
  yield { type: 'end', stream: 'stderr' }
  yield { type: 'exit', code }
}
