import { execFileSync } from 'node:child_process'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { NodeId } from '../../../../../scheduler/index.ts'
import { AT_MS } from '../../../../harness/api/world.ts'
import { command, start } from './world.ts'

const STARTED = { startedAtMs: 1_000 }

test('a task runs on its agent, and its statuses follow its pod', async () => {
  const { world, launch, statesOf, podOf, report, task } = start()
  const info = command('a', { data: 'aGk=', labels: { labels: [{ key: 'x y', value: '1' }] } })
  await launch(info)
  assert.equal(statesOf('a'), [])
  world.settle()
  assert.is(podOf('a').node, 'peer-ash')
  report('a', 'running', STARTED)
  assert.equal(statesOf('a'), ['TASK_STARTING', 'TASK_RUNNING'])
  report('a', 'failed', { state: 'exited', exitCode: 3, ...STARTED })
  assert.equal(statesOf('a'), ['TASK_STARTING', 'TASK_RUNNING', 'TASK_FAILED'])
  const { statuses, info: stored } = task('a')
  assert.is(statuses.at(-1)!.message, 'Command exited with status 3')
  assert.equal(stored, info)
  assert.equal(task('a').statuses, statuses, 'statuses are deterministic')
  for (const { uuid } of statuses) assert.is(Buffer.from(String(uuid), 'base64').length, 16)
})

test('a task that finishes immediately still has all intermediate statuses, in order', async () => {
  const { world, launch, statesOf, report } = start()
  await launch(command('a'))
  world.settle()
  report('a', 'succeeded', { state: 'exited', exitCode: 0, ...STARTED })
  assert.equal(statesOf('a'), ['TASK_STARTING', 'TASK_RUNNING', 'TASK_FINISHED'])
})

test('a killed task becomes TASK_KILLED, even before it has a pod', async () => {
  const { world, backend, launch, statesOf, request, task, report } = start()
  await launch(command('a'))
  await launch(command('b'))
  await backend.kill(request(), task('b'), {})
  assert.equal(statesOf('b'), ['TASK_KILLED'])
  world.settle()
  report('a', 'running', STARTED)
  await backend.kill(request(), task('a'), {})
  assert.equal(statesOf('a'), ['TASK_STARTING', 'TASK_RUNNING'])
  world.settle()
  assert.equal(statesOf('a'), ['TASK_STARTING', 'TASK_RUNNING', 'TASK_KILLED'])
})

test("the kill policy of a KILL call overrides the task's grace period", async () => {
  const { world, backend, launch, request, task, report, podOf } = start()
  await launch(command('a', { kill_policy: { grace_period: { nanoseconds: 60_000_000_000 } } }))
  world.settle()
  report('a', 'running', STARTED)
  await backend.kill(request(), task('a'), { grace_period: { nanoseconds: '1500000000' } })
  assert.equal([podOf('a').desired, podOf('a').stopGraceMs], ['stopped', 1_500])
})

test('acknowledgements are idempotent, and a forgotten task is retained only for its logs', async () => {
  const { world, backend, launch, request, task, report, acknowledge } = start()
  await launch(command('a'))
  world.settle()
  report('a', 'running', STARTED)
  const stale = task('a')
  await acknowledge('a')
  assert.is(task('a').acknowledgedCount, 2)
  await backend.acknowledge(request(), stale)
  assert.is(task('a').acknowledgedCount, 2, 'a repeated acknowledgement changes nothing')
  report('a', 'succeeded', { state: 'exited', exitCode: 0, ...STARTED })
  world.settle()
  await acknowledge('a')
  await backend.forget(request(), task('a'))
  assert.is(backend.find(world.log.state, 'f1', 'a'), null)
  assert.equal(backend.tasksOf(world.log.state, 'f1'), [])
  assert.is(world.log.state.workloads.get('f1/a')?.batch?.end?.as, 'succeeded')
})

test('the last 50 forgotten tasks of a framework are retained', async () => {
  const { world, backend, launch, request, task, report } = start()
  for (let number = 1; number <= 52; number++) {
    const id = `t${number}`
    await launch(command(id))
    world.settle()
    report(id, 'succeeded', { state: 'exited', exitCode: 0, ...STARTED })
    await backend.forget(request(), task(id))
  }
  const names = [...world.log.state.workloads.keys()]
  assert.is(names.length, 50)
  assert.not.ok(names.includes('f1/t1') || names.includes('f1/t2'), 'the oldest are gone')
})

test('a task id may be reused once its task is forgotten', async () => {
  const { world, backend, launch, request, task, report, statesOf } = start()
  await launch(command('a'))
  world.settle()
  report('a', 'succeeded', { state: 'exited', exitCode: 0, ...STARTED })
  await launch(command('a')).then(
    () => assert.unreachable('the task exists'),
    thrown => assert.match(thrown.message, 'exists already'),
  )
  await backend.forget(request(), task('a'))
  await launch(command('a'))
  assert.equal(statesOf('a'), [])
  world.settle()
  report('a', 'running', STARTED)
  assert.equal(statesOf('a'), ['TASK_STARTING', 'TASK_RUNNING'])
})

test('an unschedulable task is lost after 20 s, and never starts later', async () => {
  const { world, launch, statesOf, pass, acknowledge, podOf } = start()
  await launch(command('a', { agent_id: { value: 'peer-gone' } }))
  world.settle()
  assert.equal(statesOf('a'), [])
  pass(20_000)
  assert.equal(statesOf('a'), ['TASK_LOST'])
  await acknowledge('a')
  assert.ok(world.log.state.workloads.get('f1/a')?.stopped, 'no pod starts later')
  assert.is(podOf('a'), undefined)
})

const ASH = 'peer-ash' as NodeId

/** Starts a task, and declares its node dead. */
const cutOff = async (capabilities: readonly string[] = []) => {
  const setup = start({ id: { value: 'f1' }, capabilities: capabilities.map(type => ({ type })) })
  const { world, launch, report } = setup
  await launch(command('a'))
  world.settle()
  report('a', 'running', STARTED)
  world.log.commit({ type: 'node/Verdict', id: ASH, state: 'dead', reason: 'silent', atMs: AT_MS })
  world.settle()
  const returns = () => {
    world.log.commit({ type: 'node/Verdict', id: ASH, state: 'alive', reason: 'back', atMs: AT_MS })
    world.settle()
  }
  return { ...setup, returns }
}

test('a task on a dead node is lost, and does not run again when the node returns', async () => {
  const { world, statesOf, acknowledge, returns, podOf } = await cutOff()
  assert.equal(statesOf('a'), ['TASK_STARTING', 'TASK_RUNNING', 'TASK_LOST'])
  await acknowledge('a')
  returns()
  assert.equal(statesOf('a'), ['TASK_STARTING', 'TASK_RUNNING', 'TASK_LOST'])
  assert.is(podOf('a').state, 'stopped')
  assert.is(world.log.state.pods.size, 1, 'no replacement pod is created')
})

test('a task keeps running when its node returns before the loss is acknowledged', async () => {
  const { world, statesOf, returns } = await cutOff()
  returns()
  assert.equal(statesOf('a'), ['TASK_STARTING', 'TASK_RUNNING'])
  assert.is(world.log.state.pods.size, 1, 'it is the same pod')
})

test('a task that its node has stopped is not restarted, even while its framework is disconnected', async () => {
  const { world, launch, report, statesOf } = start()
  await launch(command('a'))
  world.settle()
  report('a', 'running', STARTED)
  report('a', 'stopped', STARTED, { reason: 'moved off drained node ash' })
  world.settle()
  assert.is(world.log.state.pods.size, 1, 'no replacement pod is created')
  assert.is(statesOf('a').at(-1), 'TASK_LOST')
})

test('a partition-aware framework gets TASK_UNREACHABLE, TASK_RUNNING and TASK_GONE', async () => {
  const { world, statesOf, acknowledge, returns } = await cutOff(['PARTITION_AWARE'])
  const states = ['TASK_STARTING', 'TASK_RUNNING', 'TASK_UNREACHABLE']
  assert.equal(statesOf('a'), states)
  await acknowledge('a')
  returns()
  assert.equal(statesOf('a'), [...states, 'TASK_RUNNING'])
  await acknowledge('a')
  world.log.commit({ type: 'node/Leave', id: ASH, atMs: AT_MS })
  world.settle()
  assert.equal(statesOf('a'), [...states, 'TASK_RUNNING', 'TASK_GONE'])
  await acknowledge('a')
  assert.ok(world.log.state.workloads.get('f1/a')?.stopped, 'no replacement pod is created')
})

test('a task whose max_completion_time expires before it starts fails with that reason', async () => {
  const { launch, world, report, task } = start()
  await launch(command('a', { max_completion_time: { nanoseconds: 1_000_000 } }))
  world.settle()
  const { log } = world
  const commit = log.commit
  log.commit = entry => commit({ ...entry, atMs: AT_MS + 1_000 })
  report('a', 'failed', { state: 'waiting', runtimeId: null })
  assert.is(task('a').statuses.at(-1)!.reason, 'REASON_MAX_COMPLETION_TIME_REACHED')
})

test('a task group is one pod, which keeps running when one of its tasks finishes', async () => {
  const { world, backend, launch, report, statesOf, podOf, acknowledge, request, task } = start()
  await launch(command('a'), command('b'))
  world.settle()
  assert.is(world.log.state.workloads.size, 1)
  report('a', 'running', STARTED)
  assert.equal(statesOf('b'), ['TASK_STARTING', 'TASK_RUNNING'])
  const [first, second] = podOf('a').containers
  const ended = { ...first!, state: 'exited', exitCode: 0 } as const
  world.report({ id: podOf('a').id, containers: [ended, second!] })
  assert.equal(statesOf('a').at(-1), 'TASK_FINISHED')
  await acknowledge('a')
  await backend.forget(request(), task('a'))
  world.settle()
  assert.equal(statesOf('b'), ['TASK_STARTING', 'TASK_RUNNING'])
  assert.is(podOf('a').desired, 'running')
  world.report({ id: podOf('a').id, containers: [ended, { ...ended, name: 'b' }] })
  await acknowledge('b')
  await backend.forget(request(), task('b'))
  world.settle()
  assert.is(podOf('a').desired, 'running', 'the pod is not stopped before its node reports the result')
  assert.equal(backend.tasksOf(world.log.state, 'f1'), [])
})

test('removing a framework stops its tasks', async () => {
  const { world, launch, report, leave, podOf } = start()
  await launch(command('a'))
  world.settle()
  report('a', 'running', STARTED)
  await leave()
  assert.is(world.log.state.workloads.size, 0)
  assert.is(podOf('a').desired, 'stopped')
})

test('launches in one transaction are one log entry', async () => {
  const { world, backend, deps, request, subscribe } = start()
  await subscribe()
  const before = world.log.state.index
  const whole = request()
  await deps.gateway.transaction(
    { requestId: 'all', timeoutMs: 1_000, by: { who: 'local', from: null } },
    async () => {
      for (const id of ['a', 'b', 'c']) await backend.launch(whole, { id: { value: 'f1' } }, [command(id)])
    },
  )
  assert.is(world.log.state.index, before + 1)
  assert.is(world.log.state.workloads.size, 3)
})

test('a health change produces a status update', async () => {
  const { launch, world, report, task, acknowledge } = start()
  await launch(command('a', { health_check: { command: { value: 'true' } } }))
  world.settle()
  const healthOf = () => task('a').statuses.map(({ healthy }) => healthy)
  report('a', 'running', STARTED, { health: 'starting' })
  assert.equal(healthOf(), [undefined, undefined])
  report('a', 'running', STARTED, { health: 'healthy' })
  assert.equal(healthOf(), [undefined, undefined, true])
  await acknowledge('a')
  report('a', 'running', STARTED, { health: 'unhealthy' })
  assert.equal(healthOf(), [undefined, undefined, true, false])
  report('a', 'running', STARTED, { health: 'healthy' })
  assert.equal(
    healthOf(),
    [undefined, undefined, true],
    'an unacknowledged change that has reverted is dropped',
  )
  report('a', 'failed', { ...STARTED, state: 'exited', exitCode: 1 }, { health: 'unhealthy' })
  assert.equal(task('a').statuses.at(-1)!.state, 'TASK_FAILED')
  assert.is(task('a').statuses.length, 4)
})

test('each status includes the check result', async () => {
  const { launch, world, report, task, acknowledge } = start()
  await launch(command('a', { check: { type: 'TCP', tcp: { port: 31_000 } } }))
  world.settle()
  const resultsOf = () => task('a').statuses.map(({ check_status }) => check_status)
  const [none, passed, failed] = [{}, { succeeded: true }, { succeeded: false }].map(tcp => ({
    type: 'TCP',
    tcp,
  }))
  report('a', 'running', { ...STARTED, ready: true })
  assert.equal(resultsOf(), [none, none, passed])
  await acknowledge('a')
  report('a', 'running', { ...STARTED, ready: false })
  assert.equal(resultsOf(), [none, none, passed, failed])
  await acknowledge('a')
  assert.is(task('a').acknowledgedCount, 4)
  report('a', 'succeeded', { ...STARTED, state: 'exited', exitCode: 0, ready: false })
  assert.equal(resultsOf(), [none, none, passed, failed, failed])
})

test('a host command gets its sandbox directory and its arguments', async () => {
  const { launch, world } = start()
  const value = 'echo "$MESOS_SANDBOX|$MESOS_DIRECTORY|$MESOS_TASK_ID"'
  await launch(command('line', { command: { value } }))
  await launch(
    command('words', { command: { shell: false, value: 'echo', arguments: ['echo', 'a b', '$PWD'] } }),
  )
  const outputOf = (name: string): string => {
    const {
      entrypoint = [],
      command: words,
      env,
    } = world.log.state.workloads.get(`f1/${name}`)!.spec.pod.containers[0]!
    const [program = '', ...rest] = [...entrypoint, ...words]
    return execFileSync(program, rest, { cwd: '/usr', env: { PATH: process.env.PATH, ...env } }).toString()
  }
  assert.is(outputOf('line'), '/usr|/usr|line\n')
  assert.is(outputOf('words'), 'a b $PWD\n')
})

test('the workload backend does not run tasks with a custom executor', () => {
  const { backend } = start()
  assert.ok(backend.canRun(command('a')))
  assert.ok(backend.canRun({ container: { type: 'DOCKER', docker: { image: 'a' } } }))
  assert.ok(backend.canRun(command('a', { executor: { type: 'DEFAULT', executor_id: { value: 'e' } } })))
  assert.not.ok(
    backend.canRun({ executor: { executor_id: { value: 'e' }, command: { value: './executor' } } }),
  )
})

test.run()
