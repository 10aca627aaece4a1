/**
 * What a standby copy every 15 s costs an unthrottled pgbench. A real standby has its own CPUs, so the source host and
 * pgbench get one half of this machine's, and the other hosts get the other half. The disk and the page cache are shared.
 */
import { availableParallelism } from 'node:os'
import type { Host } from '../../chaos/host.ts'
import { type Databases, STEP_TIMEOUT_MS } from '../../chaos/volumes/databases.ts'
import { type BenchOptions, type Report, rowOf } from '../row.ts'

const CLIENTS = 8
const COPY_EVERY_S = 15
const POLL_MS = 1_000
/** Whether each round has copies. The symmetry cancels a steady drift. */
const ROUNDS = [false, true, true, false]
const QUICK_ROUNDS = [false, true]

/** Children inherit the affinity. A process may exit before it is reached. */
const pin = (host: Host, cpus: string): void => {
  host.inside(['sh', '-c', `cd /proc; for pid in [0-9]*; do taskset -apc ${cpus} $pid; done 2>&1; true`])
}

type Round = { readonly tps: number; readonly stallS: number; readonly copies: number }

const runRound = async (
  databases: Databases,
  { owner, cpus, seconds }: { readonly owner: Host; readonly cpus: string; readonly seconds: number },
): Promise<Round> => {
  const pod = (await databases.cluster.pods(owner)).find(({ state }) => state === 'running')!
  const client = databases.clientCommand('pgbench', pod.ownAddress!, 5_432)
  const options = ['--no-vacuum', '--client', String(CLIENTS), '--time', String(seconds)]
  const sinceMs = Date.now()
  const copies = new Set<string>()
  const timer = setInterval(async () => {
    const asOf = (await databases.volumes())[0]?.copies[0]?.asOf
    if (asOf != null && Date.parse(asOf) > sinceMs) copies.add(asOf)
  }, POLL_MS)
  try {
    const output = await owner.execute(['taskset', '-c', cpus, ...client, ...options], STEP_TIMEOUT_MS)
    const stallS = databases.journal.longestGapMs('postgresql', sinceMs) / 1_000
    return { tps: Number(/tps = ([\d.]+)/.exec(output)?.[1]), stallS, copies: copies.size }
  } finally {
    clearInterval(timer)
  }
}

const meanTpsOf = (rounds: readonly Round[]): number =>
  rounds.reduce((sum, { tps }) => sum + tps, 0) / rounds.length

const longestStallOf = (rounds: readonly Round[]): number => Math.max(...rounds.map(({ stallS }) => stallS))

export const measureCopies = async (
  databases: Databases,
  { isQuick }: BenchOptions,
  report: Report,
): Promise<void> => {
  const cpuCount = availableParallelism()
  if (cpuCount < 2) throw new Error('the source and the standby need a CPU each')
  const half = Math.floor(cpuCount / 2)
  const [cpus, otherCpus] = [`0-${half - 1}`, `${half}-${cpuCount - 1}`]
  const seconds = COPY_EVERY_S * (isQuick ? 1 : 4)
  report.note(
    `pgbench and the source host on CPUs ${cpus}, the other hosts on ${otherCpus}; peer: without copies`,
  )
  const [withCopies, without]: [Round[], Round[]] = [[], []]
  for (const hasCopies of isQuick ? QUICK_ROUNDS : ROUNDS) {
    report.progress('waiting until the standby has caught up')
    // Every round starts from a current copy. The number of replicas stays, because a change would restart the pod.
    await databases.apply({ replicas: 2, copyEvery: `${COPY_EVERY_S}s` })
    await databases.query('postgresql', 'CHECKPOINT')
    await databases.waitForCopy(Date.now())
    if (!hasCopies) await databases.apply({ replicas: 2, copyEvery: '60m' })
    const owner = await databases.waitForWrites(Date.now())
    for (const host of databases.hosts) pin(host, host === owner ? cpus : otherCpus)
    report.progress(`pgbench ${hasCopies ? 'with' : 'without'} copies`)
    const round = await runRound(databases, { owner, cpus, seconds })
    report.note(`${round.tps.toFixed(0)} transactions/s, and ${round.copies} complete copies in ${seconds} s`)
    ;(hasCopies ? withCopies : without).push(round)
  }
  report.rows(
    rowOf(
      `transactions/s with copyEvery: ${COPY_EVERY_S}s`,
      CLIENTS,
      meanTpsOf(withCopies),
      meanTpsOf(without),
    ),
    rowOf('s of the longest stall', CLIENTS, longestStallOf(withCopies), longestStallOf(without)),
  )
}
