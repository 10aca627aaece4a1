/**
 * The container lifecycle from `docker run` to `docker rm`, with the real docker CLI. Requests go to one node, and
 * containers run on any node.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { needDockerClients } from '../harness/prerequisites/clients.ts'
import { until } from '../harness/run-command.ts'
import { Tmux } from '../harness/tmux.ts'
import { DockerClient } from './docker-client.ts'

const SEEN_WITHIN_MS = 15_000
/** A script that exits immediately on SIGTERM or SIGINT. */
const LOOP =
  'trap "exit 0" TERM; trap "exit 3" INT; trap "echo hup" HUP; echo begun; while :; do sleep 0.1; done'

const client = new DockerClient(needDockerClients()[0]!)
let engine: DockerEngine
let cluster: LocalCluster
let ash: DemoNode
let birch: DemoNode

const docker = (...args: readonly string[]): Promise<string> => client.ok(ash, ...args)
const names = (...flags: readonly string[]): Promise<string> =>
  docker('ps', '--format', '{{.Names}}', ...flags)

/** Waits until `LOOP` has installed its signal handlers. `runs` is how often the container has been started. */
const awaitRuns = (name: string, runs: number): Promise<true> =>
  until(
    `run ${runs} of ${name}`,
    SEEN_WITHIN_MS,
    async () => (await docker('logs', name)).match(/begun/g)?.length === runs || null,
  )

test.before(async () => {
  engine = await startDockerEngine()
  cluster = await LocalCluster.startOn(engine, 2)
  ;[ash, birch] = [cluster.node(0), cluster.node(1)]
})

test.after(async () => {
  client.close()
  await cluster?.stop()
})

test('run in the foreground returns stdout, stderr and the exit code, and --rm removes the container', async () => {
  const script = ['sh', '-c', 'echo out; echo err >&2; exit 4']
  for (const node of [ash, birch]) {
    const ended = await client.run(node, ['run', '--rm', '--name', 'once', TEST_IMAGE, ...script])
    assert.equal(ended, { code: 4, stdout: 'out\n', stderr: 'err\n' })
  }
  assert.is(await names('--all'), '')
})

test("a missing command, a non-executable command and a missing image give Docker's exit codes", async () => {
  for (const [command, code] of [
    ['nosuch', 127],
    ['/etc', 126],
  ] as const)
    assert.is((await client.run(ash, ['run', '--rm', TEST_IMAGE, command])).code, code, command)
  const { code, stderr } = await client.run(ash, ['run', 'nosuch/image', 'true'])
  assert.is(code, 125)
  assert.match(stderr, "Unable to find image 'nosuch/image:latest' locally")
})

test('a container keeps its id, name and files from create to rm', async () => {
  const id = await docker('create', '--name', 'kept', TEST_IMAGE, 'sh', '-c', `date >> /runs; ${LOOP}`)
  assert.match(
    await client.refused(birch, 'create', '--name', 'kept', TEST_IMAGE),
    `in use by container "${id}"`,
  )
  await docker('start', 'kept')
  await awaitRuns('kept', 1)
  assert.match(await client.refused(birch, 'rm', 'kept'), `cannot remove a running container ${id}`)
  await client.ok(birch, 'stop', 'kept')
  assert.is(await docker('ps', '--all', '--quiet', '--no-trunc', '--filter', 'status=exited'), id)
  await client.ok(birch, 'start', id.slice(0, 12))
  await awaitRuns('kept', 2)
  await docker('restart', 'kept')
  await awaitRuns('kept', 3)
  assert.match(
    await docker('exec', 'kept', 'cat', '/runs'),
    /^.+\n.+\n.+$/,
    'the container has run three times',
  )
  await docker('rename', 'kept', 'renamed')
  assert.is(await docker('inspect', '--format', '{{.Id}}', 'renamed'), id)
  await client.ok(birch, 'rm', '--force', 'renamed')
  assert.match(await client.refused(ash, 'inspect', id), /no such object/i)
})

test('stdin reaches the command, and start -a shows only the output of that run', async () => {
  const args = ['run', '--interactive', '--name', 'cat', TEST_IMAGE, 'cat']
  assert.equal(await client.run(birch, args, 'some input'), { code: 0, stdout: 'some input', stderr: '' })
  await docker('create', '--name', 'twice', TEST_IMAGE, 'echo', 'hello')
  for (const node of [ash, birch]) assert.is(await client.ok(node, 'start', '--attach', 'twice'), 'hello')
  await docker('rm', 'cat', 'twice')
})

test('kill, pause and wait work through any node', async () => {
  await docker('run', '--detach', '--name', 'loop', '--restart', 'always', TEST_IMAGE, 'sh', '-c', LOOP)
  await awaitRuns('loop', 1)
  const codes = client.ok(birch, 'wait', 'loop')
  let output = 'begun'
  for (const node of [ash, birch]) {
    await client.ok(node, 'pause', 'loop')
    assert.match(await client.refused(node, 'pause', 'loop'), 'is already paused')
    await client.ok(node, 'unpause', 'loop')
    await client.ok(node, 'kill', '--signal', 'HUP', 'loop')
    // Pending signals of one kind are merged, so each must be handled before the next is sent.
    output += '\nhup'
    await until('the signal in the output', SEEN_WITHIN_MS, async () =>
      (await docker('logs', 'loop')) === output ? true : null,
    )
  }
  assert.match(await client.refused(birch, 'kill', '--signal', 'NOSUCH', 'loop'), 'Invalid signal: NOSUCH')
  await docker('kill', 'loop')
  assert.is(await codes, '137')
  assert.is(await names(), '', 'the restart policy does not restart a killed container')
  assert.match(await docker('container', 'prune', '--force'), 'Deleted Containers')
})

test('update changes limits in place, and they survive a restart', async () => {
  const limits = ['--memory', '32m', '--restart', 'always']
  await docker('run', '--detach', '--name', 'bound', ...limits, TEST_IMAGE, 'sh', '-c', LOOP)
  const idInEngine = (): string => {
    const lines = engine.docker('ps', '--format', '{{.ID}} {{.Names}}').trim().split('\n')
    const own = lines.find(line => line.includes('-bound.') && !line.endsWith('.pod')) ?? ''
    return own.split(' ')[0]!
  }
  const memoryInEngine = (): string =>
    engine.docker('inspect', '--format', '{{.HostConfig.Memory}}', idInEngine()).trim()
  await client.ok(birch, 'update', '--memory', '48m', '--memory-swap', '48m', 'bound')
  const memory = String(48 * 2 ** 20)
  await until('the engine to have the new limit', SEEN_WITHIN_MS, () =>
    memoryInEngine() === memory ? true : null,
  )
  await awaitRuns('bound', 1)
  await docker('restart', 'bound')
  await awaitRuns('bound', 2)
  assert.is(memoryInEngine(), memory)
  assert.is(await docker('inspect', '--format', '{{.HostConfig.Memory}}', 'bound'), memory)
  assert.match(await client.refused(ash, 'update', '--memory', '64m', 'bound'), 'memoryswap')
  // Not every machine can grant all capabilities, so the result is compared with the engine's.
  const privileged = (host: DemoNode | string, name: string) =>
    client.run(host, ['exec', '--privileged', name, 'grep', 'CapEff', '/proc/self/status'])
  const [viaCluster, viaEngine] = [
    await privileged(ash, 'bound'),
    await privileged(`unix://${engine.socket}`, idInEngine()),
  ]
  assert.equal(viaCluster, viaEngine)
})

test('a container stopped by its stop signal is not restarted, and stop with another signal requires --restart no', async () => {
  assert.match(await client.stopBySignal(birch, 'bound', 'QUIT'), 'its restart policy')
  await docker('kill', '--signal', 'TERM', 'bound')
  assert.is(await client.ok(birch, 'wait', 'bound'), '0')
  await client.ok(birch, 'update', '--restart', 'no', 'bound')
  await docker('start', 'bound')
  await awaitRuns('bound', 3)
  assert.is(await client.stopBySignal(birch, 'bound', 'INT'), '')
  assert.is(await docker('inspect', '--format', '{{.State.ExitCode}}', 'bound'), '3')
  await docker('rm', 'bound')
})

test('cp copies into a container before its first start, and out of it after it exits', async () => {
  await docker('create', '--name', 'files', TEST_IMAGE, 'cat', '/tmp/passwd')
  assert.match(
    await client.refused(ash, 'cp', '/etc/passwd', 'files:/nosuch/passwd'),
    'Could not find the file /nosuch',
  )
  await client.ok(birch, 'cp', '/etc/passwd', 'files:/tmp/passwd')
  const content = await docker('start', '--attach', 'files')
  assert.match(content, /^root:/)
  assert.match(await client.ok(birch, 'cp', 'files:/tmp/passwd', '-'), content)
  await docker('rm', 'files')
})

test("cp copies into a container's volumes before its first start", async () => {
  const volumes = ['--volume', '/vol1', '--volume', 'kept:/vol2']
  await docker('create', '--name', 'early', ...volumes, TEST_IMAGE, 'cat', '/vol1/passwd', '/vol2/sub/group')
  await client.ok(birch, 'cp', '/etc/passwd', 'early:/vol1/')
  assert.match(await client.ok(ash, 'cp', 'early:/vol1/passwd', '-'), 'root:')
  assert.match(await client.refused(ash, 'cp', 'early:/vol1/nosuch', '-'), 'Could not find the file')
  const folder = mkdtempSync(join(tmpdir(), 'tutti-early-'))
  mkdirSync(join(folder, 'sub'))
  writeFileSync(join(folder, 'sub', 'group'), 'staff\n')
  await client.ok(ash, 'cp', join(folder, 'sub'), 'early:/vol2')
  rmSync(folder, { recursive: true })
  assert.match(await docker('start', '--attach', 'early'), /^root:.*\nstaff$/s)
  await docker('rm', '--volumes', 'early')
  assert.is(await docker('volume', 'ls', '--quiet'), 'kept')
  await docker('volume', 'rm', 'kept')
})

test('docker stops and removes the pods of a tutti workload, but cannot rename them', async () => {
  const run = ['run', '--name', 'web', '--count', '3', TEST_IMAGE, '--', 'sh', '-c', LOOP]
  assert.is((await cluster.tutti(ash, run)).code, 0)
  const first = await docker('inspect', '--format', '{{.Id}}', 'web.1')
  await client.ok(birch, 'stop', 'web.1')
  await until(
    'a replacement pod',
    SEEN_WITHIN_MS,
    async () =>
      (await docker('ps', '--quiet', '--no-trunc', '--filter', 'name=^web.1$')).replace(first, '') || null,
  )
  await docker('rm', '--force', 'web.2')
  // While a pod moves to another node, its name has its id as a suffix, until its replacement runs.
  const slots = (await names()).replaceAll(/(?<=\.\d)\.[0-9a-f]{12}$/gm, '').split('\n')
  assert.equal([...new Set(slots)].sort(), ['web.1', 'web.3'])
  assert.match(await client.refused(ash, 'rename', 'web.1', 'shop'), 'is a pod of the workload web')
  await docker('rm', '--force', 'web.3')
  await docker('rm', '--force', 'web')
  const { stdout } = await cluster.tutti(ash, ['workloads', '--output', 'json'])
  assert.not.match(stdout, '"web"')
})

test('a TTY has the size of the window, and can be detached and reattached', async () => {
  const argv = client.argv(birch, ['run', '--interactive', '--tty', '--name', 'shell', TEST_IMAGE, 'sh'])
  const again = client.argv(ash, ['attach', 'shell'])
  const script = `${argv.join(' ')}; echo left=$?; ${again.join(' ')}; echo code=$?`
  const terminal = Tmux.start(['sh', '-c', script], { ...client.environment, TERM: 'xterm' })
  try {
    await terminal.see(/#$/m)
    await terminal.seeSize(100, 40)
    terminal.press('C-p', 'C-q')
    await terminal.see(/left=0$/m)
    terminal.enter('echo back')
    await terminal.see(/^back$/m)
    terminal.enter('exit 7')
    await terminal.see(/^code=7$/m)
  } finally {
    terminal.stop()
  }
  await docker('rm', 'shell')
})

test('a container keeps running when its attached client is killed', async () => {
  const [program = '', ...args] = client.argv(ash, ['run', '--name', 'alone', TEST_IMAGE, 'sh', '-c', LOOP])
  const child = spawn(program, args, { env: client.environment, stdio: ['ignore', 'pipe', 'ignore'] })
  await once(child.stdout, 'data')
  child.kill('SIGKILL')
  await once(child, 'exit')
  assert.is(await client.ok(birch, 'exec', 'alone', 'echo', 'here'), 'here')
})

test('cp rejects a truncated archive, and extracts nothing', async () => {
  const path = '/containers/alone/archive?path=/tmp'
  const socketPath = ash.connection.replace('unix:', '')
  const upload = request({
    socketPath,
    path,
    method: 'PUT',
    headers: { 'content-type': 'application/x-tar' },
  })
  const responded = once(upload, 'response')
  upload.end(Buffer.alloc(700, 'x'))
  const [response] = await responded
  response.resume()
  assert.ok(response.statusCode >= 400, `the status is ${response.statusCode}`)
  assert.is(await docker('exec', 'alone', 'ls', '/tmp'), '')
  await docker('rm', '--force', 'alone')
})

test.run()
