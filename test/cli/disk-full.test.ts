/**
 * A leader with a full disk steps down and reports it. The cluster keeps working, and the node recovers once space is
 * free.
 */
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { KEEP_PODS_MS } from '../../scheduler/index.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { needRoot } from '../harness/prerequisites/prerequisite.ts'
import { attempt, must, until } from '../harness/run-command.ts'

const test = suite<{ cluster: LocalCluster; disk: string }>('full disk')
const DISK = '24m'
const NAMES = ['ash', 'birch', 'cedar']
const REQUEST_MS = 20_000

test.before(async context => {
  needRoot()
  context.cluster = LocalCluster.create()
  // Any node may become the leader, so each data directory is a small tmpfs.
  for (const name of NAMES) {
    const directory = join(context.cluster.directory, name)
    mkdirSync(directory)
    must('mount', ['-t', 'tmpfs', '-o', `size=${DISK},mode=700`, 'tmpfs', directory])
    context.cluster.undo.push(() => attempt('umount', ['-l', directory]))
  }
  context.disk = context.cluster.prepare().directory
  await context.cluster.launch(3)
})

test.after(async context => {
  await context.cluster?.stop()
})

/** Fills the disk. The returned function frees the space. */
const fill = (directory: string): (() => void) => {
  const path = join(directory, 'ballast')
  const file = openSync(path, 'w')
  try {
    for (let bytes = 1024 * 1024; bytes >= 1; ) {
      try {
        writeSync(file, Buffer.alloc(bytes))
      } catch {
        bytes = Math.floor(bytes / 2)
      }
    }
  } finally {
    closeSync(file)
  }
  return () => rmSync(path)
}

const write = async (cluster: LocalCluster, node: DemoNode, name: string, timeout = '4s'): Promise<boolean> =>
  (
    await cluster.tutti(node, [
      'run',
      '--name',
      name,
      '--count',
      '0',
      '--detach',
      '--timeout',
      timeout,
      '--',
      'true',
    ])
  ).code === 0

const leaderSeenBy = async (node: DemoNode): Promise<string | null> =>
  (await node.client(AbortSignal.timeout(REQUEST_MS)).status()).leader

const workloads = async (cluster: LocalCluster, node: DemoNode): Promise<readonly string[]> => {
  const done = await cluster.tutti(node, ['jobs', '-o', 'json', '--timeout', '3s'])
  return done.code === 0
    ? (JSON.parse(done.stdout) as { items: { name: string }[] }).items.map(item => item.name)
    : []
}

test('the cluster accepts writes while a node has a full disk, and the node catches up once space is free', async ({
  cluster,
}) => {
  assert.is(await write(cluster, cluster.node(1), 'before', '30s'), true)
  const first = await until('a leader that all nodes follow', 60_000, async () => {
    const leaders = await Promise.all(cluster.nodes.map(leaderSeenBy))
    return cluster.nodes.find(({ name }) => leaders.every(leader => leader === name)) ?? null
  })
  const second = cluster.nodes.find(node => node !== first) as DemoNode
  const freeSpace = fill(first.directory)
  const acknowledged: string[] = ['before']
  // The first of these writes may still fit on the disk.
  await until('another node to lead', 60_000, async () => {
    const name = `during-${acknowledged.length}`
    if (await write(cluster, second, name)) acknowledged.push(name)
    const leader = await leaderSeenBy(second)
    return leader === null || leader === first.name ? null : true
  })
  const others = acknowledged.length
  await until('three writes to be accepted without the full node', 60_000, async () => {
    const name = `during-${acknowledged.length}`
    if (await write(cluster, second, name)) acknowledged.push(name)
    return acknowledged.length >= others + 3 ? true : null
  })
  assert.is(first.hasEnded(), false, 'the node with the full disk keeps running')
  assert.is.not(await leaderSeenBy(second), first.name, 'the node with the full disk is no longer the leader')
  await assertReportedLocally(cluster, first)
  await assertReportedByPeer(cluster, first, second)
  assert.equal(
    await nodesOfPods(cluster, second, 4),
    NAMES.filter(name => name !== first.name),
    'new pods avoid the node with the full disk',
  )
  freeSpace()
  await until('the node to have every acknowledged write', 60_000, async () => {
    const known = await workloads(cluster, first)
    return acknowledged.every(name => known.includes(name)) ? true : null
  })
  await until('the node to accept pods again', 20_000, async () =>
    (await second.client(AbortSignal.timeout(REQUEST_MS)).nodes()).every(node => node.diskProblem === null)
      ? true
      : null,
  )
  assert.equal(await nodesOfPods(cluster, second, 8), NAMES)
})

test('a node that restarts with a full disk keeps its pods', async ({ cluster, disk }) => {
  const [full, other] = [cluster.node(0), cluster.node(1)]
  const runs = join(cluster.directory, 'runs')
  const command = JSON.stringify(['sh', '-c', `echo run >> ${runs}; exec sleep 600`])
  const place = `{ constraints: ["node.name == ${full.name} ~100"] }`
  const spec = `name: kept\npod: { containers: [{ command: ${command} }] }\nplace: ${place}\n`
  const applied = await cluster.tutti(other, ['apply', '-f', '-'], spec)
  assert.is(applied.code, 0, applied.stderr)
  const client = () => other.client(AbortSignal.timeout(REQUEST_MS))
  const podOf = async () => (await client().pods()).find(pod => pod.workload === 'kept')
  const podsKeptMs = async () => (await client().nodes()).find(node => node.name === full.name)?.podsKeptMs
  const before = await podOf()
  assert.is(before?.node, full.name)
  const freeSpace = fill(disk)
  await until('raft to stop on the full node', 20_000, async () => {
    await write(cluster, other, `filler-${Date.now()}`)
    const [raft] = await full.client(AbortSignal.timeout(REQUEST_MS)).raft()
    return raft?.fatal == null ? null : true
  })
  await full.stop()
  await until(
    'the stop to be announced although the node cannot write its log',
    20_000,
    async () => (await podsKeptMs()) || null,
  )
  cluster.restart(full)
  await until('the other nodes to see the restart', 20_000, async () =>
    (await podsKeptMs()) === null ? true : null,
  )
  await until('the node to log that it waits for its disk', 20_000, () =>
    /this node waits for its disk/.test(readFileSync(`${full.directory}.log`, 'utf8')) ? true : null,
  )
  assert.is(full.hasEnded(), false)
  freeSpace()
  await full.ready(AbortSignal.timeout(20_000))
  assert.is((await podOf())?.id, before?.id)
  assert.is(readFileSync(runs, 'utf8'), 'run\n', 'the container was started once')
})

test('a node that starts with a read-only disk waits for it, and keeps its pods', async ({
  cluster,
  disk,
}) => {
  const [first, other] = [cluster.node(0), cluster.node(1)]
  const client = () => other.client(AbortSignal.timeout(REQUEST_MS))
  const podOf = async () => (await client().pods()).find(pod => pod.workload === 'kept')
  /** A lower bound of the time at which the node last announced its stop. */
  const announcedAtMs = async () => {
    const requestedAtMs = Date.now()
    const left = (await client().nodes()).find(node => node.name === first.name)?.podsKeptMs ?? null
    return left === null ? null : requestedAtMs + left - KEEP_PODS_MS
  }
  const before = await podOf()
  await first.stop()
  await until('the stop to be announced', 10_000, announcedAtMs)
  must('mount', ['--bind', disk, disk])
  must('mount', ['-o', 'remount,bind,ro', disk])
  try {
    const restartedAtMs = Date.now()
    cluster.restart(first)
    await until('the others to keep the pods for longer', 20_000, async () =>
      ((await announcedAtMs()) ?? 0) > restartedAtMs ? true : null,
    )
    assert.is(first.hasEnded(), false, 'the node keeps running')
    assert.match(readFileSync(`${first.directory}.log`, 'utf8'), /is read-only/)
  } finally {
    must('umount', ['-l', disk])
  }
  await first.ready(AbortSignal.timeout(20_000))
  assert.is((await podOf())?.id, before?.id)
  assert.is(readFileSync(join(cluster.directory, 'runs'), 'utf8'), 'run\n', 'the container was started once')
})

/** Asserts that another node reports the full disk too. */
const assertReportedByPeer = async (cluster: LocalCluster, full: DemoNode, via: DemoNode): Promise<void> => {
  await until('the others to know of the full disk', 20_000, async () => {
    const { stdout } = await cluster.tutti(via, ['explain', full.name])
    return stdout.includes('It gets no new pods for now: its disk is full.') ? true : null
  })
  assert.match((await cluster.tutti(via, ['nodes'])).stdout, new RegExp(`${full.name} .*disk full`))
  assert.match((await cluster.tutti(via, ['doctor'])).stdout, new RegExp(`${full.name}: its disk is full`))
}

/** Scales a service to `count` pods, and returns the nodes that run them. */
const nodesOfPods = async (
  cluster: LocalCluster,
  via: DemoNode,
  count: number,
): Promise<readonly (string | null)[]> => {
  const spec = `name: work\ncount: ${count}\npod: { containers: [{ command: [sleep, "600"] }] }\n`
  assert.is((await cluster.tutti(via, ['apply', '--detach', '-f', '-'], spec)).code, 0)
  const pods = await until(`${count} pods to run`, 20_000, async () => {
    const all = await via.client(AbortSignal.timeout(REQUEST_MS)).pods()
    const running = all.filter(pod => pod.workload === 'work' && pod.state === 'running')
    return running.length === count ? running : null
  })
  return [...new Set(pods.map(({ node }) => node))].sort()
}

/** Asserts that the node reports its full disk in its log and in `tutti doctor`. */
const assertReportedLocally = async (cluster: LocalCluster, node: DemoNode): Promise<void> => {
  const log = readFileSync(`${node.directory}.log`, 'utf8')
  assert.match(log, /raft stopped after a disk error/)
  assert.match(log, /E_DISK_FULL/)
  assert.match(log, /no space left to write/)
  const done = await cluster.tutti(node, ['doctor', '-o', 'json'])
  const { items } = JSON.parse(done.stdout) as { items: { check: string; state: string; text: string }[] }
  const find = (name: string) => items.find(({ check }) => check === name)
  assert.equal([find('space')?.state, find('space')?.text], ['failure', '0 MiB free for the data directory'])
  // A Raft retry may fit into space that the log has already allocated. Raft then runs until its next write fails.
  if (find('disk')?.text.startsWith('the disk failed')) assert.match(done.stdout, /no space left to write/)
}

test.run()
