/** Reads output from a container: that of a command executed in it, and its logs. */
import type { Readable } from 'node:stream'
import type { Clock } from '../../async/clock.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { inspectContainer, isPodman, request } from '../engine/calls.ts'
import type { Engine } from '../engine/client.ts'
import { lacksBeginning, unknownLoss } from '../logs/rotation-loss.ts'
import { lastOf } from '../logs/text-lines.ts'
import type { LogLine, Runtime } from '../runtime.ts'
import {
  framedLines,
  framesOf,
  initialRecordCount,
  linesOf,
  type RecordEnd,
  recordEndsOf,
  recordsOfTail,
  stampedRecordsOf,
} from './stream.ts'

const OUTPUT_BYTES_MAX = 4_096
const ALL_DEADLINE_MS = 30_000

/** After the timeout the command may keep running in the container, because the engine has no API to stop it. */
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
  if (output === null) throw new Failure('E_TIMEOUT', `The command timed out after ${timeoutMs} ms.`)
  const { ExitCode } = await engine.call('get an exit code', abortSignal =>
    execution.inspect({ abortSignal }),
  )
  return { exitCode: ExitCode ?? 1, output }
}

/** Returns null on timeout. */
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
      const part = payload.subarray(0, Math.max(0, OUTPUT_BYTES_MAX - bytes))
      bytes += part.length
      if (part.length > 0) chunks.push(Buffer.from(part))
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
  // More lines may have been written since `findTail`.
  yield* follow || tail === null ? lines : lastOf(lines, tail)
}

/** All logs of an exited run. The next run waits for this read, so it throws after a timeout. */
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
  /** The number of log records to request, or null for all. */
  readonly count: number | null
  /** The timestamp of the first relevant record. */
  readonly from?: string | undefined
  /** The number of lines to skip, counted from that record. */
  readonly surplus: number
}

/** The allowance for records that are written between `findTail` and the actual read. */
const NEW_RECORDS_MAX = 1_000

const findTail = async (engine: Engine, open: Open, tail: number, signal: AbortSignal): Promise<Tail> => {
  if (await isPodman(engine)) {
    // With `tail`, Podman merges long lines with earlier output. So all lines are counted instead.
    let total = 0
    for await (const _ of untilAborted(await open({ follow: false, records: null }), signal, linesOf)) total++
    return { count: null, surplus: Math.max(0, total - tail) }
  }
  // Requests more and more records, until the start of each requested line is among them.
  for (let count = initialRecordCount(tail); ; count *= 4) {
    const records: (RecordEnd & { readonly stamp: string })[] = []
    const stream = await open({ follow: false, records: count })
    for await (const record of untilAborted(stream, signal, recordEndsOf)) records.push(record)
    const found = recordsOfTail(records, tail, records.length < count || signal.aborted)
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

/** Uses a raw request, because dockerode's `logs` buffers everything in memory unless it follows. */
const openLogs = (
  engine: Engine,
  id: string,
  how: { readonly follow: boolean; readonly records: number | null; readonly sinceMs?: number },
): Promise<Readable> => {
  const { follow, records, sinceMs = 0 } = how
  // Rounds down to seconds and goes back one more, so that the first record of a long, split line is included.
  const since = Math.max(0, Math.floor(sinceMs / 1_000) - 1)
  const options = { follow, stdout: true, stderr: true, timestamps: true, tail: records ?? 'all', since }
  return engine.stream('read logs', abortSignal =>
    request(engine, { path: `/containers/${id}/logs?`, isStream: true, options, abortSignal }),
  )
}
