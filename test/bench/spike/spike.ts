/**
 * Autoscaling benchmark: the load grows tenfold within a minute, then drops. The cluster has three permanent nodes. The
 * cluster autoscaler requests more from a webhook, which starts and stops them as local processes.
 */
import { createServer } from 'node:http'
import { fileURLToPath } from 'node:url'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { ElasticMachines } from '../../harness/machine/elastic-machines.ts'
import { buildProgram } from '../../harness/program/build.ts'
import { until } from '../../harness/run-command.ts'
import { pause } from '../contender.ts'
import { type Result, rowOf } from '../row.ts'
import { LoadGenerator } from './load-generator.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const HOST = '127.0.77.200'
const OWN_NODES = 3
/** Request rates per second. */
const LOW = 6
const HIGH = 60
/** The autoscaling target in requests per second and pod. A pod can serve five. */
const PER_POD = 3.5
const PODS_PER_NODE = 2
const REST_MS = 30_000
const GROWTH_MS = 60_000
const PEAK_MS = 60_000
const GONE_WITHIN_MS = 600_000
const SAMPLE_MS = 500
/** The simulated boot time of a cloud machine, before its node starts. */
const BOOT_MS = 20_000
const HOUR_MS = 3_600_000
const FAILED_MAX = 0.01

/** A sample of all billed machines and their reserved cores. */
type Sample = { readonly atMs: number; readonly machines: number; readonly reservedCores: number }

export const benchSpike = async (): Promise<Result> => {
  const cluster = await LocalCluster.start(OWN_NODES)
  const hook = await ElasticMachines.open(cluster, HOST)
  hook.bootMs = BOOT_MS
  // The built program starts with half the CPU time, which matters because all machines share this host's CPUs.
  hook.launcher = buildProgram(ROOT)
  try {
    return await new Spike(cluster, hook).measure()
  } finally {
    hook.close()
    await cluster.stop()
  }
}

class Spike {
  readonly #cluster: LocalCluster
  readonly #hook: ElasticMachines
  readonly #samples: Sample[] = []
  #cores = 0

  constructor(cluster: LocalCluster, hook: ElasticMachines) {
    this.#cluster = cluster
    this.#hook = hook
  }

  async measure(): Promise<Result> {
    const load = new LoadGenerator(`http://${this.#cluster.node(0).address}:8080/`)
    const prometheus = createServer((_request, response) => {
      const result = { resultType: 'scalar', result: [0, String(load.rate)] }
      response.end(JSON.stringify({ status: 'success', data: result }))
    })
    await new Promise<void>(done => prometheus.listen(9_090, HOST, done))
    try {
      await this.#begin()
      load.rate = LOW
      const sampler = setInterval(() => void this.#sample(), SAMPLE_MS)
      await pause(REST_MS)
      const startedMs = performance.now()
      for (let passedMs = 0; passedMs < GROWTH_MS; passedMs = performance.now() - startedMs) {
        load.rate = LOW + ((HIGH - LOW) * passedMs) / GROWTH_MS
        await pause(200)
      }
      load.rate = HIGH
      await pause(PEAK_MS)
      load.rate = LOW
      await until('all autoscaled machines to be removed', GONE_WITHIN_MS, () =>
        this.#hook.machines.every(({ endedMs }) => endedMs !== null) ? true : null,
      )
      await pause(REST_MS)
      clearInterval(sampler)
      return this.#resultOf(load, startedMs)
    } finally {
      load.stop()
      prometheus.close()
      prometheus.closeAllConnections()
    }
  }

  async #tutti(...args: string[]): Promise<void> {
    const { code, stderr } = await this.#cluster.tutti(this.#cluster.node(0), args)
    if (code !== 0) throw new Error(`tutti ${args.join(' ')}: ${stderr}`)
  }

  async #begin(): Promise<void> {
    const [node] = await this.#cluster.node(0).client(AbortSignal.timeout(10_000)).nodes()
    this.#cores = node!.capacity.cpuMillis / 1_000
    const limits = ['--min', String(OWN_NODES), '--max', '16']
    await this.#tutti(
      'machines',
      'set',
      ...limits,
      '--webhook',
      this.#hook.url,
      '--idle',
      '10s',
      '--cool-down',
      '10s',
    )
    const server = fileURLToPath(new URL('server.ts', import.meta.url))
    // Two pods fit on a node.
    const pod = [
      '--cpu',
      String(this.#cores * 0.45),
      '-p',
      '8080:80',
      '--health-http',
      '/health',
      '--health-interval',
      '1s',
    ]
    await this.#tutti(
      'run',
      '--name',
      'web',
      '--count',
      '2',
      ...pod,
      '--',
      process.execPath,
      '--no-warnings',
      server,
    )
    const query = ['--prometheus', `http://${HOST}:9090`, '--query', 'rate', '--value', String(PER_POD)]
    await this.#tutti('autoscale', 'web', '--min', '2', '--max', '30', ...query, '--down-after', '10s')
  }

  async #sample(): Promise<void> {
    const atMs = performance.now()
    const nodes = await this.#cluster
      .node(0)
      .client(AbortSignal.timeout(5_000))
      .nodes()
      .catch(() => null)
    const machines = OWN_NODES + this.#hook.machines.filter(({ endedMs }) => endedMs === null).length
    const before = this.#samples.at(-1)?.reservedCores ?? 0
    const reserved = nodes?.reduce((sum, node) => sum + node.reserved.cpuMillis / 1_000, 0) ?? before
    this.#samples.push({ atMs, machines, reservedCores: reserved })
  }

  #resultOf({ results }: LoadGenerator, startedMs: number): Result {
    const seconds = (atMs: number): string => `${((atMs - startedMs) / 1_000).toFixed(0)} s`
    const [first, last] = [this.#samples[0]!.atMs, this.#samples.at(-1)!.atMs]
    const failed = results.filter(({ problem }) => problem !== null)
    const reserve = Math.ceil(Math.ceil(HIGH / PER_POD) / PODS_PER_NODE)
    const problems = [...Map.groupBy(failed, ({ problem }) => problem)].map(
      ([why, all]) => `${all.length} × ${why}`,
    )
    const times = failed.map(({ atMs }) => atMs)
    const head = [
      `${results.length} requests; the load grows from ${LOW} to ${HIGH} a second within ${GROWTH_MS / 1_000} s, from 0 s on`,
      `peer: 1 % of the requests; ${reserve} machines all the time, as the peak needs`,
      ...this.#hook.machines.map(
        ({ node, startedMs: from, endedMs }) =>
          `${node.name} started at ${seconds(from)} and stopped at ${seconds(endedMs!)}`,
      ),
      ...(failed.length === 0
        ? []
        : [
            `failed from ${seconds(Math.min(...times))} to ${seconds(Math.max(...times))}: ${problems.join(', ')}`,
          ]),
    ]
    return {
      head,
      rows: [
        rowOf('failed requests %', 1, (100 * failed.length) / results.length, 100 * FAILED_MAX),
        rowOf('idle cores before', 1, ...this.#idleCores(first, first + REST_MS, reserve)),
        rowOf('idle cores after', 1, ...this.#idleCores(last - REST_MS, last, reserve)),
        rowOf('idle cores, whole run', 1, ...this.#idleCores(first, last, reserve)),
        rowOf('idle core-hours, hour with one spike', 1, ...this.#idleHours(first, last, reserve)),
      ],
    }
  }

  /** Returns the mean idle cores with autoscaling, and with a fixed pool of `reserve` machines. */
  #idleCores(fromMs: number, toMs: number, reserve: number): readonly [ours: number, peer: number] {
    const samples = this.#samples.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs)
    const mean = (machinesOf: (sample: Sample) => number): number =>
      samples.reduce(
        (sum, sample) => sum + Math.max(0, machinesOf(sample) * this.#cores - sample.reservedCores),
        0,
      ) / samples.length
    return [mean(({ machines }) => machines), mean(() => reserve)]
  }

  /** Extrapolates to one hour, assuming that the rest of the hour is like the time before the spike. */
  #idleHours(fromMs: number, toMs: number, reserve: number): readonly [ours: number, peer: number] {
    const share = (toMs - fromMs) / HOUR_MS
    const during = this.#idleCores(fromMs, toMs, reserve)
    const before = this.#idleCores(fromMs, fromMs + REST_MS, reserve)
    return [during[0] * share + before[0] * (1 - share), during[1] * share + before[1] * (1 - share)]
  }
}
