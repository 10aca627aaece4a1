/**
 * The streaming commands of kubectl: logs, exec, cp and port-forward. Version 1.32 uses WebSockets, and Debian's 1.20
 * uses SPDY. The node that they connect to runs none of the pods.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { needKubectl, needOldKubectl } from '../harness/prerequisites/clients.ts'
import { until } from '../harness/run-command.ts'
import { Tmux } from '../harness/tmux.ts'
import { KubectlClient } from './kubectl-client.ts'

const READY_WITHIN_MS = 60_000
const SEEN_WITHIN_MS = 15_000
/** Larger than any buffer between the container and the client. */
const LARGE_BYTES = 8_000_000

const clients: KubectlClient[] = []
let cluster: LocalCluster
/** Ash and birch run host processes, and cedar runs containers. */
let ash: DemoNode
let birch: DemoNode
let cedar: DemoNode

/** Registers a test that runs with every kubectl version. */
const each = (rule: string, check: (client: KubectlClient) => Promise<void>): void => {
  test(rule, async () => {
    await Promise.all(clients.map(check))
  })
}

const container = (name: string, script: string): object => ({
  name,
  image: TEST_IMAGE,
  imagePullPolicy: 'IfNotPresent',
  command: ['sh', '-c', script],
})

const pod = (name: string, ...containers: readonly object[]): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: 'streams' } },
  spec: { terminationGracePeriodSeconds: 1, containers },
})

const PODS = [
  pod(
    'box',
    container(
      'main',
      'echo started; echo oops >&2; mkdir /www; echo hello > /www/index.html; httpd -f -p 80 -h /www',
    ),
  ),
  pod('pair', container('app', 'echo app; sleep 1000'), container('side', 'echo side; sleep 1000')),
]

test.before(async () => {
  const engine = await startDockerEngine()
  cluster = await LocalCluster.start(2)
  ;[ash, birch] = [cluster.node(0), cluster.node(1)]
  process.env.DOCKER_HOST = `unix://${engine.socket}`
  const token = await cluster.createToken(1)
  cedar = cluster.prepare()
  cedar.start({ runtime: 'docker', join: ash.peerAddress, token })
  await cedar.ready(AbortSignal.timeout(READY_WITHIN_MS))
  const programs = new Map([needKubectl(), needOldKubectl()].map(program => [program.version, program]))
  for (const program of programs.values()) clients.push(await KubectlClient.create(program, cluster, ash))
  const [client] = clients
  const applied = await client!.run(
    ['apply', '--filename', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: PODS }),
  )
  assert.is(applied.code, 0, applied.stderr)
  await client!.ok('wait', '--for=condition=ready', 'pod', '--selector=app=streams', '--timeout=30s')
})

test.after(async () => {
  for (const client of clients) client.close()
  await cluster?.stop()
})

each('logs returns the output of containers, and honours its filters', async client => {
  assert.is((await client.ok('logs', 'box')).split('\n').sort().join(), 'oops,started')
  assert.match(await client.ok('logs', 'box', '--tail=1', '--timestamps'), /^\d{4}-\d\d-\d\dT[\d:.]+Z \w+$/)
  assert.is(await client.ok('logs', 'box', '--since-time=2100-01-01T00:00:00Z'), '')
  assert.is((await client.ok('logs', 'box', '--limit-bytes=3')).length, 3)
  assert.is(await client.ok('logs', 'pair', '--container=side'), 'side')
  // kubectl requests the containers in no fixed order.
  assert.equal((await client.ok('logs', 'pair', '--all-containers')).split('\n').sort(), ['app', 'side'])
  const selected = await client.ok('logs', '--selector=app=streams', '--all-containers')
  assert.equal(selected.split('\n').sort(), ['app', 'oops', 'side', 'started'])
})

each("invalid log requests fail with Kubernetes' messages", async client => {
  const path = '/api/v1/namespaces/default/pods'
  assert.match(
    await client.refused('get', '--raw', `${path}/pair/log`),
    'a container name must be specified for pod pair, choose one of: [app side]',
  )
  assert.match(
    await client.refused('logs', 'box', '--previous'),
    'previous terminated container "main" in pod "box" not found',
  )
  assert.match(await client.refused('get', '--raw', `${path}/nosuch/log`), 'pods "nosuch" not found')
  assert.match(
    await client.refused('get', '--raw', `${path}/box/log?tailLines=-1`),
    'tailLines: Invalid value: -1',
  )
})

each('exec passes stdin, stdout, stderr and the exit code', async client => {
  const ended = await client.run(['exec', 'box', '--', 'sh', '-c', 'echo out; echo err >&2; exit 5'])
  assert.equal([ended.code, ended.stdout], [5, 'out\n'])
  assert.match(ended.stderr, /^err\ncommand terminated with exit code 5/)
  const copied = await client.run(['exec', '--stdin', 'pair', '--container=side', '--', 'cat'], 'some input')
  assert.equal(copied, { code: 0, stdout: 'some input', stderr: '' }, 'cat exits at the end of stdin')
  assert.match(await client.refused('exec', 'box', '--container=nosuch', '--', 'ls'), 'nosuch')
})

each('run prints the output of a short-lived command, and exits with its code', async client => {
  const name = `short-${client.version.replaceAll('.', '-')}`
  const options = ['--rm', '--stdin', '--quiet', '--restart=Never', '--image-pull-policy=IfNotPresent']
  const runArgs = ['run', name, ...options, `--image=${TEST_IMAGE}`, '--', 'sh', '-c']
  for (const [script, code] of [
    ['echo hello', 0],
    ['echo hello; exit 3', 3],
  ] as const) {
    const done = await client.run([...runArgs, script])
    assert.is(done.code, code, done.stderr)
    assert.match(done.stdout, /^hello\n/, script)
  }
})

each('a slow reader receives all of a large output', async client => {
  const [program = '', ...args] = client.argv(
    'exec',
    'box',
    '--',
    'head',
    '-c',
    String(LARGE_BYTES),
    '/dev/zero',
  )
  const child = spawn(program, args, { env: client.environment, stdio: ['ignore', 'pipe', 'inherit'] })
  let byteCount = 0
  for await (const chunk of child.stdout) {
    if (byteCount === 0) await new Promise(resolve => setTimeout(resolve, 500))
    byteCount += (chunk as Buffer).byteLength
  }
  assert.is(byteCount, LARGE_BYTES)
})

each('exec --stdin --tty gets a TTY of the window’s size', async client => {
  const argv = client.argv('exec', '--stdin', '--tty', 'box', '--', 'sh')
  const terminal = Tmux.start(['sh', '-c', `${argv.join(' ')}; echo code=$?`], {
    ...client.environment,
    TERM: 'xterm',
  })
  try {
    await terminal.see(/#$/m)
    await terminal.seeSize(100, 40)
    terminal.resize(90, 30)
    await terminal.seeSize(90, 30)
    terminal.enter('exit 7')
    await terminal.see(/^code=7$/m)
  } finally {
    terminal.stop()
  }
})

each('cp copies folders to and from a container', async client => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-copies-'))
  try {
    mkdirSync(join(folder, 'tree', 'deep'), { recursive: true })
    const large = 'line\n'.repeat(100_000)
    writeFileSync(join(folder, 'tree', 'deep', 'large.txt'), large)
    const target = `/tmp/from-${client.version}`
    await client.ok('cp', join(folder, 'tree'), `box:${target}`)
    await client.ok('cp', `box:${target}`, join(folder, 'back'))
    assert.is(readFileSync(join(folder, 'back', 'deep', 'large.txt'), 'utf8'), large)
  } finally {
    rmSync(folder, { recursive: true })
  }
})

each('run --stdin --rm sends stdin to a new pod, and exits with its code', async client => {
  const name = `once-${client.version.replace('.', '-')}`
  const flags = [
    '--stdin',
    '--rm',
    '--restart=Never',
    '--image-pull-policy=IfNotPresent',
    `--image=${TEST_IMAGE}`,
  ]
  const ended = await client.run(['run', name, ...flags, '--', 'sh', '-c', 'cat; exit 3'], 'some input\n')
  assert.is(ended.code, 3, ended.stderr)
  assert.match(ended.stdout, /^some input\n/)
  assert.match(await client.refused('get', 'pod', name), 'not found')
})

each('port-forward serves concurrent connections, and reports a closed port', async client => {
  const [program = '', ...args] = client.argv('port-forward', 'pod/box', ':80', ':81')
  const child = spawn(program, args, { env: client.environment })
  let output = ''
  child.stdout.on('data', text => (output += text))
  child.stderr.on('data', text => (output += text))
  const ended = once(child, 'close')
  try {
    const awaitUrl = (port: number): Promise<string> =>
      until(`port ${port} to be forwarded`, SEEN_WITHIN_MS, () => {
        const [, local] = new RegExp(`127\\.0\\.0\\.1:(\\d+) -> ${port}\\b`).exec(output) ?? []
        return local === undefined ? null : `http://127.0.0.1:${local}/`
      })
    const url = await awaitUrl(80)
    const pages = await Promise.all([1, 2, 3, 4].map(async () => (await fetch(url)).text()))
    assert.equal(pages, Array(4).fill('hello\n'))
    const failure = await fetch(await awaitUrl(81)).catch((thrown: Error) => thrown)
    assert.instance(failure, Error, 'nothing listens on port 81')
    await until(
      'the error message',
      SEEN_WITHIN_MS,
      () => output.includes('error forwarding port 81 to pod box') || null,
    )
    // Newer versions of kubectl exit after this error.
    if (client.version === '1.20') assert.is(await (await fetch(url)).text(), 'hello\n')
  } finally {
    child.kill()
    await ended
  }
})

test("exec fails with an error that names the node when the pod's node dies", async () => {
  const started = await cluster.tutti(ash, [
    'run',
    '--name',
    'far',
    '--constraint',
    `node.name==${birch.name}`,
    '--detach',
    '--',
    'sleep',
    '1000',
  ])
  assert.is(started.code, 0, started.stderr)
  const [client] = clients
  const name = await until('the pod to run', SEEN_WITHIN_MS, async () => {
    const names = await client!.ok('get', 'pods', '--field-selector=status.phase=Running', '--output=name')
    return names.split('\n').find(each => each.startsWith('pod/far')) ?? null
  })
  const running = clients.map(each => {
    const [program = '', ...args] = each.argv('exec', name, '--', 'sh', '-c', 'echo here; sleep 1000')
    const child = spawn(program, args, { env: each.environment, timeout: READY_WITHIN_MS })
    const output = { stdout: '', stderr: '' }
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].on('data', text => (output[stream] += text))
    return { output, ended: once(child, 'close') }
  })
  await until('the output', SEEN_WITHIN_MS, () => running.every(({ output }) => output.stdout !== '') || null)
  birch.kill()
  for (const { output, ended } of running) {
    const [code] = await ended
    assert.equal([code, output.stdout], [1, 'here\n'])
    assert.match(output.stderr, /error executing command in container: .*birch/)
  }
})

test.run()
