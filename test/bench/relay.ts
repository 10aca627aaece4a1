/**
 * Measures the leader's traffic and CPU time per commit as the cluster grows. Pure Raft cores run on a virtual network
 * with the real encoding. The baseline is the same cluster without relays, where the leader replicates to all nodes
 * directly.
 */
import { type Cost, RaftFleet } from '../harness/raft/fleet.ts'
import { type BenchOptions, type Report, rowOf } from './row.ts'

/** Cluster sizes, printed in the "clients" column. */
const NODES = [5, 50, 500, 1_000] as const
/** The time a new leader needs to assign upstreams to the learners. */
const SETTLE_TICKS = 60
const WARM_UP_COMMITS = 500
const COMMITS_PER_SECOND = 40
const REST_SECONDS = 20

export const benchRelay = async ({ seconds, nodes: sizes }: BenchOptions, report: Report): Promise<void> => {
  report.note(
    "cost of a commit and of an idle second for the leader's Raft core, by the number of nodes; peer: the same cluster without relays",
  )
  // The first measurement would include the compilation of the code.
  costOf(new RaftFleet(50), WARM_UP_COMMITS)
  for (const nodes of sizes ?? NODES) {
    report.progress(`simulating ${nodes} nodes`)
    const commits = Math.ceil(seconds * COMMITS_PER_SECOND)
    const ours = costOf(new RaftFleet(nodes), commits)
    const peer = costOf(new RaftFleet(nodes, { directLearnersMax: nodes }), commits)
    const resting = new RaftFleet(nodes)
    resting.pass(SETTLE_TICKS)
    const direct = new RaftFleet(nodes, { directLearnersMax: nodes })
    direct.pass(SETTLE_TICKS)
    report.rows(
      rowOf('idle leader CPU ms/s', nodes, resting.rest(REST_SECONDS).cpuMs, direct.rest(REST_SECONDS).cpuMs),
      rowOf('leader bytes/commit', nodes, ours.bytes, peer.bytes),
      rowOf('leader CPU ms/commit', nodes, ours.cpuMs, peer.cpuMs),
    )
  }
}

const costOf = (fleet: RaftFleet, commits: number): Cost => {
  fleet.pass(SETTLE_TICKS)
  return fleet.commit(commits)
}
