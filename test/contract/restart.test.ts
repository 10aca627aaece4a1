/**
 * Daemon restarts, and starts that must fail without side effects: a data directory in use, a duplicate name, a copied
 * directory, an interrupt.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  cpSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import path from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { DemoNode, pause } from '../../cli/demo/demo-node.ts'
import { generateCluster } from '../../node/membership/generate-cluster.ts'
import { createToken } from '../../node/membership/token.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { LAUNCHER } from '../harness/program/launcher.ts'
import { run, until } from '../harness/run-command.ts'

const soon = () => AbortSignal.timeout(20_000)
/** A daemon can be slow to start on a busy machine, so startup has its own timeout. */
const START_MS_MAX = 60_000
const started = (node: DemoNode) => node.ready(AbortSignal.timeout(START_MS_MAX))

let cluster: LocalCluster
test.before(async () => {
  cluster = await LocalCluster.start(2)
})
test.after(() => cluster.stop())

const recordOf = (node: DemoNode): string => readFileSync(path.join(node.directory, 'node.json'), 'utf8')

/** Runs `tutti start` in the node's data directory until it exits. */
const startIn = (node: DemoNode, flags: readonly string[]) =>
  run(process.execPath, [LAUNCHER, 'start', '--data', node.directory, '--api', 'off', ...flags], {
    timeoutMs: START_MS_MAX,
    env: { ...process.env, NO_COLOR: '1' },
  })

test('a second daemon in the same data directory fails before it changes anything', async () => {
  const birch = cluster.node(1)
  const before = recordOf(birch)
  const { code, stderr } = await startIn(birch, ['--name', 'impostor', '--listen', '127.0.77.9:7701'])
  assert.match(stderr, 'E_CONFLICT')
  assert.is(code, 4)
  assert.is(recordOf(birch), before)
  assert.is((await birch.client(soon()).status()).node, 'birch')
})

test('a restart under a duplicate name fails, and a plain restart keeps the original name', async () => {
  const birch = cluster.node(1)
  await birch.stop()
  const before = recordOf(birch)
  const { code, stderr } = await startIn(birch, ['--name', 'ash', '--listen', birch.peerAddress])
  assert.match(stderr, 'another node is named ash')
  assert.is(code, 1)
  assert.is(recordOf(birch), before)
  birch.start({ runtime: 'process', join: null, token: null })
  assert.is((await started(birch)).node, 'birch')
})

test('a restarted node adopts its pods, so a batch runs only once', async () => {
  const [ash, birch] = [cluster.node(0), cluster.node(1)]
  const runs = path.join(cluster.directory, 'runs')
  const release = path.join(cluster.directory, 'release')
  const spec = `name: once
kind: batch
count: 2
pod: { containers: [{ command: [sh, -c, 'echo run >> ${runs}; until [ -e ${release} ]; do sleep 0.1; done'] }] }
place: { maxPerNode: 2 }
restart: { policy: never }
`
  assert.is((await cluster.tutti(ash, ['apply', '--detach', '-f', '-'], spec)).code, 0)
  const podsIn = async (state: string) =>
    (await ash.client(soon()).pods()).filter(pod => pod.workload === 'once' && pod.state === state).length
  await until('both pods to run', 20_000, async () => ((await podsIn('running')) === 2 ? true : null))
  await birch.stop()
  await pause(1_000)
  birch.start({ runtime: 'process', join: null, token: null })
  await started(birch)
  writeFileSync(release, '')
  await until('both pods to succeed', 20_000, async () => ((await podsIn('succeeded')) === 2 ? true : null))
  assert.is(readFileSync(runs, 'utf8'), 'run\nrun\n')
})

const copyFiles = (from: DemoNode, to: DemoNode): void => {
  const isFile = (name: string) => !name.endsWith('.sock')
  rmSync(to.directory, { recursive: true, force: true })
  cpSync(from.directory, to.directory, { recursive: true, filter: isFile })
}

/**
 * Copies the files while the daemon is frozen, like a disk snapshot. A log checkpoint between the copies of two files
 * would corrupt the copy.
 */
const copyFilesOfRunning = async (from: DemoNode, to: DemoNode): Promise<void> => {
  const pid = from.pid as number
  const isStopped = (task: string) => /\) T /.test(readFileSync(`/proc/${pid}/task/${task}/stat`, 'utf8'))
  process.kill(pid, 'SIGSTOP')
  try {
    await until(
      'all threads to stop',
      20_000,
      () => readdirSync(`/proc/${pid}/task`).every(isStopped) || null,
      undefined,
      1,
    )
    copyFiles(from, to)
  } finally {
    process.kill(pid, 'SIGCONT')
  }
}

test('a data directory and its copy cannot run at the same time, whichever starts first', async () => {
  const birch = cluster.node(1)
  const far = path.join(cluster.directory, 'far')
  mkdirSync(far)
  const copy = new DemoNode('birch', '127.0.77.8', far)
  cluster.nodes.push(copy)
  await copyFilesOfRunning(birch, copy)
  const rejected = await startIn(copy, ['--listen', copy.peerAddress])
  assert.match(rejected.stderr, `node birch already runs at ${birch.peerAddress}`, rejected.stderr)
  assert.match(rejected.stderr, `start --data NEW-DIRECTORY --join ${birch.peerAddress}`)
  assert.is(rejected.code, 4)
  await birch.stop()
  copyFiles(birch, copy)
  copy.start({ runtime: 'process', join: null, token: null })
  await started(copy)
  await until('the other nodes to learn the new address', 20_000, async () => {
    const nodes = await cluster.node(0).client(soon()).nodes()
    return nodes.some(({ peerAddress }) => peerAddress === copy.peerAddress) ? true : null
  })
  const { stderr } = await startIn(birch, ['--listen', birch.peerAddress])
  assert.match(stderr, `node birch already runs at ${copy.peerAddress}`, stderr)
})

const waitForOutput = (file: string, ending: RegExp): Promise<string> =>
  until(`${ending} in ${file}`, START_MS_MAX, () => {
    const text = readFileSync(file, 'utf8')
    return ending.test(text) ? text : null
  })

test('redirected output has the join command, in a banner without log lines', async () => {
  const text = await waitForOutput(`${cluster.node(0).directory}.log`, /Ctrl-C/)
  const banner = text.slice(text.indexOf('new cluster'), text.indexOf('Ctrl-C'))
  assert.match(banner, /TUTTI_TOKEN=tutti1_\S+ .* start --join /)
  assert.not.match(banner, /^\{/m)
})

test('a journal gets only JSON lines with priorities, and no token', async () => {
  const file = path.join(cluster.directory, 'journal')
  const journal = openSync(file, 'a')
  const { dev, ino } = fstatSync(journal, { bigint: true })
  const { directory, peerAddress } = cluster.prepare()
  const flags = ['--data', directory, '--listen', peerAddress, '--api', 'off', '--runtime', 'process']
  const daemon = spawn(process.execPath, [LAUNCHER, 'start', ...flags], {
    stdio: ['ignore', journal, journal],
    env: { ...process.env, JOURNAL_STREAM: `${dev}:${ino}` },
  })
  closeSync(journal)
  const exited = once(daemon, 'exit')
  try {
    await waitForOutput(file, /node started/)
  } finally {
    daemon.kill()
    await exited
  }
  const text = readFileSync(file, 'utf8')
  assert.not.match(text, /tutti1_|Ctrl-C/)
  for (const line of text.trimEnd().split('\n')) assert.match(line, /^<[3467]>\{.*\}$/)
})

test('a member whose Raft log is lost fails to start, so that it cannot vote twice', async () => {
  const birch = cluster.node(1)
  await birch.stop()
  for (const name of ['raft.db', 'raft.db-wal', 'raft.tail', 'snapshots'])
    rmSync(path.join(birch.directory, name), { recursive: true, force: true })
  const { code, stderr } = await startIn(birch, ['--listen', birch.peerAddress])
  assert.match(stderr, 'E_DISK_DAMAGED')
  assert.is(code, 1)
})

test('a daemon that is waiting to join exits promptly on SIGTERM', async () => {
  const connected = Promise.withResolvers<void>()
  const unresponsive = createServer(socket => {
    socket.on('error', () => undefined)
    connected.resolve()
  })
  await new Promise<void>(resolve => unresponsive.listen(0, '127.0.77.9', resolve))
  const join = `127.0.77.9:${(unresponsive.address() as AddressInfo).port}`
  const { text } = createToken(generateCluster(0).publicKey)
  const data = path.join(cluster.directory, 'late')
  const flags = ['--join', join, '--data', data, '--api', 'off', '--listen', '127.0.77.9:0']
  const child = spawn(process.execPath, [LAUNCHER, 'start', ...flags], {
    stdio: 'ignore',
    env: { ...process.env, TUTTI_TOKEN: text },
  })
  const exited = new Promise<number | null>(resolve => child.once('exit', resolve))
  try {
    await connected.promise
    const sinceMs = performance.now()
    child.kill('SIGTERM')
    assert.is(await exited, 143)
    assert.ok(performance.now() - sinceMs < 2_000, 'the daemon exits within two seconds')
  } finally {
    child.kill('SIGKILL')
    unresponsive.close()
  }
})

test.run()
