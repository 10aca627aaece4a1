/**
 * Clusters of the first two releases are upgraded to this version while their daemons are stopped. Their pods keep
 * running.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { until } from '../harness/run-command.ts'
import { MixedCluster, processesOf } from './mixed-cluster.ts'

const clusters: MixedCluster[] = []
test.after.each(async () => {
  for (const cluster of clusters.splice(0)) await cluster.stop()
})

/**
 * Starts a node of an old release with one pod, and upgrades it. Returns the node, and its processes from before the
 * upgrade.
 */
const upgrade = async (
  cluster: MixedCluster,
  what: readonly string[],
  version: 'first' | 'second' = 'first',
): Promise<readonly [DemoNode, readonly string[]]> => {
  clusters.push(cluster)
  await cluster.found([version])
  const [ash] = cluster.nodes as [DemoNode]
  await cluster.tutti({ version, node: ash }, ['run', '--name', 'web', ...what])
  const before = processesOf(await cluster.runningPods('web', 1))
  await cluster.replace(ash, 'current')
  assert.equal(processesOf(await cluster.runningPods('web', 1)), before, 'the pod keeps running')
  return [ash, before]
}

test('processes survive the upgrade, and a downgrade is rejected', async () => {
  const cluster = new MixedCluster()
  const [ash, before] = await upgrade(cluster, ['--', 'sleep', '1000'])
  await ash.stop()
  const refusal = await cluster.refusalOf(ash, 'first')
  // The first release compares version numbers before protocols.
  assert.match(refusal, /the cluster refused this node: every member runs a newer version/)
  await cluster.restart(ash, 'current')
  assert.equal(
    processesOf(await cluster.runningPods('web', 1)),
    before,
    'the rejected start has stopped no pod',
  )
})

test('a node of the second release skips a protocol version, and its processes keep running', async () => {
  await upgrade(new MixedCluster(), ['--', 'sleep', '1000'], 'second')
})

test('three nodes that are upgraded while all are stopped form their cluster again', async () => {
  const cluster = new MixedCluster()
  clusters.push(cluster)
  await cluster.found(['first', 'first', 'first'])
  const [ash, birch] = cluster.nodes as [DemoNode, DemoNode]
  await cluster.tutti({ version: 'first', node: ash }, [
    'run',
    '--name',
    'web',
    '--count',
    '3',
    '--',
    'sleep',
    '1000',
  ])
  await cluster.runningPods('web', 3)
  await birch.stop()
  assert.match(await cluster.refusalOf(birch, 'current'), /only neighbours understand each other/)
  await Promise.all(cluster.nodes.map(node => node.stop()))
  await Promise.all(cluster.nodes.map(node => cluster.restart(node, 'current')))
  await cluster.runningPods('web', 3)
  await cluster.tutti({ version: 'current', node: ash }, ['scale', 'web=4'])
  await cluster.runningPods('web', 4)
  await cluster.checkStates()
})

test('containers survive the upgrade, and the new version can read their logs, exec into them and stop them', async () => {
  const engine = await startDockerEngine()
  process.env.DOCKER_HOST = `unix://${engine.socket}`
  const cluster = new MixedCluster('docker')
  const [ash] = await upgrade(cluster, [TEST_IMAGE, '--', 'sh', '-c', 'echo begun; exec sleep 1000'])
  const by = { version: 'current', node: ash } as const
  assert.match((await cluster.tutti(by, ['logs', 'web'])).stdout, /begun/)
  assert.match((await cluster.tutti(by, ['exec', 'web', 'echo', 'hello'])).stdout, /hello/)
  await cluster.tutti(by, ['rm', 'web'])
  await until('the container to stop', 20_000, () => (engine.docker('ps', '-q') === '' ? true : null))
})

test.run()
