/**
 * A rolling upgrade from the released version to the current one under load, with a rollback while that is still
 * possible.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import type { PodView } from '../../node/dialects/native/schema/api.ts'
import { PROTOCOL } from '../../scheduler/index.ts'
import { until } from '../harness/run-command.ts'
import { Ledger } from './ledger.ts'
import { MixedCluster, processesOf } from './mixed-cluster.ts'

const test = suite<{ cluster: MixedCluster }>('rolling upgrade')

test.before(context => {
  context.cluster = new MixedCluster()
})
test.after(({ cluster }) => cluster.stop())

const SLEEP = ['--', 'sleep', '1000']

/** A node reports its protocol only once it follows a leader again, so the report arrives after the node is ready. */
const waitForCurrentProtocol = (cluster: MixedCluster, node: DemoNode): Promise<true> => {
  let seen: readonly unknown[] = []
  return until(
    `all nodes to speak protocol ${PROTOCOL}`,
    30_000,
    async () => {
      seen = (await cluster.client(node).nodes()).map(({ protocol }) => protocol)
      return seen.every(protocol => protocol === PROTOCOL) ? true : null
    },
    () => seen.join(', '),
  )
}

/**
 * The scheduler rebalances: when a drained node is activated, its pod moves back. Three running pods can be seen before that move has
 * begun, so only one pod on each node shows that no move is due.
 */
const balancedPods = (cluster: MixedCluster): Promise<readonly PodView[]> => {
  let pods: readonly PodView[] = []
  return until(
    'one pod on each node',
    60_000,
    async () => {
      pods = await cluster.runningPods('web', 3)
      return new Set(pods.map(({ node }) => node)).size === 3 ? pods : null
    },
    () => processesOf(pods).join(', '),
  )
}

test('three nodes are upgraded under load, and one is rolled back in between', async ({ cluster }) => {
  await cluster.found(['released', 'released', 'released'])
  const leader = await cluster.leader()
  const [first, second] = cluster.nodes.filter(node => node !== leader) as [DemoNode, DemoNode]
  await cluster.tutti({ version: 'released', node: leader }, [
    'run',
    '--name',
    'web',
    '--count',
    '3',
    ...SLEEP,
  ])
  const ledger = new Ledger(cluster.nodes)
  const steps = [
    { node: first, version: 'current' },
    { node: first, version: 'released' },
    { node: first, version: 'current' },
    { node: second, version: 'current', isDrained: true },
    { node: leader, version: 'current' },
  ] as const
  for (const step of steps) {
    const { node, version } = step
    const by = { version: cluster.versionOf(leader), node: leader }
    const elsewhere = (await balancedPods(cluster)).filter(pod => pod.node !== node.name)
    if ('isDrained' in step) await cluster.tutti(by, ['drain', node.name])
    await cluster.replace(node, version)
    if ('isDrained' in step) await cluster.tutti(by, ['activate', node.name])
    await ledger.progress()
    const after = processesOf(await balancedPods(cluster))
    for (const pod of processesOf(elsewhere)) assert.ok(after.includes(pod), `${pod} was not restarted`)
  }
  await ledger.close()
  await cluster.checkStates()

  await waitForCurrentProtocol(cluster, leader)
  const by = { version: 'current', node: first } as const
  const input =
    'name: web\npod: { containers: [{ command: sleep 2000 }] }\nupdate: { parallelism: 3, minReady: 100ms }\n'
  await cluster.tutti(by, ['apply', '-f', '-'], { input })
  const pods = processesOf(await balancedPods(cluster))
  await cluster.replace(second, 'current')
  assert.equal(processesOf(await cluster.runningPods('web', 3)), pods, 'a restart keeps all pods from now on')
  await cluster.tutti(by, ['rollback', '--detach', 'web'])
})

test.run()
