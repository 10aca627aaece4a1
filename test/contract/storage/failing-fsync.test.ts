/**
 * A leader's fsync fails with EIO. The node reports the failure and never retries, its pods keep running, and the
 * cluster stays available.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import { buildFailingDisk, type FailingDisk } from '../../harness/failing-disk.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'

const test = suite<{ cluster: LocalCluster; disk: FailingDisk }>('failing fsync')

test.before(async context => {
  context.disk = buildFailingDisk()
  process.env.LD_PRELOAD = context.disk.library
  context.cluster = await LocalCluster.start(3)
})

test.after(async ({ cluster, disk }) => {
  delete process.env.LD_PRELOAD
  await cluster?.stop()
  disk?.dispose()
})

const write = async (cluster: LocalCluster, node: DemoNode, name: string): Promise<boolean> => {
  const args = ['run', '--name', name, '--count', '0', '--detach', '--timeout', '4s', '--', 'true']
  return (await cluster.tutti(node, args)).code === 0
}

const items = async <Item>(cluster: LocalCluster, node: DemoNode, what: string): Promise<readonly Item[]> => {
  const done = await cluster.tutti(node, [what, '-o', 'json', '--timeout', '3s'])
  return done.stdout === '' ? [] : (JSON.parse(done.stdout) as { items: Item[] }).items
}

const names = async (cluster: LocalCluster, node: DemoNode): Promise<readonly string[]> =>
  (await items<{ name: string }>(cluster, node, 'jobs')).map(({ name }) => name)

const leaderSeenBy = async (node: DemoNode): Promise<string | null> =>
  (await node.client(AbortSignal.timeout(30_000)).status()).leader

/** Pids of `sleep 7341`, of which each node runs one. */
const sleepers = (): readonly string[] => {
  const found: string[] = []
  for (const pid of readdirSync('/proc').filter(name => /^\d+$/.test(name))) {
    try {
      const argv = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')
      if (argv[0]?.endsWith('sleep') === true && argv[1] === '7341') found.push(pid)
    } catch {
      // The process has exited meanwhile.
    }
  }
  return found.sort()
}

test('a failed fsync stops Raft on that node, but neither its pods nor the cluster', async ({
  cluster,
  disk,
}) => {
  const run = ['run', '--name', 'sleeper', '--count', '3', '--timeout', '30s', '--', 'sleep', '7341']
  const started = await cluster.tutti(cluster.node(0), run)
  assert.is(started.code, 0, started.stderr)
  assert.is(sleepers().length, 3)
  const before = sleepers()
  const leader = await leaderSeenBy(cluster.node(0))
  const first = cluster.nodes.find(({ name }) => name === leader) ?? cluster.node(0)
  const [second, third] = cluster.nodes.filter(node => node !== first) as [DemoNode, DemoNode]
  const { directory } = first

  disk.fail(directory)
  const acknowledged: string[] = []
  let attemptCount = 0
  await until('three writes to be accepted without that node', 60_000, async () => {
    // A write that timed out may still commit, so no name is used twice.
    const name = `during-${attemptCount++}`
    if (await write(cluster, second, name)) acknowledged.push(name)
    return acknowledged.length >= 3 ? true : null
  })
  assert.ok([second.name, third.name].includes(String(await leaderSeenBy(second))))
  assert.is(disk.failures(directory), 1, 'a failed fsync is never retried')
  assert.not(first.hasEnded(), 'the daemon keeps running for its containers')
  assert.equal(sleepers(), before, 'the containers keep running')
  await assertReported(cluster, first)

  // A later successful fsync proves nothing about earlier writes, so only an operator may restart the node.
  disk.heal(directory)
  assert.not((await names(cluster, first)).some(name => acknowledged.includes(name)))
  await first.stop()
  first.start({ runtime: 'process', join: null, token: null })
  await first.ready(AbortSignal.timeout(60_000))
  await until('the node to have every acknowledged write', 60_000, async () => {
    const known = await names(cluster, first)
    return acknowledged.every(name => known.includes(name)) ? true : null
  })
})

/** Asserts that the node reports the failure in its log and in `tutti doctor`. */
const assertReported = async (cluster: LocalCluster, node: DemoNode): Promise<void> => {
  const log = readFileSync(`${node.directory}.log`, 'utf8')
  assert.match(log, /raft stopped after a disk error/)
  assert.match(log, /E_DISK_FAILED/)
  const checks = await items<{ check: string; state: string; text: string }>(cluster, node, 'doctor')
  const disk = checks.find(({ check, state }) => check === 'disk' && state === 'failure')
  assert.match(disk?.text ?? JSON.stringify(checks), /the disk failed on .*raft\.db/)
}

test.run()
