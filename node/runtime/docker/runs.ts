/**
 * Splits the log of a kept container into runs. A kept container is restarted in place, as with `docker start`, and the
 * engine has one log for all its runs.
 */
import type { ContainerInfo, ContainerInspectInfo } from 'dockerode'
import { inspectContainer } from '../engine/calls.ts'
import type { Engine } from '../engine/client.ts'
import { lastOf } from '../logs/text-lines.ts'
import type { LogLine, Runtime } from '../runtime.ts'
import { isRetained, startedAtMsOf } from './containers.ts'
import { logsFrom } from './output.ts'

const QUERY_DEADLINE_MS = 10_000
/**
 * A process may print before the engine records its start time. On a busy machine the gap can exceed this allowance.
 */
const START_SLACK_MS = 100
/** The suffix of the run ID that stands for all earlier runs. */
const EARLIER = '0'
const RUN = /^([0-9a-f]{64})-(\d+)$/

type LogOptions = Omit<Parameters<Runtime['logs']>[1], 'run'>

/**
 * When each container's previous run ended, including its last output, or 0 if there was none. Stored because the
 * engine overwrites that time when the current run exits.
 */
const previousExits = new WeakMap<Engine, Map<string, number>>()

/** Must be called before each start of a kept container. `isNew` means that it has never run. */
export const recordLastExit = async (engine: Engine, id: string, isNew: boolean): Promise<void> => {
  const ends = previousExits.get(engine) ?? new Map<string, number>()
  previousExits.set(engine, ends)
  ends.set(id, isNew ? 0 : await fetchLastActivity(engine, id))
}

/** The later of the exit time and the last log timestamp. A busy engine may stamp the last output after the exit. */
const fetchLastActivity = async (engine: Engine, id: string): Promise<number> => {
  const finishedAtMs = finishedAtMsOf(await inspectContainer(engine, id))
  const signal = AbortSignal.timeout(QUERY_DEADLINE_MS)
  let lastMs = finishedAtMs
  try {
    for await (const { atMs } of logsFrom(engine, id, {
      follow: false,
      tail: 1,
      sinceMs: finishedAtMs,
      signal,
    }))
      lastMs = Math.max(lastMs, atMs)
  } catch {
    // Some log drivers do not support reading.
  }
  return lastMs
}

export const forgetLastExit = (engine: Engine, id: string): void => void previousExits.get(engine)?.delete(id)

const finishedAtMsOf = ({ State }: ContainerInspectInfo): number =>
  Math.max(0, Date.parse(State.FinishedAt) || 0)

/** Returns the current run's start time, and the time from which log lines belong to that run. */
export const fetchCurrentRun = async (
  engine: Engine,
  id: string,
): Promise<{ readonly startedAtMs: number; readonly fromMs: number }> => {
  const inspected = await inspectContainer(engine, id)
  const startedAtMs = startedAtMsOf(inspected)
  const rememberedMs = previousExits.get(engine)?.get(id)
  // While a container runs, `FinishedAt` is the end of its previous run.
  const lastExitMs = inspected.State.Running
    ? Math.max(finishedAtMsOf(inspected), rememberedMs ?? 0)
    : rememberedMs
  if (lastExitMs === undefined) return { startedAtMs, fromMs: startedAtMs - START_SLACK_MS }
  return { startedAtMs, fromMs: lastExitMs === 0 ? 0 : lastExitMs + 1 }
}

/** The IDs of the container's runs that have logs, oldest first. */
export const runsOf = async (engine: Engine, { Id, Labels }: ContainerInfo): Promise<readonly string[]> => {
  if (!isRetained(Labels)) return [Id]
  const { startedAtMs, fromMs } = await fetchCurrentRun(engine, Id)
  const current = `${Id}-${startedAtMs}`
  const signal = new AbortController().signal
  for await (const { atMs } of logsFrom(engine, Id, { follow: false, tail: null, signal }))
    return atMs < fromMs ? [`${Id}-${EARLIER}`, current] : [current]
  return [current]
}

/** `run` is an ID that `runsOf` has returned, now or earlier. */
export async function* linesOfRun(engine: Engine, run: string, how: LogOptions): AsyncIterable<LogLine> {
  const [, id, started] = RUN.exec(run) ?? []
  if (id === undefined) return yield* logsFrom(engine, run, how)
  const current = await fetchCurrentRun(engine, id)
  const { sinceMs = 0, tail, signal } = how
  if (Number(started) >= current.startedAtMs) {
    const options = { ...how, sinceMs: Math.max(0, sinceMs, current.fromMs) }
    return yield* between(logsFrom(engine, id, options), current.fromMs, Number.POSITIVE_INFINITY)
  }
  const all = logsFrom(engine, id, { follow: false, tail: null, sinceMs, signal })
  const lines = between(all, Number(started) - START_SLACK_MS, current.fromMs)
  yield* tail === null ? lines : lastOf(lines, tail)
}

async function* between(
  lines: AsyncIterable<LogLine>,
  fromMs: number,
  untilMs: number,
): AsyncIterable<LogLine> {
  for await (const line of lines) if (line.atMs >= fromMs && line.atMs < untilMs) yield line
}
