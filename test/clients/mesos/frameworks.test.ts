/**
 * Frameworks built on unmodified libraries, on three nodes, while nodes fail. They expect a master on this machine, and
 * send no token.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { MESOS_FRAMEWORK_JS, MESOS_GO_FRAMEWORK, PYMESOS } from '../../harness/prerequisites/catalog.ts'
import { needDockerClients, needKubectl } from '../../harness/prerequisites/clients.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { LAUNCHER } from '../../harness/program/launcher.ts'
import { run, until } from '../../harness/run-command.ts'

const MASTER = '127.0.0.1:5050'
const SOON_MS = 60_000
/** The master address that is hard-coded in the example of mesos-framework. */
const EXAMPLE_ADDRESS = '172.17.11.101'
/** How many tasks each of our frameworks runs at a time. */
const TASKS = '4'

let cluster: LocalCluster
const running: ChildProcess[] = []

type Program = { readonly child: ChildProcess; readonly output: () => string }

const start = (command: string, args: readonly string[], env: object = {}): Program => {
  const child = spawn(command, args, {
    cwd: cluster.directory,
    env: { ...process.env, NO_COLOR: '1', ...env },
  })
  running.push(child)
  let text = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', chunk => (text += chunk))
  return { child, output: () => text }
}

const awaitOutput = ({ output, child }: Program, pattern: RegExp): Promise<true> =>
  until(
    String(pattern),
    SOON_MS,
    () => {
      if (pattern.test(output())) return true
      if (child.exitCode !== null)
        throw new Error(`the program exited with code ${child.exitCode}: ${output()}`)
      return null
    },
    () => output().slice(-3_000),
  )

test.before(async () => {
  cluster = await LocalCluster.start(3)
  mkdirSync(join(cluster.directory, 'logs'))
  const TUTTI_CONNECT = cluster.nodes.map(({ connection }) => connection).join(',')
  await awaitOutput(
    start(process.execPath, [LAUNCHER, 'proxy', '--listen', MASTER], { TUTTI_CONNECT }),
    /^http:/m,
  )
})
test.after(async () => {
  for (const child of running) child.kill('SIGKILL')
  await cluster?.stop()
})

/** Returns the states that a framework received for each task, in order. */
const statesIn = (text: string): ReadonlyMap<string, readonly string[]> => {
  const states = new Map<string, string[]>()
  const note = (task = '', state = ''): unknown => states.set(task, [...(states.get(task) ?? []), state])
  for (const [, task, state] of text.matchAll(/^(\S+) (TASK_\w+)$/gm)) note(task, state)
  for (const [, json = ''] of text.matchAll(/^debug: UPDATE: (.*)$/gm)) {
    const { status } = JSON.parse(json)
    note(status.task_id.value, status.state)
  }
  return states
}

const NOT_TERMINAL = new Set(['TASK_STAGING', 'TASK_STARTING', 'TASK_RUNNING'])
const terminalStates = (states: readonly string[]) => [
  ...new Set(states.filter(state => !NOT_TERMINAL.has(state))),
]

const leader = async () => {
  for (const node of cluster.nodes) {
    const status = await node
      .client(AbortSignal.timeout(5_000))
      .status()
      .catch(() => null)
    const found = cluster.nodes.find(({ name }) => name === status?.leader)
    if (found !== undefined && !found.hasEnded()) return found
  }
  return null
}

test('each task reaches exactly one terminal state, whether the leader or another node dies', async () => {
  const folder = import.meta.dirname
  const example = join(
    need(MESOS_FRAMEWORK_JS),
    'node_modules',
    'mesos-framework',
    'examples',
    'commandScheduler.js',
  )
  const node = start(process.execPath, [join(folder, 'example.cjs'), example, EXAMPLE_ADDRESS, '127.0.0.1'])
  // The first tasks run until all clients have listed them.
  const listed = join(cluster.directory, 'listed')
  const args = [MASTER, TASKS, `until [ -e ${listed} ]; do sleep 1; done; sleep 3`]
  const python = start(need(PYMESOS), [join(folder, 'commands.py'), ...args])
  const go = start(need(MESOS_GO_FRAMEWORK), args)
  const all = [node, python, go]
  await Promise.all(all.map(program => awaitOutput(program, /TASK_RUNNING/)))

  const [docker = ''] = needDockerClients()
  const kubectl = needKubectl().path
  const lists = await Promise.all([
    cluster.tutti(cluster.node(0), ['ps']),
    run(docker, ['-H', `tcp://${MASTER}`, 'ps'], { timeoutMs: SOON_MS }),
    run(kubectl, ['-s', `http://${MASTER}`, 'get', 'pods', '-A'], { timeoutMs: SOON_MS }),
  ])
  for (const { stdout, stderr } of lists) {
    assert.match(stdout, /py-\d+/, stdout + stderr)
    assert.match(stdout, /go-\d+/, stdout + stderr)
  }
  writeFileSync(listed, '')

  const first = await until('a leader', SOON_MS, leader)
  first.kill()
  const subscriptions = /subscribed[\s\S]*subscribed/
  await Promise.all([
    awaitOutput(python, subscriptions),
    awaitOutput(go, subscriptions),
    awaitOutput(node, /Framework Id[\s\S]*Framework Id/),
  ])
  cluster.restart(first)
  await first.ready(AbortSignal.timeout(SOON_MS))
  const second = cluster.nodes.find(each => each !== first)
  second!.kill()
  for (const program of [python, go]) {
    const known = statesIn(program.output())
    await until(
      'a later task to finish',
      SOON_MS,
      () =>
        [...statesIn(program.output())].some(
          ([task, states]) => !known.has(task) && states.includes('TASK_FINISHED'),
        )
          ? true
          : null,
      program.output,
    )
    program.child.stdin!.end()
  }

  await Promise.all([awaitOutput(python, /all done/), awaitOutput(go, /all done/)])
  for (const program of [python, go])
    for (const [task, states] of statesIn(program.output()))
      assert.is(terminalStates(states).length, 1, `${task}: ${states.join(' ')}`)
  const tasks = await until('the next task of the example', SOON_MS, () => {
    const seen = [...statesIn(node.output()).values()]
    return seen.filter(states => states.includes('TASK_RUNNING')).length > 1 ? seen : null
  })
  for (const states of tasks) assert.ok(terminalStates(states).length <= 1, states.join(' '))
})

test.run()
