/**
 * Failures during docker commands. When a node, connection or container is lost, the CLI exits with a clear result, and
 * the other nodes keep working.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { upload } from '../harness/api/client.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { needDockerClients } from '../harness/prerequisites/clients.ts'
import { type Finished, until } from '../harness/run-command.ts'
import { DockerClient } from './docker-client.ts'

const READY_WITHIN_MS = 60_000
const SEEN_WITHIN_MS = 15_000
/** The time from the loss of a node until each command that waits for it exits. */
const ENDED_WITHIN_MS = 20_000
const LINES = ['sh', '-c', 'while :; do echo line; sleep 0.2; done']

const client = new DockerClient(needDockerClients()[0]!)
let cluster: LocalCluster
let engine: DockerEngine
let ash: DemoNode
let birch: DemoNode
let cedar: DemoNode

const docker = (...args: readonly string[]): Promise<string> => client.ok(ash, ...args)

/** Runs a container on the given node. */
const runOn = ({ name: node }: DemoNode, name: string, command = LINES): Promise<string> =>
  docker('run', '--detach', '--name', name, '--env', `constraint:node==${node}`, TEST_IMAGE, ...command)

test.before(async () => {
  engine = await startDockerEngine()
  cluster = await LocalCluster.startOn(engine, 3)
  ;[ash, birch, cedar] = [cluster.node(0), cluster.node(1), cluster.node(2)]
})

test.after(async () => {
  client.close()
  await cluster?.stop()
})

/** Starts a command, and kills its client once `isInTheMiddle` resolves. `input` is written to its stdin first. */
const interrupt = async (
  args: readonly string[],
  isInTheMiddle: (child: ChildProcess) => Promise<unknown>,
  input?: Buffer,
): Promise<void> => {
  const [program = '', ...rest] = client.argv(ash, args)
  const child = spawn(program, rest, { env: client.environment, stdio: ['pipe', 'pipe', 'pipe'] })
  child.stdin.on('error', () => undefined)
  if (input !== undefined) child.stdin.write(input)
  await isInTheMiddle(child)
  child.kill('SIGKILL')
  await once(child, 'exit')
}

test('clients killed mid-request leave the nodes and containers working', async () => {
  await runOn(birch, 'calm')
  const registry = createServer(socket => socket.on('error', () => undefined)).listen(0, '127.0.0.1')
  await once(registry, 'listening')
  const { port } = registry.address() as { readonly port: number }
  const isContacted = () => once(registry, 'connection')
  const half = Buffer.alloc(300_000, 'x')
  const isSent = (child: ChildProcess) =>
    until('the client to read its stdin', SEEN_WITHIN_MS, () =>
      child.stdin?.writableLength === 0 ? true : null,
    )
  try {
    await interrupt(['run', TEST_IMAGE, ...LINES], child => once(child.stdout!, 'data'))
    await interrupt(['pull', `127.0.0.1:${port}/never:1`], isContacted)
    await interrupt(['cp', '-', 'calm:/tmp'], isSent, half)
    await interrupt(['build', '--quiet', '-'], isSent, half)
    await interrupt(['load'], isSent, half)
  } finally {
    registry.close()
  }
  for (const node of [ash, birch])
    assert.is(
      await client.ok(node, 'exec', 'calm', 'ls', '/tmp'),
      '',
      'nothing was extracted from the partial archive',
    )
  assert.is((await docker('ps', '--quiet')).split('\n').length, 2, 'both containers still run')
})

test('build and load reject a truncated archive with a message', async () => {
  const endpoint = { socketPath: ash.connection.replace('unix:', '') }
  const headers = { 'content-type': 'application/x-tar' }
  for (const path of ['/build', '/images/load']) {
    const response = await upload(endpoint, path, [Buffer.alloc(700, 'x')], headers)
    assert.match(response.toString(), /"(message|error)":"[^"]+/, path)
  }
})

test('exec on a container that is being rescheduled either succeeds or prints an error', async () => {
  const run = ['run', '--name', 'web', TEST_IMAGE, '--', ...LINES]
  assert.is((await cluster.tutti(ash, run)).code, 0)
  const nodeOf = (): Promise<string> => docker('inspect', '--format', '{{.Node.Name}}', 'web')
  const from = await nodeOf()
  const drained = cluster.tutti(ash, ['drain', from])
  const seen: Finished[] = []
  await until('the pod to run on another node', SEEN_WITHIN_MS * 2, async () => {
    seen.push(...(await Promise.all([birch, cedar].map(node => client.run(node, ['exec', 'web', 'true'])))))
    return seen.at(-1)?.code === 0 && (await nodeOf()) !== from ? true : null
  })
  await drained
  for (const { code, stderr, stdout } of seen)
    assert.ok(code === 0 || stderr + stdout !== '', `exit code ${code} without a message`)
  assert.is((await cluster.tutti(ash, ['activate', from])).code, 0)
  await docker('rm', '--force', 'web')
})

test('commands that wait for a node exit soon after it dies', async () => {
  const names = ['waited', 'attached', 'logged', 'entered', 'copied']
  for (const name of names) await runOn(cedar, name)
  await docker('exec', 'copied', 'dd', 'if=/dev/zero', 'of=/large', 'bs=1M', 'count=200')
  const commands = {
    wait: ['wait', 'waited'],
    attach: ['attach', '--no-stdin', 'attached'],
    logs: ['logs', '--follow', 'logged'],
    exec: ['exec', 'entered', 'sleep', '1000'],
    run: ['run', '--name', 'ran', '--env', `constraint:node==${cedar.name}`, TEST_IMAGE, ...LINES],
  }
  const results = Object.entries(commands).map(async ([name, args]) => {
    const ended = await client.run(ash, args, undefined, READY_WITHIN_MS)
    return { name, ...ended, atMs: performance.now() }
  })
  // A `docker cp` whose output is not read until the node is dead.
  const [program = '', ...rest] = client.argv(ash, ['cp', 'copied:/large', '-'])
  const copy = spawn(program, rest, { env: client.environment, stdio: ['ignore', 'pipe', 'pipe'] })
  await once(copy.stdout, 'readable')
  await until('all commands to run', SEEN_WITHIN_MS, async () =>
    (await docker('ps', '--quiet', '--filter', 'name=^ran$')) !== '' &&
    (await docker('top', 'entered')).includes('sleep 1000')
      ? true
      : null,
  )
  cedar.kill()
  const lostAtMs = performance.now()
  const containers = engine.docker('ps', '--format', '{{.ID}} {{.Names}}').split('\n')
  const ids = containers
    .filter(line => names.some(name => line.includes(`-${name}.`)))
    .map(line => line.split(' ')[0]!)
  engine.docker('kill', ...ids)
  copy.stdout.resume()
  const copied = once(copy, 'exit')
  const codes: Record<string, number> = {}
  for (const { name, code, stderr, atMs } of await Promise.all(results)) {
    codes[name] = code
    assert.ok(atMs - lostAtMs < ENDED_WITHIN_MS, `${name} exits in time`)
    if (name !== 'wait') assert.match(stderr, /node cedar/, `${name} names the lost node`)
  }
  assert.equal(codes, { wait: 0, attach: 137, logs: 0, exec: 125, run: 137 })
  assert.is.not((await copied)[0], 0, 'an interrupted cp fails')
  assert.match(await client.refused(birch, 'exec', 'entered', 'true'), 'is not running')
  assert.match(await client.ok(birch, 'ps'), 'calm')
})

test.run()
