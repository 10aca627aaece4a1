/** Three real daemons on loopback join, run a workload, and survive a stalled daemon and `kill -9` of their leader. Needs nothing but Node.js. */
import { fileURLToPath } from 'node:url'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import type { PodView } from '../../node/dialects/native/schema/api.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { until } from '../harness/run-command.ts'

const SERVER = fileURLToPath(new URL('../../cli/demo/web.mjs', import.meta.url))
const WITHIN_MS = 60_000
/** Derived from the process id, so that two runs of `npm test` on one machine do not collide. */
const NETWORK = `127.${128 + ((process.pid >> 8) % 127)}.${process.pid % 256}`
const PUBLISHED_PORT = 18_080
const STALL_MS = 6_000

let cluster: LocalCluster

test.before(async () => {
  cluster = await LocalCluster.start(3, undefined, NETWORK)
})
test.after(() => cluster?.stop())

const clientOf = (node: DemoNode) => node.client(AbortSignal.timeout(WITHIN_MS))

const tutti = async (node: DemoNode, ...args: readonly string[]): Promise<void> => {
  const { code, stdout, stderr } = await cluster.tutti(node, args)
  assert.is(code, 0, `tutti ${args.join(' ')}: ${stdout}${stderr}`)
}

const findLeader = (nodes: readonly DemoNode[]): Promise<DemoNode> =>
  until('a leader that these nodes follow', WITHIN_MS, async () => {
    const statuses = await Promise.all(nodes.map(node => clientOf(node).status()))
    return nodes.find(({ name }) => statuses.every(({ leader }) => leader === name)) ?? null
  })

/** Waits until each of the nodes reports exactly `count` healthy pods, all on these nodes. */
const waitForPods = async (count: number, nodes: readonly DemoNode[]): Promise<void> => {
  const isUp = (pod: PodView) => pod.health === 'healthy' && nodes.some(({ name }) => name === pod.node)
  let pods: readonly PodView[] = []
  for (const node of nodes)
    await until(
      `${count} healthy pods`,
      WITHIN_MS,
      async () => {
        pods = await clientOf(node).pods({ workload: 'web' })
        return pods.length === count && pods.every(isUp) ? true : null
      },
      () => pods.map(pod => `${pod.name} on ${pod.node}: ${pod.state}, ${pod.health}`).join('; '),
    )
}

const assertServes = async (nodes: readonly DemoNode[]): Promise<void> => {
  for (const { name, address } of nodes) {
    const url = `http://${address}:${PUBLISHED_PORT}/`
    const response = await fetch(url, { signal: AbortSignal.timeout(WITHIN_MS) })
    assert.match(await response.text(), /web\.\d/, `a pod responds through ${name}`)
  }
}

test('a workload that one node accepts is served by all nodes', async () => {
  const flags = ['--name', 'web', '--count', '3', '-p', `${PUBLISHED_PORT}:80`, '--health-http', '/']
  await tutti(cluster.node(2), 'run', ...flags, '--', process.execPath, SERVER)
  await waitForPods(3, cluster.nodes)
  await assertServes(cluster.nodes)
})

test('a daemon that is stopped for 6 s keeps its pods', async () => {
  const leader = await findLeader(cluster.nodes)
  const before = await clientOf(leader).pods({ workload: 'web' })
  const stalled = cluster.nodes.find(node => node !== leader && before.some(pod => pod.node === node.name))
  const { name, pid } = stalled ?? leader
  const witness = cluster.nodes.find(node => node.name !== name) as DemoNode
  const viewOf = async () => (await clientOf(witness).nodes()).find(node => node.name === name)
  const stoppedAtMs = performance.now()
  process.kill(pid!, 'SIGSTOP')
  try {
    await until('the node to be stalled for 6 s', WITHIN_MS, async () =>
      (await viewOf())?.isStalled && performance.now() - stoppedAtMs >= STALL_MS ? true : null,
    )
  } finally {
    process.kill(pid!, 'SIGCONT')
  }
  await until('the node to respond again', WITHIN_MS, async () => {
    const view = await viewOf()
    return view?.state === 'alive' && !view.isStalled ? true : null
  })
  await waitForPods(3, cluster.nodes)
  const after = await clientOf(witness).pods({ workload: 'web' })
  assert.equal(
    after.map(({ id }) => id),
    before.map(({ id }) => id),
  )
})

test('after kill -9 of the leader, the others replace its pod and accept writes', async () => {
  const leader = await findLeader(cluster.nodes)
  const survivors = cluster.nodes.filter(node => node !== leader)
  leader.kill()
  await waitForPods(3, survivors)
  const next = await findLeader(survivors)
  await tutti(survivors.find(node => node !== next) as DemoNode, 'scale', 'web', '4')
  await waitForPods(4, survivors)
  await assertServes(survivors)
})

test('the killed node rejoins from its data directory, and catches up', async () => {
  const killed = cluster.nodes.find(node => node.hasEnded())
  assert.ok(killed, 'a node was killed')
  cluster.restart(killed)
  await killed.ready(AbortSignal.timeout(WITHIN_MS))
  await waitForPods(4, cluster.nodes)
})

test.run()
