/** A node with a corrupt or missing log does not start. After `tutti repair` it votes again under its name. */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { until } from '../harness/run-command.ts'

const test = suite<{ cluster: LocalCluster }>('repair')

test.before(async context => {
  context.cluster = await LocalCluster.start(3)
})

test.after(async context => {
  await context.cluster?.stop()
})

const clientOf = (node: DemoNode) => node.client(AbortSignal.timeout(20_000))

const repair = (cluster: LocalCluster, node: DemoNode, ...flags: readonly string[]) =>
  cluster.tutti(node, ['repair', '--data', node.directory, ...flags])

const restart = (node: DemoNode): void => node.start({ runtime: 'process', join: null, token: null })

/** Flips a bit in the middle of the log, inside the entry that names this workload. */
const damage = (node: DemoNode, workload: string): void => {
  for (const name of ['raft.db', 'raft.db-wal']) {
    const path = join(node.directory, name)
    if (!existsSync(path)) continue
    const bytes = readFileSync(path)
    const at = bytes.indexOf(workload)
    if (at < 0) continue
    bytes[at] = (bytes[at] as number) ^ 1
    writeFileSync(path, bytes)
    return
  }
  throw new Error(`${workload} is in no file of the log`)
}

/** Waits until these nodes agree on a leader among themselves. The node that has just stopped may have led. */
const findLeader = (nodes: readonly DemoNode[]): Promise<DemoNode> =>
  until('a leader that these nodes follow', 60_000, async () => {
    const statuses = await Promise.all(nodes.map(node => clientOf(node).status()))
    return nodes.find(({ name }) => statuses.every(({ leader }) => leader === name)) ?? null
  })

const untilRejoined = (cluster: LocalCluster, node: DemoNode, id: string): Promise<true> =>
  until(`${node.name} to vote again under its old id`, 60_000, async () => {
    const [one] = await clientOf(node)
      .raft()
      .catch(() => [])
    const status = await clientOf(node)
      .status()
      .catch(() => null)
    const names = await clientOf(node)
      .workloads()
      .catch(() => [])
    const [first] = await clientOf(cluster.node(0)).workloads()
    return one?.voters.length === 3 && status?.nodeId === id && names[0]?.name === first?.name ? true : null
  })

test('repair rejects a running node and an intact log', async ({ cluster }) => {
  const [ash, , cedar] = cluster.nodes as [DemoNode, DemoNode, DemoNode]
  for (const name of ['early', 'marked-workload', 'late-1', 'late-2'])
    assert.is(
      (await cluster.tutti(ash, ['run', '--name', name, '--count', '0', '--detach', '--', 'true'])).code,
      0,
    )
  const running = await repair(cluster, cedar)
  assert.is(running.code, 4)
  assert.match(running.stderr, /in use by process/)
  await cedar.stop()
  const intact = await repair(cluster, cedar)
  assert.is(intact.code, 4)
  assert.match(intact.stderr, /is intact/)
  restart(cedar)
  await cedar.ready(AbortSignal.timeout(30_000))
})

test('a node with a corrupt log does not start, and votes again after the suggested repair', async ({
  cluster,
}) => {
  const [, birch, cedar] = cluster.nodes as [DemoNode, DemoNode, DemoNode]
  const { nodeId } = await clientOf(cedar).status()
  await cedar.stop()
  damage(cedar, 'marked-workload')
  restart(cedar)
  const refused = await cedar.ready(AbortSignal.timeout(30_000)).catch((thrown: unknown) => thrown)
  assert.match(String((refused as { why?: string }).why), /is damaged[\s\S]*try: \S+ repair/)

  const done = await repair(cluster, cedar)
  assert.is(done.code, 0, done.stderr)
  assert.match(done.stderr, /✔ cedar has the state as of entry \d+; the cluster has admitted it again/)
  assert.match(done.stderr, /found: .* is damaged/)
  const aside = readdirSync(cedar.directory).find(name => name.startsWith('given-up-'))
  assert.ok(readdirSync(join(cedar.directory, aside ?? '')).includes('raft.db'))
  restart(cedar)
  await untilRejoined(cluster, cedar, nodeId)
  // The repaired node's vote counts: with another node down, the remaining two form a quorum.
  birch.kill()
  await until('the remaining two nodes to accept a write', 30_000, async () => {
    const argv = ['run', '--name', 'by-two', '--count', '0', '--detach', '--timeout', '5s', '--', 'true']
    return (await cluster.tutti(cedar, argv)).code === 0 ? true : null
  })
  restart(birch)
  await birch.ready(AbortSignal.timeout(30_000))
})

test('a missing log is repaired through the member that --join names', async ({ cluster }) => {
  const [ash, birch, cedar] = cluster.nodes as [DemoNode, DemoNode, DemoNode]
  const { nodeId } = await clientOf(cedar).status()
  await until('all three to vote', 30_000, async () =>
    (await clientOf(ash).raft())[0]?.voters.length === 3 ? true : null,
  )
  cedar.kill()
  await until('the node to exit', 10_000, () => (cedar.hasEnded() ? true : null))
  for (const name of ['raft.db', 'raft.db-wal', 'addresses.json'])
    rmSync(join(cedar.directory, name), { force: true })
  const alone = await repair(cluster, cedar)
  assert.is(alone.code, 6)
  assert.match(alone.stderr, /no leader of the cluster could be reached; nothing was changed/)
  const token = await cluster.createToken(1)
  const node = await findLeader([ash, birch])
  const done = await repair(cluster, cedar, '--join', node.peerAddress, '--token', token)
  assert.is(done.code, 0, done.stderr)
  assert.match(done.stderr, /found: the log is gone/)
  restart(cedar)
  await untilRejoined(cluster, cedar, nodeId)
})

test('a voter that lost everything but its key cannot rejoin with an empty log, but can be repaired', async context => {
  const { cluster } = context
  const [ash, birch, cedar] = cluster.nodes as [DemoNode, DemoNode, DemoNode]
  const { nodeId } = await clientOf(cedar).status()
  await until('all three to vote', 30_000, async () =>
    (await clientOf(ash).raft())[0]?.voters.length === 3 ? true : null,
  )
  await cedar.stop()
  for (const name of readdirSync(cedar.directory))
    if (name !== 'identity.key') rmSync(join(cedar.directory, name), { recursive: true, force: true })
  const token = await cluster.createToken(3)
  const node = await findLeader([ash, birch])
  cedar.start({ runtime: 'process', join: node.peerAddress, token })
  const refused = await cedar.ready(AbortSignal.timeout(30_000)).catch((thrown: unknown) => thrown)
  assert.match(String((refused as { why?: string }).why), /already a member, but its Raft log is missing/)
  const done = await repair(cluster, cedar, '--join', node.peerAddress, '--token', token)
  assert.is(done.code, 0, done.stderr)
  restart(cedar)
  await untilRejoined(cluster, cedar, nodeId)
})

test.run()
