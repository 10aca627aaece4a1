/** exec, attach, cp and logs through the CLI, from a node that does not run the pod. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { SESSION_PROTOCOL } from '../../node/dialects/native/schema/sessions.ts'
import { ask as askOnce } from '../harness/api/client.ts'
import { disconnect } from '../harness/api/disconnects/client.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { NETWORK_TOOLS } from '../harness/prerequisites/catalog.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'
import { LAUNCHER } from '../harness/program/launcher.ts'
import { attempt, until } from '../harness/run-command.ts'
import { Tmux } from '../harness/tmux.ts'

need(NETWORK_TOOLS)

let cluster: LocalCluster

test.before(async () => {
  cluster = await LocalCluster.start(2)
  const words = ['run', '--name', 'web', '--count', '2', '--', 'sh', '-c', 'echo begun; exec sleep 1000']
  assert.is((await cluster.tutti(cluster.node(0), words)).code, 0)
})
test.after(() => cluster.stop())

test('exec runs a command in a pod on another node, with separate stdout, stderr and exit code', async () => {
  for (const pod of ['web.1', 'web.2']) {
    const done = await cluster.tutti(cluster.node(0), [
      'exec',
      '-e',
      'WORD=hello',
      pod,
      'sh',
      '-c',
      'echo $WORD from $TUTTI_POD; echo bad >&2; exit 3',
    ])
    assert.equal([done.code, done.stdout, done.stderr], [3, `hello from ${pod}\n`, 'bad\n'])
  }
})

test("exec forwards large input and its EOF, and does not parse the command's flags", async () => {
  const input = 'line\n'.repeat(400_000)
  const { stdout } = await cluster.tutti(cluster.node(0), ['exec', '-i', 'web.2', 'wc', '-c'], input)
  assert.is(stdout.trim(), String(input.length))
  const help = await cluster.tutti(cluster.node(0), ['exec', 'web.2', 'ls', '--help'])
  assert.match(help.stdout, /Usage: ls/)
})

test('exec reports a missing command, pod or container', async () => {
  const ask = (...words: string[]) => cluster.tutti(cluster.node(0), ['exec', ...words])
  assert.is((await ask('web.1', 'no-such-program')).code, 127)
  assert.match((await ask('web.7', 'ls')).stderr, /there is no "web.7"/)
  assert.match((await ask('-c', 'side', 'web.1', 'ls')).stderr, /side/)
  assert.match((await ask('web.1')).stderr, /requires a command/)
})

test('a client that disconnects from a session leaks no process or file descriptor on any node', async () => {
  const nodes = [cluster.node(0), cluster.node(1)]
  const pids = nodes.map(({ pid }) => pid)
  const openFiles = () => pids.map(pid => readdirSync(`/proc/${pid}/fd`).length)
  const endpoint = { socketPath: nodes[0]!.connection.replace('unix:', '') }
  // This command exits when its stdin closes.
  const command = ['grep', `left-by-${process.pid}`]
  const before = openFiles()
  const ask = async (path: string, body: object, upgrade: string | null): Promise<void> => {
    const headers = {
      'content-type': 'application/json',
      ...(upgrade === null ? {} : { connection: 'Upgrade', upgrade }),
    }
    const request = { method: 'POST', path, headers, body: Buffer.from(JSON.stringify(body)) }
    for (const moment of ['after the request', 'after the head of the reply'] as const)
      await disconnect(endpoint, request, { moment, way: 'end', restMs: 100 })
  }
  for (const pod of ['web.1', 'web.2']) {
    await ask(`/tutti/v1/exec/${pod}`, { command }, SESSION_PROTOCOL)
    for (const upgrade of ['tcp', null]) {
      await ask(`/containers/${pod}/attach?stream=1&stdout=1`, {}, upgrade)
      const exec = { Cmd: command, AttachStdin: true, AttachStdout: true }
      const created = await askOnce(endpoint, `/containers/${pod}/exec`, { method: 'POST', body: exec })
      await ask(`/exec/${created.json<{ readonly Id: string }>().Id}/start`, {}, upgrade)
    }
  }
  await until('all processes and file descriptors to be released', 20_000, () => {
    const isRunning = attempt('pgrep', ['--full', `^${command.join(' ')}`])
    return !isRunning && openFiles().every((count, at) => count <= before[at]!) ? true : null
  })
  assert.equal(
    nodes.map(({ pid }) => pid),
    pids,
    'the nodes keep running',
  )
})

test('debug is rejected on a node without an engine, with an alternative', async () => {
  const refused = await cluster.tutti(cluster.node(0), ['debug', 'web.2'])
  assert.is(refused.code, 2)
  assert.match(refused.stderr, /no container can be started beside web\.2[\s\S]*exec -it web\.2 sh/)
})

test('cp copies files and directories in both directions, and - means a tar stream', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-cp-'))
  const copy = async (...words: string[]) => cluster.tutti(cluster.node(0), ['cp', ...words])
  try {
    mkdirSync(join(folder, 'site/css'), { recursive: true })
    writeFileSync(join(folder, 'site/css/main.css'), Buffer.from([0, 255, 10, 13]))
    assert.is((await copy(join(folder, 'site'), 'web.2:/www')).stderr, '')
    assert.is((await copy('web.2:/www/css', join(folder, 'back'))).stderr, '')
    assert.equal([...readFileSync(join(folder, 'back/main.css'))], [0, 255, 10, 13])
    assert.match((await copy('web.2:/nothing', folder)).stderr, /there is no \/nothing/)
    assert.match((await copy(join(folder, 'site'), join(folder, 'else'))).stderr, /must be in a container/)
    const tar = await cluster.tutti(cluster.node(0), ['cp', 'web.2:/www', '-'])
    assert.match(tar.stdout, /ustar/)
  } finally {
    rmSync(folder, { recursive: true })
  }
})

test('logs -f follows replacement pods, and prints each line once and in order', async () => {
  const node = cluster.node(0)
  const count = 'i=0; while :; do echo $TUTTI_POD_ID line $i; i=$((i + 1)); sleep 0.02; done'
  const words = ['run', '--name', 'ticker', '--count', '2', '--', 'sh', '-c', count]
  assert.is((await cluster.tutti(node, words)).code, 0)
  const follower = spawn(process.execPath, [LAUNCHER, 'logs', '-f', '-q', 'ticker'], {
    env: { ...process.env, TUTTI_CONNECT: node.connection },
  })
  let out = ''
  follower.stdout.on('data', chunk => (out += chunk))
  const pods = () => Map.groupBy(out.trimEnd().split('\n'), line => line.split(' ')[0] ?? '')
  try {
    await until('two pods', 20_000, () => (pods().size === 2 ? true : null))
    assert.is((await cluster.tutti(node, ['restart', 'ticker'])).code, 0)
    await until('the two replacement pods', 20_000, () => (pods().size === 4 ? true : null))
  } finally {
    follower.kill('SIGINT')
    await once(follower, 'exit')
    await cluster.tutti(node, ['rm', 'ticker'])
  }
  for (const [pod, lines] of pods())
    assert.equal(
      lines.slice(0, -1),
      lines.slice(0, -1).map((_, at) => `${pod} line ${at}`),
    )
})

test('exec -it allocates a TTY of the window size, and returns the exit code', async () => {
  const node = cluster.node(0)
  const tmux = Tmux.start(['sh', '-c', `${process.execPath} ${LAUNCHER} exec -it web.2 sh; echo ended: $?`], {
    PATH: process.env.PATH ?? '',
    TERM: 'xterm',
    TUTTI_CONNECT: node.connection,
  })
  try {
    tmux.enter('stty size; tty; echo is it $TUTTI_POD')
    const screen = await tmux.see(/is it web\.2/)
    assert.match(screen, /40 100/)
    assert.match(screen, /\/dev\/pts\//)
    tmux.enter('exit 7')
    await tmux.see(/ended: 7/)
  } finally {
    tmux.stop()
  }
})

test.run()
