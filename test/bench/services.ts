/**
 * Compares requests to a service's virtual IP with requests to the same server in a plain container with a published
 * port. Both run on one engine and are measured alternately.
 */
import { LabCluster } from '../chaos/cluster.ts'
import type { Host } from '../chaos/host.ts'
import { PORT, serverFile, serverMounts } from '../chaos/network/server-file.ts'
import { WRK } from '../harness/prerequisites/peers.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'
import { until } from '../harness/run-command.ts'
import { type BenchOptions, type Report, rowOf } from './row.ts'

const PLAIN_PORT = 9_000
const PUBLISHED = 8_000
const ROUNDS = 5
const HEALTHY_WITHIN_MS = 60_000
const KINDS = [
  { name: 'keep-alive connections', headers: [] },
  { name: 'new connections', headers: ['-H', 'Connection: close'] },
] as const

type Metrics = { readonly perSecond: number; readonly p99Ms: number }

export const benchServices = async (
  { clients, seconds, trials }: BenchOptions,
  report: Report,
): Promise<void> => {
  need(WRK)
  report.note('a virtual address; peer: a port published by Docker')
  const cluster = await LabCluster.found(1)
  const host = cluster.lab.host(1)
  try {
    await host.tutti(['apply', '-f', '-'], {
      input: serverFile({ name: 'web', count: 1, published: PUBLISHED }),
    })
    await cluster.healthy('web', 1, host, HEALTHY_WITHIN_MS)
    const [service] = JSON.parse((await host.tutti(['services', '-o', 'json'])).stdout).items
    startPlain(host)
    const ours = `http://${service.address}:80/`
    const peer = `http://${host.address}:${PLAIN_PORT}/`
    for (const url of [ours, peer])
      await until(`a response from ${url}`, HEALTHY_WITHIN_MS, () => (responds(host, url) ? true : null))
    for (const count of clients)
      for (const { name, headers } of KINDS) {
        report.progress(`${count} clients, ${name}`)
        const metrics = { ours: [] as Metrics[], peer: [] as Metrics[] }
        for (let round = 0; round < (trials ?? ROUNDS); round++) {
          metrics.ours.push(measure(host, ours, { count, seconds, headers }))
          metrics.peer.push(measure(host, peer, { count, seconds, headers }))
        }
        const median = (of: readonly Metrics[], key: keyof Metrics) =>
          of.map(one => one[key]).sort((a, b) => a - b)[Math.floor(of.length / 2)]!
        for (const [key, unit] of [
          ['perSecond', 'requests/s'],
          ['p99Ms', 'p99 ms'],
        ] as const)
          report.rows(rowOf(`${unit}, ${name}`, count, median(metrics.ours, key), median(metrics.peer, key)))
      }
  } finally {
    await cluster.close()
  }
}

const startPlain = (host: Host): void => {
  const mounts = serverMounts().flatMap(mount => ['-v', mount])
  host.docker(
    ...['run', '-d', '--name', 'plain', '-p', `${PLAIN_PORT}:${PORT}`, ...mounts],
    ...['--entrypoint', process.execPath, 'busybox:latest', '/srv/server.mjs', String(PORT)],
  )
}

const responds = (host: Host, url: string): boolean => {
  try {
    return host.inside(['curl', '-s', '-m', '1', url]) !== ''
  } catch {
    return false
  }
}

type Load = { readonly count: number; readonly seconds: number; readonly headers: readonly string[] }

const measure = (host: Host, url: string, { count, seconds, headers }: Load): Metrics => {
  const output = host.inside([
    ...['wrk', '-t', '1', '-c', String(count), '-d', `${seconds}s`, '--latency'],
    ...[...headers, url],
  ])
  const perSecond = Number(/Requests\/sec:\s+([\d.]+)/.exec(output)?.[1])
  const [, p99 = '', unit = ''] = /99%\s+([\d.]+)(us|ms|s)/.exec(output) ?? []
  const p99Ms = Number(p99) * ({ us: 0.001, ms: 1, s: 1_000 }[unit] ?? Number.NaN)
  if (!(perSecond > 0 && p99Ms > 0)) throw new Error(`cannot parse the output of wrk: ${output}`)
  return { perSecond, p99Ms }
}
