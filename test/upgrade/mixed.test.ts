/**
 * A cluster with one node of the released version and two of the current one works with either version as leader, and
 * survives the loss of each node.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import type { Failure } from '../../node/diagnostics/errors.ts'
import type { PodView } from '../../node/dialects/native/schema/api.ts'
import { until } from '../harness/run-command.ts'
import { Ledger } from './ledger.ts'
import { MixedCluster, VERSIONS, type Version } from './mixed-cluster.ts'

const test = suite<{ cluster: MixedCluster }>('mixed cluster')

test.before(async context => {
  context.cluster = new MixedCluster()
  await context.cluster.found(['released', 'current', 'current'])
})
test.after(({ cluster }) => cluster.stop())

const fileOf = (name: string, word: string): string => `name: ${name}
count: 2
pod:
  containers:
    - command: [sh, -c, "echo ${word}; exec sleep 1000"]
update: { parallelism: 2 }
`

/** A workload file that uses every field of the released version, and whose constraints match no node. */
const fullFile = (name: string): string => `name: ${name}
kind: service
count: 3
pod:
  labels: { app: shop }
  containers:
    - name: main
      image: nginx:1.27
      command: [nginx, -g, "daemon off;"]
      env: { MODE: fast, LEVEL: "3" }
      ports: [80, "8080:81", 53/udp]
      resources: { cpu: 0.5, memory: 128Mi }
      health: { http: /, port: 80, interval: 2s, timeout: 1s, threshold: 3 }
    - image: busybox:1.36
      health: { exec: [true], interval: 5s }
place:
  strategy: binpack
  constraints: ["zone != attic", "disk == none"]
  spread: [zone]
  maxPerNode: 2
restart: { policy: on-failure, backoff: 1s }
update: { parallelism: 2, order: start-first }
`

/** Runs, updates, scales, inspects and removes a workload, with one version's CLI through one node. */
const useAll = async (cluster: MixedCluster, name: string, by: Caller): Promise<void> => {
  const tutti = (args: readonly string[], input?: string) => cluster.tutti(by, args, { input })
  await tutti(['run', '--name', name, '--count', '2', '--', 'sleep', '1000'])
  await tutti(['apply', '-f', '-'], fileOf(name, 'updated'))
  await tutti(['scale', `${name}=3`])
  const { items } = JSON.parse((await tutti(['ps', name, '-o', 'json'])).stdout) as {
    readonly items: readonly PodView[]
  }
  assert.equal(
    items.map(pod => `${pod.name} ${pod.state}`),
    [1, 2, 3].map(slot => `${name}.${slot} running`),
  )
  assert.is(new Set(items.map(pod => pod.node)).size, 3, 'each node runs one pod')
  // A running pod may not have written anything yet.
  const lines = await until('the output of three pods', 30_000, async () => {
    const found = (await tutti(['logs', name])).stdout.match(/updated/g) ?? []
    return found.length >= 3 ? found : null
  })
  assert.is(lines.length, 3)
  await tutti(['rm', name])
}

type Caller = { readonly version: Version; readonly node: DemoNode }

/** Pairs the CLI of each version with a node of the other version. */
const crossed = (cluster: MixedCluster): readonly Caller[] => [
  { version: 'released', node: cluster.nodeOf('current') },
  { version: 'current', node: cluster.nodeOf('released') },
]

const useFrom = (cluster: MixedCluster, callers: readonly Caller[]): Promise<unknown> =>
  Promise.all(callers.map((by, position) => useAll(cluster, `web-${position}`, by)))

test('with a leader of the released version, both CLIs work through nodes of both versions', async ({
  cluster,
}) => {
  assert.is(cluster.versionOf(await cluster.leader()), 'released')
  const straight = VERSIONS.map(version => ({ version, node: cluster.nodeOf(version) }))
  await useFrom(cluster, [...crossed(cluster), ...straight])
})

test('each node forwards requests to every other node, with their bodies, streams and errors', async ({
  cluster,
}) => {
  for (const node of cluster.nodes)
    for (const other of cluster.nodes) {
      const client = cluster.client(node).with({ node: other.name })
      assert.is((await client.status()).node, other.name)
      const spec = {
        name: 'passed-on',
        count: 0,
        pod: { containers: [{ command: ['true', node.name, other.name] }] },
      }
      assert.ok((await client.apply({ spec })).changed, `${node.name} forwards a write to ${other.name}`)
      const events = await Array.fromAsync(client.events({ from: 1, follow: false }))
      assert.ok(events.length > 0, `${node.name} forwards the events of ${other.name}`)
      const failure = await client.workload('nothing').catch((thrown: unknown) => thrown)
      assert.is((failure as Failure).code, 'E_NOT_FOUND')
    }
})

test('a file applied by one version is unchanged for the other', async ({ cluster }) => {
  for (const first of VERSIONS) {
    const input = fullFile(`from-${first}`)
    const apply = (version: Version) =>
      cluster.tutti({ version, node: cluster.nodeOf(version) }, ['apply', '--detach', '-f', '-'], { input })
    await apply(first)
    assert.match((await apply(first === 'current' ? 'released' : 'current')).stderr, /no changes/)
    await cluster.client(cluster.nodeOf(first)).remove(`from-${first}`)
  }
})

test('a node that is far behind installs a snapshot from a leader of the other version', async ({
  cluster,
}) => {
  await cluster.missEntries(cluster.nodeOf('current'))
  await cluster.checkStates()
})

test('a drain transfers leadership, and the cluster works with a leader of the current version', async ({
  cluster,
}) => {
  const [old, node] = [cluster.nodeOf('released'), cluster.nodeOf('current')]
  await cluster.tutti({ version: 'current', node }, [
    'run',
    '--name',
    'web',
    '--count',
    '3',
    '--',
    'sleep',
    '1000',
  ])
  await cluster.tutti({ version: 'current', node }, ['drain', old.name])
  const pods = await cluster.runningPods('web', 3)
  assert.not.ok(pods.some(pod => pod.node === old.name))
  await until('another leader', 20_000, async () => ((await cluster.leader()) === old ? null : true))
  await cluster.tutti({ version: 'released', node: old }, ['activate', old.name])
  await useFrom(cluster, crossed(cluster))
  await cluster.missEntries(old)
  await cluster.checkStates()
})

test('after each node is killed in turn, its pods are replaced and no acknowledged write is lost', async ({
  cluster,
}) => {
  const ledger = new Ledger(cluster.nodes)
  await ledger.progress()
  const leader = await cluster.leader()
  const victims = [leader, ...cluster.nodes.filter(node => node !== leader)]
  for (const node of victims) {
    node.kill()
    await until('the node to exit', 10_000, () => (node.hasEnded() ? true : null))
    await cluster.runningPods('web', 3)
    await ledger.progress()
    await cluster.restart(node)
  }
  await ledger.close()
  await cluster.checkStates()
})

test('a node of the released version can join through a current node, and leave', async ({ cluster }) => {
  const node = await cluster.join('released', cluster.nodeOf('current'))
  await cluster.checkStates()
  await cluster.tutti({ version: 'released', node }, ['leave'])
  await until('the node to exit', 30_000, () => (node.hasEnded() ? true : null))
})

test.run()
