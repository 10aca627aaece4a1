/** Starts many real nodes on this machine, and waits until they have converged into one cluster. */
import type { RaftView } from '../../node/dialects/native/schema/api.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { pause } from './contender.ts'

/** The maximum number of concurrent starts. Each start takes one CPU-second. */
const STARTING_MAX = 4
const READY_WITHIN_MS = 60_000
const POLL_MS = 250
const POLL_TIMEOUT_MS = 10_000

/** Resolves when every node is ready. Use `converged` to wait until the nodes agree. */
export const startFleet = async (count: number): Promise<LocalCluster> => {
  const cluster = await LocalCluster.start(1)
  try {
    await restartFirstNode(cluster)
    if (count > 1) await startOthers(cluster, count)
    return cluster
  } catch (thrown) {
    await cluster.stop()
    throw thrown
  }
}

/** The first start after a source change compiles the files and keeps the compiler in memory. A restart does not. */
const restartFirstNode = async (cluster: LocalCluster): Promise<void> => {
  const first = cluster.node(0)
  await first.stop()
  cluster.restart(first)
  await first.ready(AbortSignal.timeout(READY_WITHIN_MS))
}

const startOthers = async (cluster: LocalCluster, count: number): Promise<void> => {
  const token = await cluster.createToken(count - 1)
  const join = cluster.node(0).peerAddress
  const waiting = Array.from({ length: count - 1 }, () => cluster.prepare())
  const startInTurn = async (): Promise<void> => {
    for (let node = waiting.shift(); node !== undefined; node = waiting.shift()) {
      node.start({ runtime: 'process', join, token })
      await node.ready(AbortSignal.timeout(READY_WITHIN_MS))
    }
  }
  await Promise.all(Array.from({ length: STARTING_MAX }, startInTurn))
}

/**
 * Waits until all nodes see each other as alive, follow one leader and have the same state. Returns the milliseconds
 * waited.
 */
export const converged = async (cluster: LocalCluster, withinMs: number): Promise<number> => {
  const startedMs = performance.now()
  let missing = ''
  while (performance.now() - startedMs < withinMs) {
    missing = await findDisagreement(cluster)
    if (missing === '') return performance.now() - startedMs
    await pause(POLL_MS)
  }
  throw new Error(`the nodes did not converge within ${withinMs / 1_000} s: ${missing}`)
}

/** Describes the first reason why the cluster has not converged. Returns an empty string if it has. */
const findDisagreement = async (cluster: LocalCluster): Promise<string> => {
  const running = cluster.nodes.filter(node => !node.hasEnded())
  const leaders = new Set<string>()
  const states = new Set<string>()
  for (const node of running) {
    const client = node.client(AbortSignal.timeout(POLL_TIMEOUT_MS))
    const seen = await Promise.all([client.members(), client.status(), client.raft(), client.digest()]).catch(
      (error: Error) => error,
    )
    if (seen instanceof Error) return `${node.name} does not respond: ${seen.message}`
    const [members, status, [raft], digest] = seen
    const alive = members.filter(member => member.state === 'alive').length
    if (alive !== running.length) return `${node.name} sees ${alive} of ${running.length} nodes as alive`
    if (status.leader === null) return `${node.name} has no leader`
    if (!hasApplied(raft)) return `${node.name} has not applied its log`
    leaders.add(status.leader)
    states.add(`${digest.index} ${digest.digest}`)
  }
  if (leaders.size !== 1) return `the nodes follow different leaders: ${[...leaders].join(', ')}`
  return states.size === 1 ? '' : `their states differ: ${[...states].join(', ')}`
}

const hasApplied = (raft: RaftView | undefined): boolean =>
  raft !== undefined && raft.appliedIndex === raft.lastIndex
