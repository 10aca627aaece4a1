/**
 * A Jepsen-style test. Five real nodes suffer kill -9, pauses, power cuts and partitions, while clients read, write and
 * compare-and-set through all of them. The history must be linearizable, no acknowledged write may be lost, and all
 * replicas must converge.
 */
import { createWriteStream } from 'node:fs'
import { finished } from 'node:stream/promises'
import { setTimeout as pause } from 'node:timers/promises'
import { checkHistory, type Verdict } from '../../harness/linearizable.ts'
import { formatOperation } from '../../harness/operation.ts'
import { prng } from '../../harness/prng.ts'
import { until } from '../../harness/run-command.ts'
import { LabCluster } from '../cluster.ts'
import { lostWrites, type Recorded, RegisterClients } from '../linear/clients.ts'
import { Nemesis } from '../linear/nemesis.ts'
import type { ChaosOptions } from './options.ts'

const NODE_COUNT = 5
const CONVERGED_WITHIN_MS = 60_000
const LOST_PRINTED_MAX = 10
/** After this long without an acknowledged write, the nodes' Raft status is logged every `WATCH_MS`. */
const STALL_MS_MAX = 15_000
const WATCH_MS = 2_500
/** How much longer a slow machine may take to reach `atLeast`. */
const EXTENSION_MS_MAX = 180_000

export type LinearOptions = {
  readonly seconds: number
  /** The faults continue after `seconds` until this many operations have succeeded, and this many kinds of faults occurred. */
  readonly atLeast?: { readonly operations: number; readonly faultKinds: number }
  readonly clients: number
  readonly seed: number
  readonly log: (line: string) => void
}

export type LinearResult = {
  readonly history: readonly Recorded[]
  readonly counts: Readonly<RegisterClients['counts']>
  readonly faults: ReadonlyMap<string, number>
  readonly longestGapMs: number
  readonly lost: readonly Recorded[]
  readonly verdict: Verdict
  /** The log index and state digest on which all nodes converged. */
  readonly index: number
  readonly digest: string
}

export const linear = async ({ minutes, clients, seed, out }: ChaosOptions): Promise<void> => {
  const log = (line: string): void => console.log(`  ${line}`)
  const result = await runLinear({ seconds: 60 * minutes, clients, seed, log })
  if (out !== null) await writeHistory(out, result.history)
  report(result, log)
  log(`replay: npm run chaos -- linear --minutes ${minutes} --clients ${clients} --seed ${seed}`)
  if (result.verdict.type !== 'linearizable' || result.lost.length > 0)
    throw new Error('the history is not linearizable, or acknowledged writes were lost')
}

/** Throws if the cluster does not recover. The caller must check the verdict and the lost writes. */
export const runLinear = async (options: LinearOptions): Promise<LinearResult> => {
  const { seconds, atLeast = { operations: 0, faultKinds: 0 }, clients, seed, log } = options
  const cluster = await LabCluster.found(NODE_COUNT, { hasEngine: false })
  try {
    const { hosts } = cluster.lab
    const startedMs = performance.now()
    const stamped = (line: string): void =>
      log(`${((performance.now() - startedMs) / 1_000).toFixed(1).padStart(6)} s  ${line}`)
    await waitForAllVoters(cluster)
    const rng = prng(seed, 'linear')
    const workers = new RegisterClients(hosts, rng.fork('crowd'))
    const nemesis = new Nemesis(hosts, rng.fork('nemesis'), stamped)
    const working = workers.open(clients)
    const watch = setInterval(() => {
      if (workers.sinceLastWriteMs() > STALL_MS_MAX)
        void logStall(cluster, workers.sinceLastWriteMs(), stamped)
    }, WATCH_MS)
    try {
      const breaking = nemesis.run()
      await Promise.race([pause(seconds * 1_000), breaking])
      const isEnough = (): boolean =>
        workers.counts.done >= atLeast.operations && nemesis.counts.size >= atLeast.faultKinds
      const untilMs = performance.now() + EXTENSION_MS_MAX
      while (!isEnough() && performance.now() < untilMs) await Promise.race([pause(WATCH_MS), breaking])
      nemesis.end()
      await breaking
      stamped('all faults are healed')
      await waitForAllVoters(cluster)
    } finally {
      clearInterval(watch)
      nemesis.end()
      workers.close()
    }
    await working
    if (workers.fault !== null) throw workers.fault
    const versions = await workers.readAll()
    const { index, digest } = await waitForSameState(cluster)
    stamped('all replicas have converged')
    return {
      history: workers.history,
      counts: workers.counts,
      faults: nemesis.counts,
      longestGapMs: workers.longestGap.ms,
      lost: lostWrites(workers.history, versions),
      verdict: checkHistory(workers.history),
      index,
      digest,
    }
  } finally {
    await cluster.close()
  }
}

/** Logs each node's Raft status during a write stall, to show whether the injected faults explain the stall. */
const logStall = async (cluster: LabCluster, ms: number, log: (line: string) => void): Promise<void> => {
  const statuses = await Promise.all(
    cluster.lab.hosts.map(async host => {
      const view = await cluster.raft(host)
      if (view === null) return `${host.name} is unreachable`
      const { role, term, lastIndex, commitIndex, voters, isJoint } = view
      return `${host.name} ${role} of ${view.leader} in term ${term}, ${commitIndex} of ${lastIndex} by ${voters.join('+')}${isJoint ? ' (changing)' : ''}`
    }),
  )
  log(`no write for ${(ms / 1_000).toFixed(0)} s: ${statuses.join('; ')}`)
}

/** Waits until every node responds, follows the same leader and is a voter. */
const waitForAllVoters = async (cluster: LabCluster): Promise<void> => {
  let seen = ''
  await until(
    'all nodes to vote under one leader',
    CONVERGED_WITHIN_MS,
    async () => {
      const views = await Promise.all(cluster.lab.hosts.map(host => cluster.raft(host)))
      seen = JSON.stringify(views)
      const isHealthy = views.every(
        view => view?.hasQuorum === true && view.voters.length === NODE_COUNT && !view.isJoint,
      )
      return isHealthy && new Set(views.map(view => view?.leader)).size === 1 ? true : null
    },
    () => `${seen}\n${cluster.lab.hosts.map(host => `${host.name}: ${host.nodeLog()}`).join('\n')}`,
    200,
  )
}

/** Waits until all nodes report the same index. Throws if two nodes ever report different digests for one index. */
const waitForSameState = async (
  cluster: LabCluster,
): Promise<{ readonly index: number; readonly digest: string }> => {
  const digests = new Map<number, string>()
  return until('all nodes to have the same index', CONVERGED_WITHIN_MS, async () => {
    const views = await Promise.all(cluster.lab.hosts.map(host => cluster.digest(host)))
    for (const view of views) {
      if (view === null) return null
      const known = digests.get(view.index) ?? view.digest
      if (known !== view.digest)
        throw new Error(`the state of ${view.node} has diverged at entry ${view.index}`)
      digests.set(view.index, view.digest)
    }
    const [first] = views
    return first != null && views.every(view => view?.index === first.index) ? first : null
  })
}

const report = (result: LinearResult, log: (line: string) => void): void => {
  const { history, counts, faults, verdict, lost, longestGapMs, index, digest } = result
  const all = counts.done + counts.conflict + counts.refused + counts.unknown
  log(
    `${all} operations: ${counts.done} done, ${counts.conflict} conflicts, ${counts.refused} refused, ${counts.unknown} of unknown outcome`,
  )
  log(`faults: ${[...faults].map(([kind, count]) => `${count} ${kind}`).join(', ')}`)
  log(`longest time without an acknowledged write: ${(longestGapMs / 1_000).toFixed(1)} s`)
  log(`${lost.length} acknowledged writes lost`)
  const origin = history[0]?.calledAt ?? 0
  for (const operation of lost.slice(0, LOST_PRINTED_MAX)) log(`  ${formatOperation(operation, origin)}`)
  log(`all ${NODE_COUNT} nodes at entry ${index} with digest ${digest}`)
  log(formatVerdict(verdict))
  if (verdict.type === 'violated')
    for (const operation of verdict.witness) log(`  ${formatOperation(operation, origin)}`)
}

const formatVerdict = (verdict: Verdict): string => {
  switch (verdict.type) {
    case 'linearizable':
      return `linearizable: ${verdict.operationCount} operations on ${verdict.keyCount} keys, 0 violations`
    case 'violated':
      return 'NOT linearizable. No order explains these operations (times in ms from the start):'
    case 'undecided':
      return `undecided: the search for key ${verdict.key} was aborted`
  }
}

/** Writes one JSON line per operation, in order of completion. */
const writeHistory = async (file: string, history: readonly Recorded[]): Promise<void> => {
  const stream = createWriteStream(file)
  for (const operation of history) stream.write(`${JSON.stringify(operation)}\n`)
  stream.end()
  await finished(stream)
}
