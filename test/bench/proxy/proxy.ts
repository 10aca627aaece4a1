/** Compares requests through the proxy of a published port with requests sent directly to the server. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { medianOf } from '../failover.ts'
import { type BenchOptions, type Report, rowOf } from '../row.ts'
import { connections, largeResponse, type Rate, requests } from './load.ts'
import { benchSites } from './sites.ts'

/** Measurements alternate over several rounds, because the machine's background load varies. */
const ROUNDS = 5

const PART = fileURLToPath(new URL('part.ts', import.meta.url))

const start = async (...args: readonly string[]): Promise<{ part: ChildProcess; port: number }> => {
  const part = fork(PART, args)
  const [port] = (await once(part, 'message')) as [number]
  return { part, port }
}

const cpuMicros = async (part: ChildProcess): Promise<number> => {
  part.send('cpu')
  const [micros] = (await once(part, 'message')) as [number]
  return micros
}

export const benchProxy = async ({ clients, seconds }: BenchOptions, report: Report): Promise<void> => {
  const server = await start('server')
  const proxy = await start('proxy', String(server.port))
  report.note(`ours: through the proxy; peer: directly; medians of ${ROUNDS} rounds each`)
  const roundMs = (seconds * 1_000) / ROUNDS
  try {
    for (const count of clients)
      for (const [what, load] of Object.entries({ requests, connections })) {
        const rounds: { readonly ours: Rate; readonly peer: Rate; readonly micros: number }[] = []
        for (let round = 0; round < ROUNDS; round++) {
          const peer = await load(server.port, count, roundMs)
          const before = await cpuMicros(proxy.part)
          const ours = await load(proxy.port, count, roundMs)
          const micros = (await cpuMicros(proxy.part)) - before
          rounds.push({ ours, peer, micros: micros / ((ours.perSecond * roundMs) / 1_000) })
        }
        const median = (of: (round: (typeof rounds)[number]) => number): number => medianOf(rounds.map(of))
        for (const [name, figure] of [
          [`${what}/s`, 'perSecond'],
          [`${what}, p99 ms`, 'p99Ms'],
        ] as const)
          report.rows(
            rowOf(
              name,
              count,
              median(({ ours }) => ours[figure]),
              median(({ peer }) => peer[figure]),
            ),
          )
        const micros = median(round => round.micros).toFixed(0)
        report.note(`${count} clients, ${what}: ${micros} µs of proxy CPU time each`)
      }
    const peer = await largeResponse(server.port)
    const ours = await largeResponse(proxy.port)
    report.rows(rowOf('MB/s', 1, ours.mbPerSecond, peer.mbPerSecond))
    report.note('web sites: requests per CPU-second of the proxy; peer: nginx with one worker')
    await benchSites(server.port, seconds / 4, report)
  } finally {
    for (const { part } of [proxy, server]) part.disconnect()
  }
}
