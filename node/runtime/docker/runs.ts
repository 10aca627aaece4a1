/** The runs of a kept container. The engine has one output for all of them: here each gets its part. */
import type { ContainerInfo, ContainerInspectInfo } from 'dockerode'
import { inspectContainer } from '../engine/calls.ts'
import type { Engine } from '../engine/client.ts'
import { lastOf } from '../logs/text-lines.ts'
import type { LogLine, Runtime } from '../runtime.ts'
import { isKept, startedAtMsOf } from './containers.ts'
import { logsFrom } from './output.ts'

const QUERY_DEADLINE_MS = 10_000
/** A program may print before the engine takes down the time of its start. On a busy machine this can take longer. */
const START_SLACK_MS = 100
/** All runs but the present one. */
const EARLIER = '0'
const RUN = /^([0-9a-f]{64})-(\d+)$/

type LogOptions = Omit<Parameters<Runtime['logs']>[1], 'run'>

/**
 * When the run before the present one ended, its last output included; 0: there was none. An engine forgets it with the end of the present
 * one.
 */
const formerEnds = new WeakMap<Engine, Map<string, number>>()

/** Before each start of a kept container. `isNew`: it has never run. */
export const rememberFormerEnd = async (engine: Engine, id: string, isNew: boolean): Promise<void> => {
  const ends = formerEnds.get(engine) ?? new Map<string, number>()
  formerEnds.set(engine, ends)
  ends.set(id, isNew ? 0 : await lastSignOf(engine, id))
}

/** A busy engine stamps the last output of a command later than its end. */
const lastSignOf = async (engine: Engine, id: string): Promise<number> => {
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
    // Some log drivers give nothing back.
  }
  return lastMs
}

export const forgetFormerEnd = (engine: Engine, id: string): void => void formerEnds.get(engine)?.delete(id)

const finishedAtMsOf = ({ State }: ContainerInspectInfo): number =>
  Math.max(0, Date.parse(State.FinishedAt) || 0)

/** When the present run began, and from when on the output is its own. */
export const presentRunOf = async (
  engine: Engine,
  id: string,
): Promise<{ readonly startedAtMs: number; readonly fromMs: number }> => {
  const inspected = await inspectContainer(engine, id)
  const startedAtMs = startedAtMsOf(inspected)
  const rememberedMs = formerEnds.get(engine)?.get(id)
  // While it runs, the engine tells the end of the run before.
  const formerEndMs = inspected.State.Running
    ? Math.max(finishedAtMsOf(inspected), rememberedMs ?? 0)
    : rememberedMs
  if (formerEndMs === undefined) return { startedAtMs, fromMs: startedAtMs - START_SLACK_MS }
  return { startedAtMs, fromMs: formerEndMs === 0 ? 0 : formerEndMs + 1 }
}

/** Those that have output, oldest first. */
export const runsOf = async (engine: Engine, { Id, Labels }: ContainerInfo): Promise<readonly string[]> => {
  if (!isKept(Labels)) return [Id]
  const { startedAtMs, fromMs } = await presentRunOf(engine, Id)
  const present = `${Id}-${startedAtMs}`
  const signal = new AbortController().signal
  for await (const { atMs } of logsFrom(engine, Id, { follow: false, tail: null, signal }))
    return atMs < fromMs ? [`${Id}-${EARLIER}`, present] : [present]
  return [present]
}

/** `run`: one of `runsOf`, now or before. */
export async function* linesOfRun(engine: Engine, run: string, how: LogOptions): AsyncIterable<LogLine> {
  const [, id, started] = RUN.exec(run) ?? []
  if (id === undefined) return yield* logsFrom(engine, run, how)
  const present = await presentRunOf(engine, id)
  const { sinceMs = 0, tail, signal } = how
  if (Number(started) >= present.startedAtMs) {
    const options = { ...how, sinceMs: Math.max(0, sinceMs, present.fromMs) }
    return yield* between(logsFrom(engine, id, options), present.fromMs, Number.POSITIVE_INFINITY)
  }
  const all = logsFrom(engine, id, { follow: false, tail: null, sinceMs, signal })
  const lines = between(all, Number(started) - START_SLACK_MS, present.fromMs)
  yield* tail === null ? lines : lastOf(lines, tail)
}

async function* between(
  lines: AsyncIterable<LogLine>,
  fromMs: number,
  untilMs: number,
): AsyncIterable<LogLine> {
  for await (const line of lines) if (line.atMs >= fromMs && line.atMs < untilMs) yield line
}
