/**
 * Runs one cluster of as many real nodes as fit on this machine. Measures the idle leader's CPU use, pod startup time
 * and leader failover. The leader runs in its own process; the other nodes share a few processes.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Client } from '../../../cli/client/client.ts'
import { socketPath } from '../../../node/files/paths.ts'
import { pause } from '../contender.ts'
import { measureCost } from '../process-cost.ts'
import { type BenchOptions, type Report, rowOf } from '../row.ts'
import type { HostOrder } from './host.ts'

const NODES = [10, 40] as const
const NODES_PER_PROCESS = 20
const PODS = 5_000
/** The pause before the idle leader is measured, and the duration of that measurement. */
const FULL = { restMs: 30_000, measuredMs: 20_000 }
const QUICK: typeof FULL = { restMs: 5_000, measuredMs: 5_000 }
const POLL_MS = 250
/** A write that gets no response within this time is retried. */
const WRITE_TIMEOUT_MS = 2_000
const PAUSE_MS = 20
const WITHIN_MS = 600_000
/** Tutti's target: after a leader failure, all pods run again within this time. */
const PODS_AGAIN_MS = 10_000
/** The minimum election timeout of etcd. */
const ELECTION_MS = 1_000
/** Kubernetes' startup SLO for a pod whose image is already pulled. */
const POD_START_MS = 5_000

export const benchCrowd = async ({ nodes, isQuick }: BenchOptions, report: Report): Promise<void> => {
  report.note(
    '"clients" is the number of nodes; the container runtime is a fake; peer: twice the cost in the smallest cluster, or a published target',
  )
  let smallest: number | null = null
  for (const size of nodes ?? NODES) {
    const crowd = new Crowd(size)
    try {
      const metrics = await crowd.measure(isQuick ? QUICK : FULL, report)
      smallest ??= metrics.leaderPercent
      report.rows(
        rowOf('idle leader, % of a core', size, metrics.leaderPercent, 2 * smallest),
        rowOf(`${PODS} pods run ms`, size, metrics.runMs, POD_START_MS),
        rowOf('leader killed, next write ms', size, metrics.writeMs, ELECTION_MS),
        rowOf('leader killed, all pods run ms', size, metrics.againMs, PODS_AGAIN_MS),
      )
    } finally {
      crowd.stop()
    }
  }
}

type Metrics = {
  readonly leaderPercent: number
  readonly runMs: number
  readonly writeMs: number
  readonly againMs: number
}

class Crowd {
  readonly #directory = mkdtempSync(join(tmpdir(), 'tutti-crowd-'))
  readonly #size: number
  readonly #hosts: ChildProcess[] = []

  constructor(size: number) {
    this.#size = size
  }

  async measure({ restMs, measuredMs }: typeof FULL, report: Report): Promise<Metrics> {
    report.progress(`starting ${this.#size} nodes`)
    await this.#start()
    const first = this.#client(0)
    await until(async () => {
      const { nodes, voters } = await first.status()
      return nodes.alive === this.#size && voters.length >= Math.min(this.#size, 3)
    })
    report.progress('measuring the idle leader')
    await pause(restMs)
    const [cost] = await measureCost([this.#hosts[0]!.pid!], measuredMs)
    const { leader } = await first.status()
    if (leader !== nameOf(0))
      throw new Error(`the leader is ${leader}, which shares its process with other nodes`)
    report.progress(`starting ${PODS} pods, then killing the leader`)
    const runMs = await timed(async () => {
      await this.#apply(first, 'crowd', PODS)
      await this.#allRun(first, this.#size)
    })
    const last = this.#client(this.#size - 1)
    this.#hosts[0]!.kill('SIGKILL')
    const killedMs = performance.now()
    await this.#firstWrite(this.#size - 1)
    const writeMs = performance.now() - killedMs
    await this.#allRun(last, this.#size - 1)
    return { leaderPercent: cost!.cpuShare * 100, runMs, writeMs, againMs: performance.now() - killedMs }
  }

  stop(): void {
    for (const host of this.#hosts) host.kill('SIGKILL')
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 })
  }

  async #start(): Promise<void> {
    await this.#host([0], null)
    const { token } = await this.#client(0).createToken({ kind: 'join', uses: this.#size })
    const others = Array.from({ length: this.#size - 1 }, (_, number) => number + 1)
    const groups = Map.groupBy(others, number => Math.floor(number / NODES_PER_PROCESS))
    const joining = { address: addressOf(0), token }
    await Promise.all([...groups.values()].map(numbers => this.#host(numbers, joining)))
  }

  async #host(numbers: readonly number[], joining: HostOrder['join']): Promise<void> {
    const host = fork(new URL('host.ts', import.meta.url), { execArgv: ['--no-warnings'] })
    this.#hosts.push(host)
    const nodes = numbers.map(number => ({
      name: nameOf(number),
      directory: this.#directoryOf(number),
      listen: addressOf(number),
    }))
    host.send({ nodes, join: joining } satisfies HostOrder)
    const ended = once(host, 'exit').then(([code]) => {
      throw new Error(`a node host process exited with code ${code}`)
    })
    // The process is killed when the benchmark ends, which must not cause an unhandled rejection.
    ended.catch(() => undefined)
    await Promise.race([once(host, 'message'), ended])
  }

  #directoryOf(number: number): string {
    return join(this.#directory, nameOf(number))
  }

  #client(number: number, timeoutMs = WITHIN_MS): Client {
    const target = { addresses: [`unix:${socketPath(this.#directoryOf(number))}`], token: null }
    return new Client({ target, node: null, signal: AbortSignal.timeout(timeoutMs) })
  }

  #apply(client: Client, name: string, count: number): Promise<unknown> {
    const pod = { containers: [{ command: ['sleep', 'infinity'] }] }
    return client.apply({ spec: { name, kind: 'service', count, pod } })
  }

  /**
   * Waits until all pods run and exactly `alive` nodes are alive. A dead node's pods appear to run until its failure is
   * detected.
   */
  #allRun(client: Client, alive: number): Promise<void> {
    return until(async () => {
      const { pods, nodes } = await client.status()
      return pods.healthy >= PODS && nodes.alive === alive
    })
  }

  /**
   * Retries until a write succeeds. Attempts are sequential: on a busy machine, concurrent ones would only delay each
   * other.
   */
  async #firstWrite(number: number): Promise<void> {
    for (let tries = 0; ; tries++) {
      const client = this.#client(number, WRITE_TIMEOUT_MS)
      const isWritten = await this.#apply(client, `after-${tries}`, 0).then(
        () => true,
        () => false,
      )
      if (isWritten) return
      await pause(PAUSE_MS)
    }
  }
}

const nameOf = (number: number): string => `node-${number}`
const addressOf = (number: number): string => `127.0.${78 + (number >> 8)}.${(number & 255) + 1}:7701`

const timed = async (work: () => Promise<void>): Promise<number> => {
  const startedMs = performance.now()
  await work()
  return performance.now() - startedMs
}

const until = async (condition: () => Promise<boolean>): Promise<void> => {
  const deadlineMs = performance.now() + WITHIN_MS
  while (!(await condition().catch(() => false))) {
    if (performance.now() > deadlineMs) throw new Error('timed out waiting for the cluster')
    await pause(POLL_MS)
  }
}
