/** What comes out of a container: a command run inside it, and its output so far or as it comes. */
import type { Readable } from 'node:stream'
import type { Clock } from '../../async/clock.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { inspectContainer, isPodman, request } from '../engine/calls.ts'
import type { Engine } from '../engine/client.ts'
import { lacksBeginning, unknownLoss } from '../logs/rotation-loss.ts'
import { lastOf } from '../logs/text-lines.ts'
import type { LogLine, Runtime } from '../runtime.ts'
import {
  firstLook,
  framedLines,
  framesOf,
  linesOf,
  type RecordEnd,
  recordEndsOf,
  recordsOfTail,
  stampedRecordsOf,
} from './stream.ts'

const OUTPUT_BYTES_MAX = 4_096
const ALL_DEADLINE_MS = 30_000

/** After the deadline the command may go on inside the container: the engine has no way to end it. */
export const execIn = async (
  engine: Engine,
  containerId: string,
  command: readonly string[],
  { timeoutMs, clock }: { readonly timeoutMs: number; readonly clock: Clock },
): Promise<{ readonly exitCode: number; readonly output: string }> => {
  const untilMs = clock.monotonicMs() + timeoutMs
  const execution = await engine.call('prepare a command', abortSignal =>
    engine.docker
      .getContainer(containerId)
      .exec({ Cmd: [...command], AttachStdout: true, AttachStderr: true, abortSignal }),
  )
  const stream = await engine.stream('run a command', abortSignal =>
    execution.start({ abortSignal } as object),
  )
  const leftMs = Math.max(1, untilMs - clock.monotonicMs())
  const output = await collect(stream, leftMs, clock)
  if (output === null) throw new Failure('E_TIMEOUT', `The command did not end within ${timeoutMs} ms.`)
  const { ExitCode } = await engine.call('tell an exit code', abortSignal =>
    execution.inspect({ abortSignal }),
  )
  return { exitCode: ExitCode ?? 1, output }
}

/** Null when it did not end in time. */
const collect = async (stream: Readable, withinMs: number, clock: Clock): Promise<string | null> => {
  let isLate = false
  const cancel = clock.after(withinMs, () => {
    isLate = true
    stream.destroy()
  })
  const chunks: Buffer[] = []
  let bytes = 0
  try {
    for await (const { payload } of framesOf(stream)) {
      const kept = payload.subarray(0, Math.max(0, OUTPUT_BYTES_MAX - bytes))
      bytes += kept.length
      if (kept.length > 0) chunks.push(Buffer.from(kept))
    }
  } catch (thrown) {
    if (!isLate) throw thrown
  } finally {
    cancel()
  }
  return isLate ? null : Buffer.concat(chunks).toString('utf8')
}

type LogOptions = Parameters<Runtime['logs']>[1]

export async function* logsFrom(
  engine: Engine,
  containerId: string,
  { follow, tail, sinceMs, signal }: Omit<LogOptions, 'run'>,
): AsyncIterable<LogLine> {
  const { State, Config } = await inspectContainer(engine, containerId)
  const startedAtMs = Date.parse(State.StartedAt)
  const open = async (options: { readonly follow: boolean; readonly records: number | null }) => {
    const since = sinceMs === undefined ? {} : { sinceMs }
    const stream = await openLogs(engine, containerId, { ...options, ...since })
    return Config.Tty ? framedLines(stream) : stream
  }
  const { count, surplus, from }: Tail =
    tail === null || tail === 0 ? { count: tail, surplus: 0 } : await findTail(engine, open, tail, signal)
  if (count === null && surplus === 0 && sinceMs === undefined) {
    const records = untilAborted(await open({ follow: false, records: null }), signal, stampedRecordsOf)
    if (await lacksBeginning(records, startedAtMs)) yield unknownLoss(startedAtMs)
  }
  const stream = await open({ follow, records: count })
  const lines = linesAfter(
    surplus,
    untilAborted(stream, signal, opened => linesOf(opened, from)),
  )
  // Some may have come since the look for the tail.
  yield* follow || tail === null ? lines : lastOf(lines, tail)
}

/** All that an ended run has printed. The next one waits for that, but not for ever: then it throws. */
export async function* allFrom(engine: Engine, containerId: string): AsyncIterable<LogLine> {
  const signal = AbortSignal.timeout(ALL_DEADLINE_MS)
  yield* logsFrom(engine, containerId, { follow: false, tail: null, signal })
  if (signal.aborted) throw new Failure('E_TIMEOUT', `the engine took more than ${ALL_DEADLINE_MS / 1_000} s`)
}

async function* linesAfter(skipped: number, lines: AsyncIterable<LogLine>): AsyncIterable<LogLine> {
  let position = 0
  for await (const line of lines) if (position++ >= skipped) yield line
}

type Open = (options: { readonly follow: boolean; readonly records: number | null }) => Promise<Readable>

type Tail = {
  /** How many records to ask for; null: all. */
  readonly count: number | null
  /** The stamp of the first record that is meant. */
  readonly from?: string | undefined
  /** How many lines from there on come before the wanted ones. */
  readonly surplus: number
}

/** So many records may come between the look for the tail and its reading. */
const NEW_RECORDS_MAX = 1_000

const findTail = async (engine: Engine, open: Open, tail: number, signal: AbortSignal): Promise<Tail> => {
  if (await isPodman(engine)) {
    // Asked for the last lines, it joins long ones with what was before them.
    let total = 0
    for await (const _ of untilAborted(await open({ follow: false, records: null }), signal, linesOf)) total++
    return { count: null, surplus: Math.max(0, total - tail) }
  }
  // Looks back until the beginnings of all these lines are found.
  for (let asked = firstLook(tail); ; asked *= 4) {
    const records: (RecordEnd & { readonly stamp: string })[] = []
    const stream = await open({ follow: false, records: asked })
    for await (const record of untilAborted(stream, signal, recordEndsOf)) records.push(record)
    const found = recordsOfTail(records, tail, records.length < asked || signal.aborted)
    if (found === null) continue
    if (found.count === null) return found
    return { ...found, count: found.count + NEW_RECORDS_MAX, from: records.at(-found.count)?.stamp }
  }
}

async function* untilAborted<T>(
  stream: Readable,
  signal: AbortSignal,
  read: (stream: Readable) => AsyncIterable<T>,
): AsyncIterable<T> {
  const close = () => stream.destroy()
  signal.addEventListener('abort', close, { once: true })
  try {
    if (!signal.aborted) yield* read(stream)
  } catch (thrown) {
    if (!signal.aborted) throw thrown
  } finally {
    signal.removeEventListener('abort', close)
    stream.destroy()
  }
}

/** The library's own `logs` would hold everything in memory unless it follows. */
const openLogs = (
  engine: Engine,
  id: string,
  how: { readonly follow: boolean; readonly records: number | null; readonly sinceMs?: number },
): Promise<Readable> => {
  const { follow, records, sinceMs = 0 } = how
  // In whole seconds, and one earlier: a long line comes in several records, whose first must be there.
  const since = Math.max(0, Math.floor(sinceMs / 1_000) - 1)
  const options = { follow, stdout: true, stderr: true, timestamps: true, tail: records ?? 'all', since }
  return engine.stream('show output', abortSignal =>
    request(engine, { path: `/containers/${id}/logs?`, isStream: true, options, abortSignal }),
  )
}
