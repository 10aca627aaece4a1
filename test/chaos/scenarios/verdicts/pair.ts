/**
 * A two-node cluster with one voter and one learner. If the learner dies, the voter takes over its pods. If the voter
 * dies, the learner keeps its pods running, rejects writes, and takes over only after `tutti recover`.
 */
import * as assert from 'uvu/assert'
import { until } from '../../../harness/run-command.ts'
import { LabCluster } from '../../cluster.ts'
import type { Host } from '../../host.ts'
import { timed } from '../options.ts'
import { countOn, formatSeconds, runWeb, WITHOUT_ENGINE, waitForNodeState } from './work.ts'

const POD_COUNT = 4
/** Exit code for `no leader` and `no quorum`. */
const EXIT_UNREACHABLE = 6

export const pair = async (): Promise<void> => {
  const cluster = await LabCluster.found(2, WITHOUT_ENGINE)
  try {
    await runWeb(cluster.lab.host(1), POD_COUNT)
    const voter = await cluster.leader(cluster.lab.host(1))
    const other = cluster.lab.hosts.find(host => host !== voter) as Host
    await timed('the voter declares the learner dead and runs all pods', () =>
      otherDies(cluster, voter, other),
    )
    await timed('without the voter, the learner rejects writes and reports why', () =>
      voterDies(cluster, voter, other),
    )
    await timed('the learner takes over after tutti recover, and the old voter rejoins', () =>
      takeOver(cluster, voter, other),
    )
  } finally {
    await cluster.close()
  }
}

const otherDies = async (cluster: LabCluster, voter: Host, other: Host): Promise<void> => {
  other.kill({ silent: true })
  const tookMs = await cluster.healthyOn('web', POD_COUNT, [voter], voter, 30_000)
  console.log(`  all pods run on ${voter.name} after ${formatSeconds(tookMs)}`)
  await waitForNodeState(cluster, other, { state: 'dead', witness: voter })
  await other.revive()
  other.startNode([])
  await cluster.memberIsKnown(other, voter)
  const done = await voter.tutti(['scale', `web=${2 * POD_COUNT}`, '--timeout', '60s'])
  assert.is(done.code, 0, done.stderr)
  assert.is(await countOn(cluster, other, voter), POD_COUNT, 'the learner gets pods again')
}

const voterDies = async (cluster: LabCluster, voter: Host, other: Host): Promise<void> => {
  // The learner hears of a commit after the voter.
  await until('the learner to list its pods as running', 30_000, async () =>
    (await countOn(cluster, other, other)) === POD_COUNT ? true : null,
  )
  voter.kill({ silent: true })
  await until('no leader is known', 30_000, async () =>
    (await cluster.status(other))?.leader === null ? true : null,
  )
  const refused = await other.tutti(['scale', 'web=2', '--timeout', '5s'])
  assert.is(refused.code, EXIT_UNREACHABLE, refused.stderr)
  assert.is(await countOn(cluster, other, other), POD_COUNT, 'the learner keeps its pods running')
  const nodes = await cluster.nodes(other)
  assert.is.not(
    nodes.find(({ name }) => name === voter.name)?.state,
    'dead',
    'only a leader may declare a node dead',
  )
  const doctor = await other.tutti(['doctor'])
  assert.is(doctor.code, 1)
  assert.match(doctor.stdout, /the only voter, h\d, is unreachable: writes are blocked/)
  assert.match(doctor.stdout, /if they are lost permanently: \S+ recover --dry-run/)
}

const takeOver = async (cluster: LabCluster, voter: Host, other: Host): Promise<void> => {
  const done = await other.tutti(['recover', '--yes'])
  assert.is(done.code, 0, done.stderr)
  const tookMs = await cluster.healthyOn('web', 2 * POD_COUNT, [other], other, 60_000)
  console.log(`  all pods run on ${other.name} ${formatSeconds(tookMs)} after the recovery`)
  await voter.revive()
  voter.startNode([])
  await neverLeadsAlone(cluster, voter, other)
  await cluster.memberIsKnown(voter, other)
  await until('both know the same leader', 30_000, async () => {
    const leaders = await Promise.all([voter, other].map(async host => (await cluster.status(host))?.leader))
    return leaders[0] === other.name && leaders[1] === other.name ? true : null
  })
}

/**
 * Guards against split brain: the old voter's log still names it as the only voter, but it must follow the recovered
 * cluster.
 */
const neverLeadsAlone = (cluster: LabCluster, voter: Host, other: Host): Promise<true> =>
  until('the previous voter to become a follower', 30_000, async () => {
    const leader = (await cluster.status(voter))?.leader ?? null
    assert.is.not(leader, voter.name, 'the old voter checks with its peers before it leads')
    return leader === other.name ? true : null
  })
