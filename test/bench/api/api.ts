/**
 * Compares the write path of three Tutti nodes with that of three kube-apiservers on etcd, through the same Kubernetes
 * API. The peer runs first, so that each row is printed as soon as Tutti's side of it is measured.
 */
import { loadavg } from 'node:os'
import { ETCD, KUBERNETES_SERVER } from '../../harness/prerequisites/peers.ts'
import { pause } from '../contender.ts'
import { type BenchOptions, type Report, rowOf } from '../row.ts'
import { createDeployments, patchDeployments, residentMB } from './patches.ts'
import { type ApiServers, buildLauncher, startKubernetesApi, startTuttiApi } from './servers.ts'

/** Also the least number of Deployments, so that `--clients` does not change how warm the servers are. */
const WARM_UP_CLIENTS = 64
const WARM_UP_MS = 10_000
/** A measurement lasts this many times `--seconds`, so that it includes several snapshots and garbage collections. */
const ROUNDS = 5
/** A daemon's V8 shrinks its heap about two minutes after a load. */
const REST_MS = 150_000

type Figure = { readonly name: string; readonly clients: number; readonly value: number }

export const benchApi = async (options: BenchOptions, report: Report): Promise<void> => {
  if (ETCD.find() === null || KUBERNETES_SERVER.find() === null)
    return report.note('not measured: etcd or kube-apiserver is missing; try: npm run test:setup -- --peers')
  report.note(
    "ours: 3 nodes, from the package's bundle; peer: 3 kube-apiservers on 3 etcd nodes, without controllers; all with fsync",
    'each client patches one variable of its own Deployment without replicas, over TLS; one client uses the first server',
    `${ROUNDS * options.seconds} s for each number of clients, after ${WARM_UP_MS / 1_000} s of warm-up; load average before: ${loadavg()[0]!.toFixed(1)}`,
  )
  const progressOf = (side: string) => (text: string) => report.progress(`${side}: ${text}`)
  const theirs = await Array.fromAsync(measure(startKubernetesApi, options, progressOf('peer')))
  report.progress('building the bundle')
  const launcher = buildLauncher()
  for await (const { name, clients, value } of measure(
    () => startTuttiApi(launcher),
    options,
    progressOf('ours'),
  ))
    report.rows(rowOf(name, clients, value, theirs.shift()!.value))
}

/** Yields the same figures in the same order for both systems. Memory is the resident total of all their processes. */
async function* measure(
  start: () => Promise<ApiServers>,
  { clients: clientCounts, seconds, isQuick }: BenchOptions,
  progress: (text: string) => void,
): AsyncGenerator<Figure> {
  progress('starting')
  const servers = await start()
  try {
    await createDeployments(servers, Math.max(WARM_UP_CLIENTS, ...clientCounts))
    yield { name: 'MB before the load', clients: 0, value: residentMB(servers) }
    progress('warming up')
    await patchDeployments(servers, { clients: WARM_UP_CLIENTS, forMs: WARM_UP_MS })
    for (const clients of clientCounts) {
      progress(`${clients} clients`)
      const load = await patchDeployments(servers, { clients, forMs: ROUNDS * seconds * 1_000 })
      yield { name: 'patches/s', clients, value: load.perSecond }
      yield { name: 'p99 ms', clients, value: load.p99Ms }
      yield { name: 'µs of CPU/patch', clients, value: load.cpuMicros }
      yield { name: 'peak MB', clients, value: load.peakMB }
    }
    if (isQuick) return
    progress('resting')
    await pause(REST_MS)
    yield { name: `MB ${REST_MS / 1_000} s after the load`, clients: 0, value: residentMB(servers) }
  } finally {
    await servers.stop()
  }
}
