/**
 * The load generator of the Raft benchmark: runs closed-loop writers against one cluster and summarizes the results.
 */
import { readFileSync } from 'node:fs'
import { type Contender, pause } from './contender.ts'

/** After the run, writes in flight may take the run's duration again, plus this time. */
const GRACE_MS = 10_000

export type Load = {
  readonly latenciesMs: readonly number[]
  readonly tookMs: number
  /** CPU time per write in microseconds, for all nodes together and for the load generator. */
  readonly nodeMicros: number
  readonly ownMicros: number
}

export type LoadSummary = Pick<Load, 'nodeMicros' | 'ownMicros'> & {
  readonly perSecond: number
  readonly p99Ms: number
}

export const load = async (contender: Contender, clients: number, forMs: number): Promise<Load> => {
  const writers = await contender.writers(clients)
  const latenciesMs: number[] = []
  const ownBefore = process.cpuUsage()
  const nodesBefore = microsOf(contender.pids())
  const startedMs = performance.now()
  const client = async (number: number): Promise<void> => {
    for (let count = 0; ; count++) {
      const sentMs = performance.now()
      if (sentMs - startedMs >= forMs) return
      await writers.write(number, count)
      latenciesMs.push(performance.now() - sentMs)
    }
  }
  const late = pause(2 * forMs + GRACE_MS).then(() => Promise.reject(new Error('a write timed out')))
  try {
    await Promise.race([late, Promise.all(Array.from({ length: clients }, (_, number) => client(number)))])
  } finally {
    writers.close()
  }
  const tookMs = performance.now() - startedMs
  const own = process.cpuUsage(ownBefore)
  const nodesMicros = microsOf(contender.pids()) - nodesBefore
  return {
    latenciesMs,
    tookMs,
    nodeMicros: nodesMicros / latenciesMs.length,
    ownMicros: (own.user + own.system) / latenciesMs.length,
  }
}

/** Returns the total CPU time of these processes. /proc counts it in ticks of 10 ms. */
const microsOf = (pids: readonly number[]): number => {
  const ticks = pids.flatMap(pid => {
    // The command name, in parentheses, may contain spaces.
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
    return [Number(fields[11]), Number(fields[12])]
  })
  return ticks.reduce((sum, one) => sum + one, 0) * 10_000
}

/** Summarizes several rounds as one result. */
export const summarize = (rounds: readonly Load[]): LoadSummary => {
  const latenciesMs = rounds.flatMap(round => round.latenciesMs).sort((a, b) => a - b)
  const tookMs = rounds.reduce((sum, round) => sum + round.tookMs, 0)
  return {
    perSecond: (latenciesMs.length / tookMs) * 1_000,
    p99Ms: latenciesMs[Math.floor(latenciesMs.length * 0.99)] ?? Number.NaN,
    nodeMicros: meanOf(rounds.map(round => round.nodeMicros)),
    ownMicros: meanOf(rounds.map(round => round.ownMicros)),
  }
}

const meanOf = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length
