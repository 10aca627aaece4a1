/** Old and new versions of the docker CLI, against a cluster with workloads that `tutti run` started. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { needDockerClients } from '../harness/prerequisites/clients.ts'
import { must, until } from '../harness/run-command.ts'
import { Tmux } from '../harness/tmux.ts'
import { DockerClient } from './docker-client.ts'
import { LoadBalancer } from './load-balancer.ts'

const READY_WITHIN_MS = 60_000
const API_PORT = 7700
/** A node uses TLS on addresses other than loopback. */
const TLS_PORT = 7710
const LOOP = 'while :; do echo hello; echo oops >&2; sleep 1; done'

const clients = needDockerClients().map(program => new DockerClient(program))
const newest = clients[0]!
let cluster: LocalCluster
/** Ash and birch run host processes, and cedar runs containers. */
let ash: DemoNode
let birch: DemoNode
let cedar: DemoNode

const tutti = async (...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(ash, args)
  assert.is(code, 0, `tutti ${args.join(' ')} fails: ${stderr}`)
  return stdout.trim()
}

/** Registers a test that runs with every client version. */
const each = (rule: string, check: (client: DockerClient) => Promise<void>): void => {
  test(rule, async () => {
    await Promise.all(clients.map(check))
  })
}

test.before(async () => {
  const engine = await startDockerEngine()
  cluster = await LocalCluster.start(2)
  ;[ash, birch] = [cluster.node(0), cluster.node(1)]
  process.env.DOCKER_HOST = `unix://${engine.socket}`
  const token = await cluster.createToken(1)
  cedar = cluster.prepare()
  cedar.start({ runtime: 'docker', join: ash.peerAddress, token, api: `0.0.0.0:${TLS_PORT}` })
  await cedar.ready(AbortSignal.timeout(READY_WITHIN_MS))
  await tutti('run', '--name', 'prod/api', '--', 'sleep', '1000')
  const web = ['--name', 'web', '--count', '2', '--publish', '0', '--label', 'app=shop']
  await tutti('run', ...web, '--', 'sh', '-c', LOOP)
  await tutti('run', '--name', 'box', TEST_IMAGE, '--', 'sh', '-c', 'echo started; exec sleep 1000')
})

test.after(async () => {
  for (const client of clients) client.close()
  await cluster?.stop()
})

each('ps lists the pods of the whole cluster, with the same ids from every node', async client => {
  const format = ['--no-trunc', '--format', '{{.ID}} {{.Names}} {{.Image}} {{.State}}']
  const [first = '', ...others] = await Promise.all(
    cluster.nodes.map(node => client.ok(node, 'ps', ...format)),
  )
  const rows = first.split('\n').map(line => line.split(' ').slice(1).join(' '))
  const none = '<no image> running'
  const api = client === newest ? 'prod/api.1,prod~api.1' : 'prod/api.1'
  const expected = [`box.1 ${TEST_IMAGE} running`, `${api} ${none}`, `web.1 ${none}`, `web.2 ${none}`]
  assert.equal(rows.sort(), expected)
  for (const other of others) assert.is(other, first)
})

each('ps shows a name for a pod in a namespace, and other commands accept that name', async client => {
  const name = await client.ok(ash, 'ps', '--filter', 'name=api', '--format', '{{.Names}}')
  assert.is(name, client === newest ? 'prod~api.1' : 'prod/api.1')
  assert.is(await client.ok(ash, 'inspect', '--format', '{{.Name}}', name), '/prod/api.1')
  assert.is(await client.ok(ash, 'exec', name, 'echo', 'inside'), 'inside')
})

each('inspect on one node accepts the ids that ps lists on another', async client => {
  const ids = (await client.ok(ash, 'ps', '--quiet', '--filter', 'label=app=shop')).split('\n')
  const format = '{{.Name}} {{.Node.Name}} {{.State.Running}} {{index .Config.Labels "app"}}'
  const inspected = await client.ok(birch, 'inspect', '--format', format, ...ids)
  assert.match(inspected.split('\n').sort().join(), /^\/web\.1 \w+ true shop,\/web\.2 \w+ true shop$/)
  assert.match(await client.ok(cedar, 'port', 'web.1'), /^\d+\/tcp -> 127\.0\.77\.\d:\d+$/)
})

each('logs come from the pod’s node, with stdout and stderr separate', async client => {
  for (const node of [ash, cedar]) {
    const { code, stdout, stderr } = await client.run(node, ['logs', 'web.2'])
    assert.is(code, 0, stderr)
    assert.match(stdout, /^(hello\n)+$/)
    assert.match(stderr, /^(oops\n)+$/)
  }
  assert.match(await client.ok(birch, 'logs', '--tail', '1', '--timestamps', 'box'), /^[\d-]+T\S+Z started$/)
  assert.is(
    await client.ok(birch, 'logs', '--since', new Date(Date.now() + 86_400_000).toISOString(), 'box'),
    '',
  )
})

test('logs -f continues across a container restart, and exits when the pod completes', async () => {
  const mark = join(cluster.directory, 'has-run')
  const script = `echo run; sleep 1; [ -e ${mark} ] && exit 0; touch ${mark}; exit 1`
  const twice = ['--name', 'twice', '--kind', 'batch', '--restart', 'on-failure']
  await tutti('run', ...twice, '--detach', '--', 'sh', '-c', script)
  const outputs = await Promise.all(clients.map(client => client.ok(birch, 'logs', '--follow', 'twice')))
  for (const output of outputs) assert.is(output, 'run\nrun')
})

each('stats shows the resource usage of a pod on another node', async client => {
  const format = '{{.Name}} {{.PIDs}} {{.MemUsage}} {{.CPUPerc}}'
  for (const node of [ash, birch]) {
    const row = await client.ok(node, 'stats', '--no-stream', '--format', format, 'web.1')
    assert.ok(/^web\.1 [1-9]\d* [\d.]+[KMG]?i?B \/ [\d.]+GiB \d+\.\d+%$/.test(row), row)
  }
})

each('top lists the processes of a container on another node, and accepts ps arguments', async client => {
  for (const [node, name] of [
    [cedar, 'prod/api.1'],
    [ash, 'box'],
  ] as const) {
    const [head = '', ...rows] = (await client.ok(node, 'top', name)).split('\n')
    assert.match(head, /^UID +PID +PPID .* CMD$/)
    // The list includes the engine's init process.
    const commands = rows.filter(row => !row.includes('docker-init'))
    assert.is(commands.length, 1, `${name} runs one command: ${rows.join('; ')}`)
    assert.match(commands[0] ?? '', /sleep 1000$/)
    const chosen = await client.ok(node, 'top', name, '-o', 'pid,args')
    assert.ok(/^PID +COMMAND\n(.*\n)?\d+ +\S*sleep 1000$/.test(chosen), chosen)
  }
  assert.match(await client.refused(cedar, 'top', 'prod/api.1', '-o', 'args'), /PID/)
  assert.match(await client.refused(ash, 'top', 'nosuch'), 'No such container')
})

each('events lists the past events of a container', async client => {
  const format = '{{.Type}} {{.Action}} {{.Actor.Attributes.name}}'
  const flags = ['--since', '1h', '--until', '0s', '--filter', 'container=web.2', '--format', format]
  const events = await client.ok(birch, 'events', ...flags)
  assert.equal(events.split('\n').slice(0, 2), ['container create web.2', 'container start web.2'])
})

each('version and info describe the cluster', async client => {
  assert.is(await client.ok(ash, 'version', '--format', '{{.Server.APIVersion}}'), '1.52')
  const info = await client.ok(ash, 'info')
  for (const node of cluster.nodes) assert.match(info, `${node.name}: ${node.address}`)
})

each('the Swarm commands list nodes, services and tasks', async client => {
  assert.match(await client.ok(ash, 'node', 'ls', '--format', '{{.Hostname}} {{.Status}}'), 'cedar Ready')
  const services = await client.ok(birch, 'service', 'ls', '--format', '{{.Name}} {{.Mode}} {{.Replicas}}')
  assert.match(services, /^web replicated 2\/2$/m)
  const tasks = await client.ok(
    cedar,
    'service',
    'ps',
    'box',
    '--format',
    '{{.Name}} {{.Node}} {{.DesiredState}}',
  )
  assert.is(tasks, 'box.1 cedar Running')
  assert.match(await client.ok(ash, 'service', 'logs', 'box'), /^box\.1\.\w+@cedar +\| started$/m)
  assert.is(
    await client.ok(ash, 'inspect', '--format', '{{.Spec.Name}}', 'web'),
    'web',
    'the name of a workload with two pods refers to the service',
  )
})

each('unsupported commands fail with a reason or an alternative', async client => {
  assert.match(await client.refused(ash, 'swarm', 'leave'), 'tutti leave')
  assert.match(await client.refused(ash, 'diff', 'web.1'), /engine/)
  assert.match(await client.refused(ash, 'inspect', 'nosuch'), /no such object: nosuch/i)
})

each('exec reaches a pod on any node, with stdin, stdout, stderr and the exit code', async client => {
  const check = async (node: DemoNode, container: string): Promise<void> => {
    const script = ['sh', '-c', 'echo out; echo err >&2; exit 5']
    const result = await client.run(node, ['exec', container, ...script])
    assert.equal(result, { code: 5, stdout: 'out\n', stderr: 'err\n' })
    const copied = await client.run(node, ['exec', '--interactive', container, 'cat'], 'some input')
    assert.equal(copied, { code: 0, stdout: 'some input', stderr: '' }, 'cat exits at the end of stdin')
  }
  await Promise.all([check(ash, 'box'), check(cedar, 'web.1')])
})

each('exec accepts --env, --workdir and --user, and reports a missing command', async client => {
  const flags = ['--env', 'A=7', '--workdir', '/tmp', '--user', '1:1']
  assert.is(await client.ok(ash, 'exec', ...flags, 'box', 'sh', '-c', 'echo $A $PWD $(id -u)'), '7 /tmp 1')
  const { code } = await client.run(ash, ['exec', 'box', 'nosuch'])
  assert.ok(code === 126 || code === 127, `a missing command exits with 126 or 127, got ${code}`)
  assert.match(await client.refused(ash, 'exec', 'nosuch', 'ls'), 'No such container')
})

each('exec -it gets a TTY of the window’s size, through a node that does not run the pod', async client => {
  const argv = client.argv(ash, ['exec', '--interactive', '--tty', 'box', 'sh'])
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

each('cp copies files and folders to and from a container on another node', async client => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-copies-'))
  try {
    const tree = join(folder, 'tree')
    mkdirSync(join(tree, 'deep'), { recursive: true })
    // Larger than one frame.
    const large = 'line\n'.repeat(100_000)
    writeFileSync(join(tree, 'deep', 'large.txt'), large, { mode: 0o640 })
    const target = `/tmp/${basename(folder)}`
    await client.ok(ash, 'cp', tree, `box:${target}`)
    await client.ok(ash, 'cp', `box:${target}`, join(folder, 'back'))
    assert.is(readFileSync(join(folder, 'back', 'deep', 'large.txt'), 'utf8'), large)
    assert.is(statSync(join(folder, 'back', 'deep', 'large.txt')).mode & 0o777, 0o640)
    await client.ok(ash, 'cp', join(tree, 'deep', 'large.txt'), `box:${target}/renamed.txt`)
    assert.is(
      await client.ok(ash, 'exec', 'box', 'stat', '-c', '%s', `${target}/renamed.txt`),
      `${large.length}`,
    )
    assert.match(await client.refused(ash, 'cp', 'box:/nosuch', folder), /nosuch/)
  } finally {
    rmSync(folder, { recursive: true })
  }
})

each('attach streams the new output of a container', async client => {
  const [program = '', ...args] = client.argv(cedar, ['attach', '--no-stdin', 'web.1'])
  const child = spawn(program, args, { env: client.environment, stdio: ['ignore', 'pipe', 'ignore'] })
  const ended = once(child, 'close')
  let stdout = ''
  child.stdout.on('data', text => (stdout += text))
  try {
    await until('a line of output', READY_WITHIN_MS, () => stdout.includes('\n') || null)
  } finally {
    child.kill('SIGKILL')
    await ended
  }
  assert.match(stdout, /^(hello\n)+$/)
})

test('exec works through a load balancer that sends each connection to a different node', async () => {
  const balancer = await LoadBalancer.start(
    [ash, birch].map(({ address }) => ({ host: address, port: API_PORT })),
  )
  const secret = await tutti('token', 'create', '--role', 'admin', '--quiet')
  const client = new DockerClient(newest.program, { authorization: `Bearer ${secret}` })
  try {
    const args = ['exec', '--interactive', 'box', 'sh', '-c', 'cat; exit 3']
    const result = await client.run(`tcp://127.0.0.1:${balancer.port}`, args, 'some input')
    assert.equal(result, { code: 3, stdout: 'some input', stderr: '' })
    assert.ok(balancer.connectionCount > 1, 'the client has used several connections')
  } finally {
    client.close()
    balancer.stop()
  }
})

test('the client verifies a node’s TLS certificate against the cluster CA', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-authority-'))
  const file = join(folder, 'ca.pem')
  const secret = await tutti('token', 'create', '--role', 'viewer', '--quiet')
  const client = new DockerClient(newest.program, { authorization: `Bearer ${secret}` })
  try {
    // The command that cli/docs/reference/docker-clients.md gives.
    const script = `openssl s_client -showcerts -connect localhost:${TLS_PORT} </dev/null 2>/dev/null |
      awk '/BEGIN/ {pem = ""} {pem = pem $0 "\\n"} /END/ {last = pem} END {printf "%s", last}'`
    writeFileSync(file, must('sh', ['-c', script]))
    const args = ['--tlsverify', '--tlscacert', file, 'ps', '--quiet']
    assert.match(await client.ok(`tcp://localhost:${TLS_PORT}`, ...args), /^[0-9a-f]{12}$/m)
  } finally {
    client.close()
    rmSync(folder, { recursive: true })
  }
})

test('a namespaced token lists only its own containers, and a viewer cannot exec in them', async () => {
  const secret = await tutti('token', 'create', '--role', 'viewer', '--namespace', 'prod', '--quiet')
  const client = new DockerClient(newest.program, { authorization: `Bearer ${secret}` })
  const host = `tcp://${birch.address}:${API_PORT}`
  try {
    assert.is(await client.ok(host, 'ps', '--all', '--format', '{{.Names}}'), 'prod~api.1')
    for (const name of ['api', 'prod/api.1', 'prod~api.1'])
      assert.is(await client.ok(host, 'inspect', '--format', '{{.Name}}', name), '/prod/api.1')
    assert.match(await client.refused(host, 'logs', 'default/web.1'), 'No such container')
    for (const command of [
      ['exec', 'api', 'ls'],
      ['top', 'api'],
    ])
      assert.match(await client.refused(host, ...command), 'requires the operator role')
    assert.match(await newest.refused(host, 'ps'), 'with a token')
  } finally {
    client.close()
  }
})

test.run()
