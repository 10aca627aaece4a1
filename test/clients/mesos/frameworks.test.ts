/** Frameworks of unmodified libraries, on three nodes that die. They look for a master on this machine, and send no token. */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import { installDockerClients } from '../../harness/install/docker-client.ts'
import { installKubectl } from '../../harness/install/kubectl.ts'
import { buildMesosGo, type MesosGo } from '../../harness/install/mesos-go.ts'
import { installMesosFramework } from '../../harness/install/node-libraries.ts'
import { installPymesos } from '../../harness/install/python-libraries.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { LAUNCHER } from '../../harness/program/launcher.ts'
import { run, until } from '../../harness/run-command.ts'
import { clientOf } from '../api-client.ts'

const MASTER = '127.0.0.1:5050'
const SOON_MS = 60_000
/** Of the example of mesos-framework. */
const THEIR_ADDRESS = '172.17.11.101'
/** Of each of our frameworks, at a time. */
const TASKS = '4'
/** Of the example of mesos-go, whose tasks end at once. */
const EXAMPLE_TASKS = 80

let cluster: LocalCluster
const running: ChildProcess[] = []

type Pod = { readonly workload: string; readonly node: string }
type Program = { readonly child: ChildProcess; readonly output: () => string }

const start = (command: string, args: readonly string[], env: object = {}): Program => {
  const child = spawn(command, args, {
    cwd: cluster.directory,
    env: { ...process.env, NO_COLOR: '1', ...env },
  })
  running.push(child)
  let text = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', piece => (text += piece))
  return { child, output: () => text }
}

const has = ({ output, child }: Program, pattern: RegExp): Promise<true> =>
  until(
    String(pattern),
    SOON_MS,
    () => {
      if (pattern.test(output())) return true
      if (child.exitCode !== null) throw new Error(`it has ended with ${child.exitCode}: ${output()}`)
      return null
    },
    () => output().slice(-3_000),
  )

test.before(async () => {
  cluster = await LocalCluster.start(3)
  mkdirSync(join(cluster.directory, 'logs'))
  const TUTTI_CONNECT = cluster.nodes.map(({ connection }) => connection).join(',')
  await has(start(process.execPath, [LAUNCHER, 'proxy', '--listen', MASTER], { TUTTI_CONNECT }), /^http:/m)
})
test.after(async () => {
  for (const child of running) child.kill('SIGKILL')
  await cluster?.stop()
})

/** Each task and the states that its framework has got, in order. */
const statesIn = (text: string): ReadonlyMap<string, readonly string[]> => {
  const states = new Map<string, string[]>()
  const note = (task = '', state = ''): unknown => states.set(task, [...(states.get(task) ?? []), state])
  for (const [, task, state] of text.matchAll(/^(\S+) (TASK_\w+)$/gm)) note(task, state)
  for (const [, task, state] of text.matchAll(/ Task (\S+) is in state (TASK_\w+)/g)) note(task, state)
  for (const [, json = ''] of text.matchAll(/^debug: UPDATE: (.*)$/gm)) {
    const { status } = JSON.parse(json)
    note(status.task_id.value, status.state)
  }
  return states
}

const STILL_OPEN = new Set(['TASK_STAGING', 'TASK_STARTING', 'TASK_RUNNING'])
const endsIn = (states: readonly string[]) => [...new Set(states.filter(state => !STILL_OPEN.has(state)))]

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

/** Starts the example of mesos-go. It ends with its first lost task, so its executor is not on the node that will die. */
const startExample = async ({ scheduler, executor }: MesosGo, dying: DemoNode) => {
  const mark = (verb: string) =>
    run(installKubectl().path, ['-s', `http://${MASTER}`, verb, dying.name], { timeoutMs: SOON_MS })
  const cordoned = await mark('cordon')
  assert.is(cordoned.code, 0, cordoned.stderr)
  const address = ['-url', `http://${MASTER}/api/v1/scheduler`, '-executor', executor]
  const size = ['-tasks', String(EXAMPLE_TASKS), '-cpu', '0.01', '-memory', '16']
  const program = start(scheduler, [...address, ...size, '-verbose'])
  // It never asks what became of a launch that a leader has taken with it. Its next words come after the answer to the last one.
  await has(program, new RegExp(`launching task ${EXAMPLE_TASKS} [^]* is in state `))
  await mark('uncordon')
  const { ask } = await clientOf(cluster)
  const { items } = (await ask('GET', '/tutti/v1/pods')).read<{ items: readonly Pod[] }>()
  const nodes = items.filter(({ workload }) => workload.endsWith('/default')).map(({ node }) => node)
  return { program, nodes }
}

test('each task has one end, whichever node dies', async () => {
  const folder = import.meta.dirname
  const example = join(installMesosFramework(), 'examples', 'commandScheduler.js')
  const node = start(process.execPath, [join(folder, 'example.cjs'), example, THEIR_ADDRESS, '127.0.0.1'])
  // The first tasks run until all clients have listed them.
  const listed = join(cluster.directory, 'listed')
  const args = [MASTER, TASKS, `until [ -e ${listed} ]; do sleep 1; done; sleep 3`]
  const python = start(installPymesos(), [join(folder, 'commands.py'), ...args])
  const library = buildMesosGo()
  const go = start(library.commands, args)
  const all = [node, python, go]
  await Promise.all(all.map(program => has(program, /TASK_RUNNING/)))

  const [docker = ''] = installDockerClients()
  const kubectl = installKubectl().path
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
  const mesosGo = await startExample(library, first)
  assert.not(mesosGo.nodes.includes(first.name))
  first.kill()
  const subscriptions = /subscribed[\s\S]*subscribed/
  await Promise.all([
    has(python, subscriptions),
    has(go, subscriptions),
    has(node, /Framework Id[\s\S]*Framework Id/),
  ])
  cluster.restart(first)
  await first.ready(AbortSignal.timeout(SOON_MS))
  const second = cluster.nodes.find(each => each !== first && !mesosGo.nodes.includes(each.name))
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

  await Promise.all([
    has(python, /all done/),
    has(go, /all done/),
    has(mesosGo.program, /mission accomplished/),
  ])
  // It counts an end that is repeated as another one, and may leave before the last one comes.
  for (const [task, states] of statesIn(mesosGo.program.output()))
    assert.ok(
      endsIn(states).every(state => state === 'TASK_FINISHED'),
      `${task}: ${states.join(' ')}`,
    )
  for (const program of [python, go])
    for (const [task, states] of statesIn(program.output()))
      assert.is(endsIn(states).length, 1, `${task}: ${states.join(' ')}`)
  const tasks = await until('the next task of the example', SOON_MS, () => {
    const seen = [...statesIn(node.output()).values()]
    return seen.filter(states => states.includes('TASK_RUNNING')).length > 1 ? seen : null
  })
  for (const states of tasks) assert.ok(endsIn(states).length <= 1, states.join(' '))
})

test.run()
