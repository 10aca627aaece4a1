/** Backups of real nodes: verification, detection of corruption, and restores on a known machine and on a new one. */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DemoNode } from '../../cli/demo/demo-node.ts'
import type { PodView } from '../../node/dialects/native/schema/api.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { until } from '../harness/run-command.ts'

const test = suite<{ cluster: LocalCluster; backup: string }>('backup')

test.before(async context => {
  context.cluster = await LocalCluster.start(3)
  context.backup = join(context.cluster.directory, 'good.tutti')
})

test.after(async context => {
  await context.cluster?.stop()
})

const clientOf = (node: DemoNode) => node.client(AbortSignal.timeout(20_000))

const runningOn = async (node: DemoNode): Promise<readonly PodView[]> =>
  (await clientOf(node).pods()).filter(pod => pod.state === 'running' && pod.node === node.name)

const killAll = async (nodes: readonly DemoNode[]): Promise<void> => {
  for (const node of nodes) node.kill()
  await until('the nodes to exit', 30_000, () => nodes.every(node => node.hasEnded()) || null)
}

const VALUE = 'correct horse battery staple'

/** Checks that the node can decrypt the secret: `secret set` compares the new value with the stored one. */
const readsSecret = async (cluster: LocalCluster, node: DemoNode): Promise<void> => {
  const done = await cluster.tutti(node, ['secret', 'set', 'db', '-'], VALUE)
  assert.match(done.stderr, /secret db has these values already/)
}

const verifyDirectories = (): readonly string[] =>
  readdirSync(tmpdir()).filter(name => name.startsWith('tutti-drill-'))

test('any node writes a backup with mode 0600, and restore --verify proves that it restores', async context => {
  const { cluster, backup } = context
  const [, birch] = cluster.nodes as [DemoNode, DemoNode, DemoNode]
  const deployed = await cluster.tutti(birch, 'run --name web --count 3 -- sleep 1000'.split(' '))
  assert.is(deployed.code, 0, deployed.stderr)
  const created = await cluster.tutti(birch, ['secret', 'create', 'db', '-'], VALUE)
  assert.is(created.code, 0, created.stderr)
  const { stdout: key } = await cluster.tutti(birch, ['secret', 'recovery-key'])
  writeFileSync(join(cluster.directory, 'secrets.key'), key)
  const done = await cluster.tutti(birch, ['backup', backup])
  assert.is(done.code, 0, done.stderr)
  assert.match(done.stderr, /contains the cluster key/)
  assert.is(statSync(backup).mode & 0o777, 0o600)
  const before = verifyDirectories()
  const verified = await cluster.tutti(birch, ['restore', '--verify', backup])
  assert.is(verified.code, 0, verified.stderr)
  assert.match(verified.stderr, /✔ backup verified: a node started from it and returned the same state/)
  assert.match(verified.stdout, /nodes +3 {2}\(ash, birch, cedar\)/)
  assert.match(verified.stdout, /workloads +1 {2}\(web\)/)
  assert.equal(verifyDirectories(), before, 'the verification leaves no temporary directory')
})

test('a backup with a flipped bit, a truncation or an unknown format is rejected, and nothing is restored', async context => {
  const { cluster, backup } = context
  const node = cluster.node(0)
  const good = readFileSync(backup)
  const corrupt = join(cluster.directory, 'spoilt.tutti')
  const verify = async (bytes: Buffer, what: RegExp, code: number) => {
    writeFileSync(corrupt, bytes)
    for (const argv of [
      ['restore', '--verify', corrupt],
      ['restore', corrupt, '--data', join(cluster.directory, 'never')],
    ]) {
      const done = await cluster.tutti(node, argv)
      assert.is(done.code, code, done.stderr)
      assert.match(done.stderr, what)
    }
  }
  const flipped = (at: number): Buffer => {
    const bytes = Buffer.from(good)
    bytes[at] = (bytes[at] as number) ^ 0x10
    return bytes
  }
  await verify(flipped(good.length - 40), /is damaged: wrong checksum at byte/, 1)
  await verify(flipped(30), /is damaged: wrong checksum at byte/, 1)
  await verify(good.subarray(0, good.length - 7), /is damaged: it is truncated/, 1)
  await verify(good.subarray(0, 200), /is damaged/, 1)
  const foreign = Buffer.from(good)
  foreign[8] = 2
  await verify(foreign, /is a backup in format 2\n {3}why: this version of Tutti reads format 1/, 2)
  await verify(Buffer.from('something else entirely'), /is not a backup of Tutti/, 2)
  assert.not.ok(readdirSync(cluster.directory).includes('never'))
})

test('a former member restores the cluster from a backup, and the others rejoin with their identities', async context => {
  const { cluster, backup } = context
  const [ash, birch, cedar] = cluster.nodes as [DemoNode, DemoNode, DemoNode]
  const { clusterId } = await clientOf(ash).status()
  const used = await cluster.tutti(ash, ['restore', backup, '--data', ash.directory])
  assert.is(used.code, 4)
  assert.match(used.stderr, /already contains a node/)
  // This workload is not in the backup, so the restore must discard it.
  await cluster.tutti(ash, 'run --name later --count 0 --detach -- true'.split(' '))
  await killAll([ash, birch, cedar])

  const restored = new DemoNode('ash', ash.address, join(cluster.directory, 'restored'))
  mkdirSync(restored.directory, { recursive: true })
  copyFileSync(join(ash.directory, 'identity.key'), join(restored.directory, 'identity.key'))
  const done = await cluster.tutti(ash, ['restore', backup, '--data', restored.directory])
  assert.is(done.code, 0, done.stderr)
  assert.match(done.stderr, /with node ash as its only voter/)
  cluster.nodes.push(restored)
  restored.start({ runtime: 'process', join: null, token: null })
  await restored.ready(AbortSignal.timeout(30_000))
  for (const node of [birch, cedar]) node.start({ runtime: 'process', join: null, token: null })
  await until('all three to be one cluster again', 60_000, async () => {
    const raft = await Promise.all(
      [restored, birch, cedar].map(one =>
        clientOf(one)
          .raft()
          .catch(() => []),
      ),
    )
    return raft.every(([one]) => one?.epoch === 1 && one.voters.length === 3) ? true : null
  })
  for (const node of [restored, birch, cedar]) {
    // A node votes before it has applied its log.
    await until(
      `${node.name} to apply the restored state`,
      60_000,
      async () => (await clientOf(node).workloads()).length === 1 || null,
    )
    assert.is((await clientOf(node).status()).clusterId, clusterId)
    assert.equal(
      (await clientOf(node).workloads()).map(one => one.name),
      ['web'],
    )
  }
  for (const node of [restored, birch]) await readsSecret(cluster, node)
  const token = await clientOf(birch).createToken({ kind: 'join', uses: 1 })
  assert.ok(token.token, 'the cluster key was restored, so tokens can be created')
  await killAll([restored, birch, cedar])
})

test('after a restore on a new machine, pods are rescheduled, secrets unlock and an old node rejoins', async context => {
  const { cluster, backup } = context
  const fresh = new DemoNode('fresh', '127.0.77.9', join(cluster.directory, 'elsewhere'))
  const taken = await cluster.tutti(fresh, ['restore', backup, '--data', fresh.directory, '--name', 'birch'])
  assert.is(taken.code, 4)
  assert.match(taken.stderr, /the backup already has a node birch/)
  const done = await cluster.tutti(fresh, ['restore', backup, '--data', fresh.directory, '--name', 'fresh'])
  assert.is(done.code, 0, done.stderr)
  assert.match(done.stderr, 'secret unlock file:secrets.key')
  cluster.nodes.push(fresh)
  fresh.start({ runtime: 'process', join: null, token: null })
  await fresh.ready(AbortSignal.timeout(30_000))
  await until('the pods to run on the new node', 60_000, async () =>
    (await runningOn(fresh)).length === 3 ? true : null,
  )
  const key = `file:${join(cluster.directory, 'secrets.key')}`
  const unlocked = await cluster.tutti(fresh, ['secret', 'unlock', key])
  assert.is(unlocked.code, 0, unlocked.stderr)
  await readsSecret(cluster, fresh)

  const cedar = cluster.node(2)
  const { token } = await clientOf(fresh).createToken({ kind: 'join', uses: 1 })
  const seed = ['--join', fresh.peerAddress, '--token', token]
  const repaired = await cluster.tutti(cedar, ['repair', '--force', '--data', cedar.directory, ...seed])
  assert.is(repaired.code, 0, repaired.stderr)
  cedar.start({ runtime: 'process', join: null, token: null })
  await until('an old node to rejoin under its name', 60_000, async () => {
    const nodes = await clientOf(fresh).nodes()
    const status = await clientOf(cedar)
      .status()
      .catch(() => null)
    return nodes.find(node => node.name === 'cedar')?.state === 'alive' && status?.hasQuorum ? true : null
  })
})

test.run()
