/**
 * Security property S4: a removed node is disconnected by all members, learns of its removal, stops its pods, and
 * cannot rejoin with its key.
 */
import { cpSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'
import { createIntruder, introduceTo } from './intruder.ts'

const CUT_OFF_WITHIN_MS = 2_000
/** Longer than the backoff of any redial loop. */
const RETURNS_WITHIN_MS = 4_000
const SOON_MS = 30_000
const START_MS_MAX = 60_000

const story = suite<{ cluster: LocalCluster }>('removed')

story.before(async context => {
  context.cluster = await LocalCluster.start(4)
})

story.after(async context => {
  await context.cluster?.stop()
})

const clientOf = (node: DemoNode) => node.client(AbortSignal.timeout(SOON_MS))
const logOf = (cluster: LocalCluster, node: DemoNode): string =>
  readFileSync(join(cluster.directory, `${node.name}.log`), 'utf8')

/**
 * Resolves when the daemon responds or has exited. Startup can be slow on a busy machine, and must not count toward
 * later deadlines.
 */
const startAgain = async (cluster: LocalCluster, node: DemoNode): Promise<void> => {
  cluster.restart(node)
  await until(`${node.name} to start`, START_MS_MAX, async () => {
    if (node.hasEnded()) return true
    return clientOf(node)
      .status()
      .then(
        () => true,
        () => null,
      )
  })
}

const isRunning = (pid: number): boolean => {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}

/** The pids of the pods on `node`, as reported by `seen`. */
const fetchPids = async (seen: DemoNode, node: DemoNode): Promise<readonly number[]> =>
  (await clientOf(seen).pods())
    .filter(pod => pod.node === node.name && pod.state === 'running')
    .flatMap(pod => pod.containers.map(container => Number.parseInt(String(container.runtimeId), 10)))

story(
  'a removed node is disconnected by all members within 2 s, and cannot reconnect',
  async ({ cluster }) => {
    const doug = cluster.node(3)
    await doug.stop()
    const thief = await createIntruder({ listen: doug.peerAddress, stolenFrom: doug.directory })
    await thief.start()
    try {
      await introduceTo(thief, cluster)
      await until('the intruder to be accepted as a member', SOON_MS, () =>
        thief.connected().size === 3 ? true : null,
      )
      const ash = clientOf(cluster.node(0))
      await ash.removeNode('doug', { force: true })
      const removedAtMs = performance.now()
      await until('the intruder to be disconnected', CUT_OFF_WITHIN_MS, () =>
        thief.connected().size === 0 ? true : null,
      )
      while (performance.now() - removedAtMs < RETURNS_WITHIN_MS) {
        assert.is(thief.connected().size, 0, 'the intruder has reconnected')
        await new Promise(resolve => setTimeout(resolve, 20))
      }
    } finally {
      await thief.stop()
    }
  },
)

story('the key of a removed node cannot rejoin, even with a new token', async ({ cluster }) => {
  const [ash, doug] = [cluster.node(0), cluster.node(3)]
  const directory = join(cluster.directory, 'again')
  mkdirSync(directory)
  cpSync(join(doug.directory, 'identity.key'), join(directory, 'identity.key'))
  const again = await cluster.tutti(
    ash,
    [
      'start',
      '--data',
      directory,
      '--listen',
      doug.peerAddress,
      '--api',
      'off',
      '--join',
      ash.peerAddress,
    ].concat(['--runtime', 'process', '--token', '-']),
    await cluster.createToken(1),
  )
  assert.is(again.code, 5)
  assert.match(again.stderr, /doug has left the cluster/)
})

story(
  'a node removed while offline learns of it on restart, stops its pods and exits',
  async ({ cluster }) => {
    const [ash, , cedar] = cluster.nodes as [DemoNode, DemoNode, DemoNode, DemoNode]
    // Without the constraint, placement would depend on the current state of the nodes.
    const work = ['run', '--name', 'web', '--count', '2', '--constraint', 'node.name==cedar']
    const done = await cluster.tutti(ash, [...work, '--', 'sh', '-c', 'while sleep 1; do :; done'])
    assert.is(done.code, 0, done.stderr)
    const pids = await fetchPids(ash, cedar)
    assert.ok(pids.length === 2 && pids.every(isRunning))
    const refused = await cluster.tutti(ash, ['node', 'rm', 'cedar'])
    assert.is(refused.code, 4, 'a running node cannot be removed without force')
    assert.match(refused.stderr, ' leave')
    cedar.kill()
    await until('cedar to be marked dead', SOON_MS, async () => {
      const node = (await clientOf(ash).nodes()).find(({ name }) => name === 'cedar')
      return node?.state === 'dead' ? true : null
    })
    await clientOf(ash).removeNode('cedar', { force: false })
    assert.ok(pids.every(isRunning), 'the pods of cedar still run')
    const before = logOf(cluster, cedar).length
    await startAgain(cluster, cedar)
    await until('the pods of cedar to stop', SOON_MS, () => (pids.some(isRunning) ? null : true))
    await until('cedar to exit', SOON_MS, () => (cedar.hasEnded() ? true : null))
    const log = logOf(cluster, cedar).slice(before)
    assert.match(log, 'was removed from its cluster while it was offline')
    assert.match(log, 'is no longer a member of its cluster')
  },
)

story('a removed node exits with the same message on every restart', async ({ cluster }) => {
  const cedar = cluster.node(2)
  const before = logOf(cluster, cedar).length
  await startAgain(cluster, cedar)
  await until('cedar to exit', SOON_MS, () => (cedar.hasEnded() ? true : null))
  assert.match(logOf(cluster, cedar).slice(before), 'is no longer a member of its cluster')
  const { stderr, code } = await cluster.tutti(cluster.node(0), ['ps'])
  assert.is(code, 0, stderr)
})

story.run()
