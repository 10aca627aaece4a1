/** A node can get its stop announcement committed even when its own disk accepts no writes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { KEEP_PODS_MS, type NodeId } from '../../../scheduler/index.ts'
import { nodeFacts } from '../scheduler/fixtures.ts'
import { createCluster, type TestNode, type World } from './world.ts'

const IDS = ['a', 'b', 'c'] as const

/** Creates three voters that are also registered as nodes in the replicated state. */
const clusterOfThree = async (): Promise<World> => {
  const world = await createCluster(IDS)
  const { consensus } = world.leader()
  const nodes = IDS.map(id => ({ ...nodeFacts(id), id: id as NodeId }))
  const secretHash = 'f'.repeat(64)
  const token = {
    id: 't',
    kind: 'join',
    secretHash,
    role: 'viewer',
    labels: {},
    uses: 9,
    expiresAtMs: 1e15,
  } as const
  const submit = (command: Parameters<typeof consensus.submit>[0]) =>
    world.settle(consensus.submit(command, { timeoutMs: 8_000 }))
  const first = nodes.find(({ id }) => id === world.leader().id)!
  await submit({ type: 'cluster/Init', atMs: 0, cluster: generateCluster(0), node: first })
  await submit({ type: 'token/Create', atMs: 0, token })
  for (const node of nodes)
    if (node !== first) await submit({ type: 'node/Join', atMs: 0, node, tokenId: 't', secretHash })
  return world
}

const announce = (world: World, { id, consensus }: TestNode): Promise<void> =>
  world.settle(
    consensus.announce(
      { type: 'node/Stop', atMs: 1, id: id as NodeId, keepPodsMs: KEEP_PODS_MS },
      { timeoutMs: 2_000 },
    ),
  )

const isStoppedSeenBy = ({ consensus }: TestNode, { id }: TestNode): boolean =>
  consensus.state().nodes.get(id as NodeId)?.stopped !== undefined

const CASES: readonly (readonly [string, (world: World, node: TestNode) => void])[] = [
  ['full', (_world, node) => node.disk.setFull(true)],
  ['broken', (world, node) => world.breakDisk(node.id)],
  ['very slow', (_world, node) => node.disk.setSlowness(10_000)],
]

for (const [state, injectFault] of CASES)
  test(`a node with a ${state} disk announces its stop, as leader and as follower`, async () => {
    for (const isLeader of [true, false]) {
      const world = await clusterOfThree()
      const isChosen = (node: TestNode): boolean => (node === world.leader()) === isLeader
      const node = [...world.nodes.values()].find(isChosen)!
      const other = [...world.nodes.values()].find(one => one !== node)!
      injectFault(world, node)
      await announce(world, node)
      await world.until('another node sees the stop', () => isStoppedSeenBy(other, node), 500)
    }
  })

test('an announcement without a quorum fails within its timeout', async () => {
  const world = await clusterOfThree()
  const node = world.leader()
  node.disk.setFull(true)
  for (const id of IDS) if (id !== node.id) world.kill(id)
  const failure = await world.settle(
    announce(world, node).then(
      () => null,
      (thrown: Error) => thrown,
    ),
    3_000,
  )
  assert.ok(failure !== null, 'an announcement with an unknown outcome must fail')
})

test.run()
