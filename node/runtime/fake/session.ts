/** What a container of the fake runtime answers in a session. */
import { Failure } from '../../diagnostics/errors.ts'
import type { Frame, SessionRequest } from '../session.ts'
import { dataFrames } from '../sessions/frames.ts'
import type { Play } from '../sessions/scripted-session.ts'
import type { FakeContainer, FakeHost } from './host.ts'

type Played = Pick<FakeContainer, 'behavior' | 'startedAtMonotonicMs'> & {
  /** Resolves with its exit code, or when the signal aborts. Absent: it runs on. */
  readonly exited?: (signal: AbortSignal) => Promise<number | null>
}

/** `cat` returns its input, as everywhere. What other commands print is the container's behaviour. */
export const playRequest = (host: FakeHost, container: Played, request: SessionRequest): Play => {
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

/** Its containers keep no files: two blocks of zeros are the end of a tar. */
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
  { behavior, startedAtMonotonicMs }: Played,
  command: readonly string[],
): AsyncGenerator<Frame> {
  const elapsedMs = host.clock.monotonicMs() - startedAtMonotonicMs
  const { exitCode, output, tookMs } = behavior.exec(command, elapsedMs)
  await host.wait(tookMs)
  yield* dataFrames('stdout', Buffer.from(output))
  yield* ending(exitCode)
}

async function* attach(
  { behavior, exited = untilAborted }: Played,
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
