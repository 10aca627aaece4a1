/**
 * What a standby copy every 15 s costs pgbench, at a fixed rate and unthrottled. A real standby has its own CPUs, so the
 * source host and pgbench get one half of this machine's, and the other hosts get the other half. The disk and the page
 * cache are shared.
 */
import { cpus as listCpus } from 'node:os'
import type { Host } from '../../chaos/host.ts'
import { weighContainers } from '../../chaos/lab.ts'
import { type Databases, STEP_TIMEOUT_MS } from '../../chaos/volumes/databases.ts'
import { type BenchOptions, type Report, rowOf } from '../row.ts'

const CLIENTS = 8
const COPY_EVERY_S = 15
const FIXED_RATE = 200
const POLL_MS = 1_000
/** The weight that Docker gives a container. With the lab's own, the database would starve its copies. */
const DOCKER_SHARES = 1_024

type Load = {
  readonly name: string
  readonly options: readonly string[]
  /** Whether each round has copies. The symmetry cancels a steady drift. */
  readonly rounds: readonly boolean[]
}

const LOADS: readonly Load[] = [
  { name: `${FIXED_RATE} a second`, options: ['--rate', String(FIXED_RATE)], rounds: [false, true] },
  { name: 'unthrottled', options: [], rounds: [false, true, true, false] },
]

/** Children inherit the affinity. A process may exit before it is reached. */
const pin = (host: Host, cpus: string): void => {
  host.inside(['sh', '-c', `cd /proc; for pid in [0-9]*; do taskset -apc ${cpus} $pid; done 2>&1; true`])
}

const readBusyMs = (cpuCount: number): number =>
  listCpus()
    .slice(0, cpuCount)
    .reduce((sum, { times: { user, nice, sys, irq } }) => sum + user + nice + sys + irq, 0)

const FIGURES = {
  tps: 'transactions/s',
  latencyMs: 'ms of mean latency',
  busyPercent: "% of the source's CPUs",
  stallS: 's of the longest stall',
}
type Round = Readonly<Record<keyof typeof FIGURES, number>>
type Source = { readonly owner: Host; readonly cpuCount: number }

const runPgbench = async (
  databases: Databases,
  { owner, cpuCount }: Source,
  { options, seconds }: { readonly options: readonly string[]; readonly seconds: number },
): Promise<Round> => {
  const pod = (await databases.cluster.pods(owner)).find(({ state }) => state === 'running')!
  const command = [
    ...['taskset', '-c', `0-${cpuCount - 1}`],
    ...databases.clientCommand('pgbench', pod.ownAddress!, 5_432),
    ...['--no-vacuum', '--client', String(CLIENTS), '--time', String(seconds), ...options, 'postgres'],
  ]
  const [sinceMs, busyMs] = [Date.now(), readBusyMs(cpuCount)]
  const output = await owner.execute(command, STEP_TIMEOUT_MS)
  return {
    tps: Number(/tps = ([\d.]+)/.exec(output)?.[1]),
    latencyMs: Number(/latency average = ([\d.]+)/.exec(output)?.[1]),
    busyPercent: (100 * (readBusyMs(cpuCount) - busyMs)) / cpuCount / (Date.now() - sinceMs),
    stallS: databases.journal.longestGapMs('postgresql', sinceMs) / 1_000,
  }
}

/** Returns a function that stops watching, and describes how well the copies kept up. */
const watchCopies = (databases: Databases): (() => string) => {
  const sinceMs = Date.now()
  const copies = new Set<number>()
  let oldestMs = 0
  const timer = setInterval(async () => {
    const asOfMs = Date.parse((await databases.volumes())[0]?.copies[0]?.asOf ?? '')
    if (asOfMs > sinceMs) copies.add(asOfMs)
    if (asOfMs > 0) oldestMs = Math.max(oldestMs, Date.now() - asOfMs)
  }, POLL_MS).unref()
  return () => {
    clearInterval(timer)
    return `${copies.size} complete copies, the newest at most ${(oldestMs / 1_000).toFixed(0)} s old`
  }
}

/** Sets the interval, and waits until no earlier change is left to copy. Changing `replicas` would restart the pod. */
const settle = async (databases: Databases, hasCopies: boolean): Promise<void> => {
  await databases.query('postgresql', 'CHECKPOINT')
  // A new interval starts a copy at once. Each of the standby's two directories needs one.
  for (const copyEvery of ['59m', hasCopies ? `${COPY_EVERY_S}s` : '60m']) {
    const sinceMs = Date.now()
    await databases.apply({ replicas: 2, copyEvery })
    await databases.waitForCopy(sinceMs)
  }
}

export const measureCopies = async (
  databases: Databases,
  { isQuick, trials }: BenchOptions,
  report: Report,
): Promise<void> => {
  const allCount = listCpus().length
  if (allCount < 2) throw new Error('the source and the standby need a CPU each')
  const cpuCount = Math.floor(allCount / 2)
  const [cpus, otherCpus] = [`0-${cpuCount - 1}`, `${cpuCount}-${allCount - 1}`]
  const seconds = COPY_EVERY_S * (isQuick ? 1 : 3)
  report.note(
    `pgbench and the source host on CPUs ${cpus}, the other hosts on ${otherCpus}`,
    `with copyEvery: ${COPY_EVERY_S}s; peer: without copies`,
  )
  weighContainers(DOCKER_SHARES)
  await databases.apply({ replicas: 2, copyEvery: '60m' })
  await databases.waitForCopy(0)
  for (const { name, options, rounds } of LOADS) {
    const [withCopies, without]: [Round[], Round[]] = [[], []]
    for (const hasCopies of isQuick || trials === 1 ? rounds.slice(0, 2) : rounds) {
      report.progress('waiting until the standby has caught up')
      for (const host of databases.hosts) pin(host, `0-${allCount - 1}`)
      await settle(databases, hasCopies)
      const owner = await databases.waitForWrites(Date.now())
      for (const host of databases.hosts) pin(host, host === owner ? cpus : otherCpus)
      report.progress(`pgbench, ${name}, ${hasCopies ? 'with' : 'without'} copies`)
      const describeCopies = watchCopies(databases)
      const round = await runPgbench(databases, { owner, cpuCount }, { options, seconds })
      report.note(`${round.tps.toFixed(0)} transactions/s for ${seconds} s; ${describeCopies()}`)
      ;(hasCopies ? withCopies : without).push(round)
    }
    for (const [key, unit] of Object.entries(FIGURES) as [keyof Round, string][]) {
      const combine = (all: readonly Round[]): number =>
        key === 'stallS'
          ? Math.max(...all.map(round => round[key]))
          : all.reduce((sum, round) => sum + round[key], 0) / all.length
      report.rows(rowOf(`${unit}, ${name}`, CLIENTS, combine(withCopies), combine(without)))
    }
  }
}
