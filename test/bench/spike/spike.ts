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
import { type BenchOptions, type Report, rowOf } from '../row.ts'
import { LoadGenerator } from './load-generator.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const HOST = '127.0.77.200'
const OWN_NODES = 3
/** Requests per second before and after the spike. */
const LOW = 6
/** The autoscaling target in requests per second and pod. A pod can serve five. */
const PER_POD = 3.5
const PODS_PER_NODE = 2
const GONE_WITHIN_MS = 600_000
const SAMPLE_MS = 500
const HOUR_MS = 3_600_000
const FAILED_MAX = 0.01

type Shape = {
  /** Requests per second at the peak. */
  readonly high: number
  readonly restMs: number
  readonly growthMs: number
  readonly peakMs: number
  /** The simulated boot time of a cloud machine, before its node starts. */
  readonly bootMs: number
  /** The delay of each step of scaling down, as a flag's value. */
  readonly downAfter: string
}

const FULL: Shape = {
  high: 60,
  restMs: 30_000,
  growthMs: 60_000,
  peakMs: 60_000,
  bootMs: 20_000,
  downAfter: '10s',
}
const QUICK: Shape = {
  high: 30,
  restMs: 5_000,
  growthMs: 20_000,
  peakMs: 10_000,
  bootMs: 5_000,
  downAfter: '2s',
}

/** A sample of all billed machines and their reserved cores. */
type Sample = { readonly atMs: number; readonly machines: number; readonly reservedCores: number }

export const benchSpike = async ({ isQuick }: BenchOptions, report: Report): Promise<void> => {
  const shape = isQuick ? QUICK : FULL
  const cluster = await LocalCluster.start(OWN_NODES)
  const hook = await ElasticMachines.open(cluster, HOST)
  hook.bootMs = shape.bootMs
  // The built program starts with half the CPU time, which matters because all machines share this host's CPUs.
  hook.launcher = buildProgram(ROOT)
  try {
    await new Spike(cluster, hook, shape).measure(report)
  } finally {
    hook.close()
    await cluster.stop()
  }
}

class Spike {
  readonly #cluster: LocalCluster
  readonly #hook: ElasticMachines
  readonly #shape: Shape
  readonly #samples: Sample[] = []
  #cores = 0

  constructor(cluster: LocalCluster, hook: ElasticMachines, shape: Shape) {
    this.#cluster = cluster
    this.#hook = hook
    this.#shape = shape
  }

  async measure(report: Report): Promise<void> {
    const { high, restMs, growthMs, peakMs } = this.#shape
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
      await pause(restMs)
      report.progress('the load grows')
      const startedMs = performance.now()
      for (let passedMs = 0; passedMs < growthMs; passedMs = performance.now() - startedMs) {
        load.rate = LOW + ((high - LOW) * passedMs) / growthMs
        await pause(200)
      }
      report.progress('the load is at its peak')
      load.rate = high
      await pause(peakMs)
      load.rate = LOW
      report.progress('waiting for the cluster to scale down')
      await until('all autoscaled machines to be removed', GONE_WITHIN_MS, () =>
        this.#hook.machines.every(({ endedMs }) => endedMs !== null) ? true : null,
      )
      await pause(restMs)
      clearInterval(sampler)
      this.#print(load, startedMs, report)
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
    const { downAfter } = this.#shape
    const limits = ['--min', String(OWN_NODES), '--max', '16']
    await this.#tutti(
      'machines',
      'set',
      ...limits,
      '--webhook',
      this.#hook.url,
      '--idle',
      downAfter,
      '--cool-down',
      downAfter,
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
    await this.#tutti('autoscale', 'web', '--min', '2', '--max', '30', ...query, '--down-after', downAfter)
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

  #print({ results }: LoadGenerator, startedMs: number, report: Report): void {
    const { high, restMs, growthMs } = this.#shape
    const seconds = (atMs: number): string => `${((atMs - startedMs) / 1_000).toFixed(0)} s`
    const [first, last] = [this.#samples[0]!.atMs, this.#samples.at(-1)!.atMs]
    const failed = results.filter(({ problem }) => problem !== null)
    const reserve = Math.ceil(Math.ceil(high / PER_POD) / PODS_PER_NODE)
    const problems = [...Map.groupBy(failed, ({ problem }) => problem)].map(
      ([why, all]) => `${all.length} × ${why}`,
    )
    const times = failed.map(({ atMs }) => atMs)
    report.note(
      `${results.length} requests; the load grows from ${LOW} to ${high} a second within ${growthMs / 1_000} s, from 0 s on`,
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
    )
    report.rows(
      rowOf('failed requests %', 1, (100 * failed.length) / results.length, 100 * FAILED_MAX),
      rowOf('idle cores before', 1, ...this.#idleCores(first, first + restMs, reserve)),
      rowOf('idle cores after', 1, ...this.#idleCores(last - restMs, last, reserve)),
      rowOf('idle cores, whole run', 1, ...this.#idleCores(first, last, reserve)),
      rowOf('idle core-hours, hour with one spike', 1, ...this.#idleHours(first, last, reserve)),
    )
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
    const before = this.#idleCores(fromMs, fromMs + this.#shape.restMs, reserve)
    return [during[0] * share + before[0] * (1 - share), during[1] * share + before[1] * (1 - share)]
  }
}
