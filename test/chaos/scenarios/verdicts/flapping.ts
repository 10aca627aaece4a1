/**
 * A flapping node. Each return doubles its probation, during which the scheduler avoids it. Afterwards it gets pods
 * again.
 */
import * as assert from 'uvu/assert'
import { until } from '../../../harness/run-command.ts'
import { LabCluster } from '../../cluster.ts'
import type { Host } from '../../host.ts'
import { timed } from '../options.ts'
import { countOn, formatSeconds, nodeOf, runWeb, scaleWeb, WITHOUT_ENGINE, waitForNodeState } from './work.ts'

const COUNT = 3
/** The scheduler's probation after the second loss. It doubles with each further loss. */
const PROBATION_MS = 30_000

export type FlappingOptions = {
  /** How often the node is lost. At least two, because the first loss counts as an ordinary restart. */
  readonly times: number
}

export const flapping = async ({ times }: FlappingOptions): Promise<void> => {
  const cluster = await LabCluster.found(COUNT, WITHOUT_ENGINE)
  try {
    await runWeb(cluster.lab.host(1), COUNT)
    const leader = await cluster.leader(cluster.lab.host(1))
    const victim = cluster.lab.hosts.find(host => host !== leader) as Host
    await timed(`${victim.name} is lost and returns ${times} times`, async () => {
      for (let time = 1; time <= times; time++) await flap(cluster, victim, leader)
    })
    await timed('new pods avoid the node', () => checkAvoided(cluster, victim, { leader, times }))
    await timed('the node gets pods after its probation', () => checkEligible(cluster, victim, leader))
  } finally {
    await cluster.close()
  }
}

const flap = async (cluster: LabCluster, victim: Host, witness: Host): Promise<void> => {
  victim.signalNode('SIGKILL')
  await victim.nodeIsGone()
  await waitForNodeState(cluster, victim, { state: 'dead', witness })
  victim.startNode([])
  await waitForNodeState(cluster, victim, { state: 'alive', witness })
}

const checkAvoided = async (
  cluster: LabCluster,
  victim: Host,
  { leader, times }: { readonly leader: Host; readonly times: number },
): Promise<void> => {
  const node = await nodeOf(cluster, victim, leader)
  assert.is(node?.losses, times)
  const totalMs = PROBATION_MS * 2 ** (times - 2)
  const leftMs = node?.probationMs ?? 0
  assert.ok(
    leftMs > totalMs / 2 && leftMs <= totalMs,
    `${formatSeconds(leftMs)} of ${formatSeconds(totalMs)}`,
  )
  const listed = await leader.tutti(['nodes'])
  assert.match(listed.stdout, new RegExp(`${victim.name} .*on probation`))
  const explained = await leader.tutti(['explain', `node/${victim.name}`])
  assert.match(
    explained.stdout,
    new RegExp(`lost ${times} times recently: for \\d+ s more it gets new pods only where`),
  )
  await scaleWeb(leader, 2 * COUNT)
  assert.is(await countOn(cluster, victim, leader), 0)
}

const checkEligible = async (cluster: LabCluster, victim: Host, leader: Host): Promise<void> => {
  const leftMs = (await nodeOf(cluster, victim, leader))?.probationMs ?? 0
  await until(
    'the probation to end',
    leftMs + 10_000,
    async () => ((await nodeOf(cluster, victim, leader))?.probationMs === null ? true : null),
    undefined,
    500,
  )
  await scaleWeb(leader, 3 * COUNT)
  assert.ok((await countOn(cluster, victim, leader)) > 0)
}
