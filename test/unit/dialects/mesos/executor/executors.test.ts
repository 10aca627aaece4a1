/** Custom executors: the events that they get, the updates that they send, and their authentication. */
import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DialectDeps } from '../../../../../node/api/dialect.ts'
import { type JsonMap, mapOf } from '../../../../../node/api/manifests/json.ts'
import { createOperations } from '../../../../../node/api/operations/operations.ts'
import { Failure } from '../../../../../node/diagnostics/errors.ts'
import { executorRoutes } from '../../../../../node/dialects/mesos/executor/routes.ts'
import { shutdownExecutor } from '../../../../../node/dialects/mesos/executor/scheduler-calls.ts'
import { executorTasks } from '../../../../../node/dialects/mesos/executor/tasks.ts'
import { closeWorlds, EXECUTOR, FRAMEWORK, scalar, start, taskNamed } from './world.ts'

const test = suite('executors')
const children: ChildProcess[] = []

test.after.each(async () => {
  for (const child of children.splice(0)) child.kill('SIGKILL')
  await closeWorlds()
})

/** Returns the environment that the agent gives to the executor. */
const environmentOf = async ({ gateway, vault }: DialectDeps, name = 'fw-1/minimal') => {
  const state = gateway.state()
  const container = state.workloads.get(name)!.spec.pod.containers[0]!
  const config = state.objects.get(`config/${name}.executor-token`)!.spec
  const secrets = await vault.open(config as never)
  return {
    ...container.env,
    ...Object.fromEntries([...secrets].map(([key, value]) => [key, Buffer.from(value).toString()])),
  } as Record<string, string>
}

/**
 * An executor that sends no credentials, like old libraries. It sends each input line as a call, and prints events and
 * responses.
 */
const PROGRAM = `
const http = require('node:http')
const [host, port] = process.env.MESOS_AGENT_ENDPOINT.split(':')
const ids = { framework_id: { value: process.env.MESOS_FRAMEWORK_ID }, executor_id: { value: process.env.MESOS_EXECUTOR_ID } }
const call = body => {
  const request = http.request({ host, port, method: 'POST', path: '/api/v1/executor', headers: { 'content-type': 'application/json' } }, response => {
    let text = ''
    response.on('data', data => {
      text += data
      for (;;) {
        const [, length] = /^(\\d+)\\n/.exec(text) ?? []
        if (length === undefined || text.length < length.length + 1 + Number(length)) break
        console.log(text.slice(length.length + 1, length.length + 1 + Number(length)))
        text = text.slice(length.length + 1 + Number(length))
      }
    })
    response.on('end', () => console.log(JSON.stringify({ status: response.statusCode, text })))
  })
  request.end(JSON.stringify({ ...ids, ...body }))
}
require('node:readline').createInterface({ input: process.stdin }).on('line', line => call(JSON.parse(line)))
`

const run = (env: Record<string, string>) => {
  const child = spawn(process.execPath, ['-e', PROGRAM], { env, stdio: ['pipe', 'pipe', 'inherit'] })
  children.push(child)
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  return {
    call: (body: JsonMap) => void child.stdin.write(`${JSON.stringify(body)}\n`),
    next: async (): Promise<JsonMap> => JSON.parse((await lines.next()).value ?? 'null'),
    child,
  }
}

const status = (id: string, state: string, uuid: string) => ({
  type: 'UPDATE',
  update: { status: { task_id: { value: id }, state, uuid, source: 'SOURCE_EXECUTOR' } },
})

test('an executor without credentials runs a task', async () => {
  const { world, deps, backend, request, launch, task } = await start()
  assert.ok(backend.canRun(taskNamed('one')), 'it has an executor with a command')
  assert.not(backend.canRun({ command: { value: 'true' } }), 'a command task runs as a workload instead')
  await launch(taskNamed('one'))
  world.settle()
  const program = run(await environmentOf(deps))
  program.call({ type: 'SUBSCRIBE', subscribe: {} })
  const subscribed = await program.next()
  assert.is(subscribed.type, 'SUBSCRIBED')
  const { framework_info, executor_info } = subscribed.subscribed as JsonMap
  assert.equal((framework_info as JsonMap).id, { value: 'fw-1' })
  assert.equal((executor_info as JsonMap).executor_id, { value: 'minimal' })
  const launched = await program.next()
  assert.is(launched.type, 'LAUNCH')
  assert.equal(mapOf(launched.launch, 'task').task_id, { value: 'one' })
  program.call(status('one', 'TASK_RUNNING', 'AAAA'))
  assert.is((await program.next()).status, 202)
  assert.equal(
    task('one').statuses.map(({ state }) => state),
    ['TASK_RUNNING'],
  )
  await backend.acknowledge(request(), task('one'))
  assert.equal(await program.next(), {
    type: 'ACKNOWLEDGED',
    acknowledged: { task_id: { value: 'one' }, uuid: 'AAAA' },
  })
  await backend.kill(request(), task('one'), {})
  assert.equal(await program.next(), { type: 'KILL', kill: { task_id: { value: 'one' } } })
  const kill_policy = { grace_period: { nanoseconds: 0 } }
  await backend.kill(request(), task('one'), kill_policy)
  assert.equal(await program.next(), { type: 'KILL', kill: { task_id: { value: 'one' }, kill_policy } })
  program.call(status('one', 'TASK_KILLED', 'BBBB'))
  assert.is((await program.next()).status, 202)
  await backend.acknowledge(request(), task('one'))
  await backend.forget(request(), task('one'))
  assert.equal((await program.next()).type, 'ACKNOWLEDGED')
  assert.is(backend.find(world.log.state, 'fw-1', 'one'), null)
})

test('a process without the executor token is rejected, and the token is invalid on other paths', async () => {
  const { deps, launch } = await start()
  await launch(taskNamed('one'))
  const { MESOS_EXECUTOR_AUTHENTICATION_TOKEN: token, ...env } = await environmentOf(deps)
  const tokenless = run(env)
  tokenless.call({ type: 'SUBSCRIBE', subscribe: {} })
  assert.is((await tokenless.next()).status, 401)
  const wrong = run({ ...env, MESOS_EXECUTOR_AUTHENTICATION_TOKEN: `${token!.slice(0, -4)}AAAA` })
  wrong.call({ type: 'SUBSCRIBE', subscribe: {} })
  assert.is((await wrong.next()).status, 401)
  const get = (path: string) =>
    fetch(`http://${env.MESOS_AGENT_ENDPOINT}${path}`, { headers: { authorization: `Bearer ${token}` } })
  const state = (await (await get('/state')).json()) as JsonMap
  assert.equal([state.id, state.frameworks], ['peer-ash', []], 'the token shows only the agent')
  assert.is((await get('/master/state')).status, 401)
  assert.is((await get('/tutti/v1/workloads')).status, 401)
})

test("tasks reserve their resources in the executor's running pod", async () => {
  const { world, deps, backend, request, launch, task } = await start()
  const reserved = () => [...world.log.state.pods.values()].map(({ resources }) => resources.cpuMillis)
  await launch(taskNamed('one'))
  world.settle()
  assert.equal(reserved(), [1_100])
  assert.equal(await launch(taskNamed('two')), ['fw-1/minimal'])
  world.settle()
  assert.equal(reserved(), [2_100], "the same pod's reservation grows")
  const program = run(await environmentOf(deps))
  program.call({ type: 'SUBSCRIBE' })
  for (const type of ['SUBSCRIBED', 'LAUNCH', 'LAUNCH']) assert.is((await program.next()).type, type)
  program.call(status('one', 'TASK_FINISHED', 'AAAA'))
  assert.is((await program.next()).status, 202)
  world.settle()
  assert.equal(reserved(), [1_100], 'a finished task reserves nothing')
  const large = { ...taskNamed('large'), resources: [scalar('cpus', 100)] }
  const refused = await launch(large).catch(thrown => thrown)
  assert.match(refused.message, 'runs on node ash, which has')
  assert.is(backend.find(world.log.state, 'fw-1', 'large'), null)
  await backend.acknowledge(request(), task('one'))
  assert.is(task('one').acknowledgedCount, 1)
})

test('a status update is retried during a leader election', async () => {
  const { deps, launch, request, task } = await start()
  await launch(taskNamed('one'))
  const losses = ['E_NO_QUORUM', 'E_TIMEOUT'] as const
  let count = 0
  const transaction: typeof deps.gateway.transaction = (...write) => {
    const code = losses[count++]
    return code === undefined
      ? deps.gateway.transaction(...write)
      : Promise.reject(new Failure(code, 'no leader'))
  }
  const [route] = executorRoutes({ ...deps, gateway: { ...deps.gateway, transaction } })
  const ids = { framework_id: FRAMEWORK.id, executor_id: EXECUTOR.executor_id }
  const body = Buffer.from(JSON.stringify({ ...ids, ...status('one', 'TASK_RUNNING', 'AAAA') }))
  async function* bytes() {
    yield body
  }
  const reply = await route!.handler({ ...request(), headers: {}, bytes }, {})
  assert.is((reply as { status: number }).status, 202)
  assert.equal(
    task('one').statuses.map(({ state }) => state),
    ['TASK_RUNNING'],
  )
})

test('an acknowledgement does not conflict with a concurrent status update', async () => {
  const { deps, backend, launch, request, task } = await start()
  await launch(taskNamed('one'))
  const program = run(await environmentOf(deps))
  const send = async (state: string, uuid: string) => {
    program.call(status('one', state, uuid))
    assert.is((await program.next()).status, 202)
  }
  await send('TASK_RUNNING', 'AAAA')
  const reading = Promise.withResolvers<void>()
  const written = Promise.withResolvers<void>()
  const read: typeof deps.gateway.read = async (consistency, timeoutMs) => {
    reading.resolve()
    if (consistency !== 'local') await written.promise
    return deps.gateway.read(consistency, timeoutMs)
  }
  const slow = { ...deps, gateway: { ...deps.gateway, read } }
  const acknowledged = executorTasks({ ...slow, operations: createOperations(slow as never) }).acknowledge(
    request(),
    task('one'),
  )
  await reading.promise
  await send('TASK_FINISHED', 'BBBB')
  written.resolve()
  await acknowledged
  assert.equal([task('one').acknowledgedCount, task('one').statuses.length], [1, 2])
  await backend.acknowledge(request(), task('one'))
})

test('tasks fail when their executor exits, and are lost with its node', async () => {
  const { world, request, backend, launch, task } = await start()
  const last = (id: string) => task(id).statuses.at(-1)!
  await launch(taskNamed('one'))
  world.settle()
  const [pod] = world.log.state.pods.values()
  world.report({ id: pod!.id, state: 'failed', reason: 'exited with 1' })
  assert.equal([last('one').state, last('one').reason], ['TASK_FAILED', 'REASON_EXECUTOR_TERMINATED'])
  const { uuid } = last('one')
  await backend.acknowledge(request(), task('one'))
  assert.equal([task('one').acknowledgedCount, last('one').uuid], [1, uuid])
  assert.equal(await launch(taskNamed('two')), ['fw-1/minimal-2'], 'a new executor with the same id starts')
  assert.is(task('two').statuses.length, 0)
  world.settle()
  const second = [...world.log.state.pods.values()].at(-1)!
  const lost = { ...second, state: 'lost', reason: 'node ash is dead' } as const
  const state = { ...world.log.state, pods: new Map([[second.id, lost]]) }
  const [ended] = backend.tasksOf(state, 'fw-1').filter(({ id }) => id === 'two')
  assert.equal(
    ended?.statuses.map(each => each.state),
    ['TASK_LOST'],
  )
})

test('a resubscribing executor gets the tasks that it missed, and its pending updates are stored', async () => {
  const { deps, launch, task } = await start()
  await launch(taskNamed('one'))
  await launch(taskNamed('two'))
  const program = run(await environmentOf(deps))
  const { update } = status('one', 'TASK_RUNNING', 'AAAA')
  const subscribe = { unacknowledged_tasks: [taskNamed('one')], unacknowledged_updates: [update] }
  program.call({ type: 'SUBSCRIBE', subscribe })
  assert.is((await program.next()).type, 'SUBSCRIBED')
  const launched = await program.next()
  assert.equal(mapOf(launched.launch, 'task').task_id, { value: 'two' })
  assert.equal(
    task('one').statuses.map(({ state }) => state),
    ['TASK_RUNNING'],
  )
})

test('a task group launches as one event, and shutdown sends an event before any signal', async () => {
  const { world, deps, request, launch } = await start()
  await launch(taskNamed('one'), taskNamed('two'))
  world.settle()
  const program = run(await environmentOf(deps))
  program.call({ type: 'SUBSCRIBE' })
  await program.next()
  const { type, launch_group } = await program.next()
  assert.is(type, 'LAUNCH_GROUP')
  const { tasks } = mapOf(launch_group, 'task_group')
  assert.equal(
    (tasks as readonly JsonMap[]).map(({ name }) => name),
    ['one', 'two'],
  )
  const target = { framework: 'fw-1', executorId: 'minimal', agentId: 'peer-ash' }
  await shutdownExecutor(deps, request(), target)
  assert.equal(await program.next(), { type: 'SHUTDOWN' })
  const { containers, stopGraceMs } = world.log.state.workloads.get('fw-1/minimal')!.spec.pod
  assert.equal([containers[0]!.stopSignal, stopGraceMs], ['SIGCONT', 5_000])
})

test('framework messages are delivered in both directions across nodes', async () => {
  const { seen, messages, request, launch } = await start(['ash', 'birch'])
  await launch(taskNamed('one', 'peer-birch'))
  const program = run(await environmentOf(seen[1]!))
  program.call({ type: 'SUBSCRIBE' })
  for (const type of ['SUBSCRIBED', 'LAUNCH']) assert.is((await program.next()).type, type)
  const target = { framework: 'fw-1', executorId: 'minimal', agentId: 'peer-birch' }
  await messages.toExecutor(request(), { ...target, data: 'bWFyY28=' })
  assert.equal(await program.next(), { type: 'MESSAGE', message: { data: 'bWFyY28=' } })
  const end = new AbortController()
  const received = messages.messagesFrom('fw-1', end.signal)[Symbol.asyncIterator]()
  program.call({ type: 'MESSAGE', message: { data: 'cG9sbw==' } })
  assert.equal((await received.next()).value, { ...target, data: 'cG9sbw==' })
  end.abort()
})

test.run()
