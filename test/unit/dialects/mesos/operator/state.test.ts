/** The cluster's state in the v1 operator API and in the legacy endpoints. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type JsonMap, mapOf } from '../../../../../node/api/manifests/json.ts'
import { spec } from '../../../../harness/api/world.ts'
import { command } from '../tasks/world.ts'
import { operatorWorld } from './world.ts'

const listOf = (value: unknown): readonly JsonMap[] => value as readonly JsonMap[]

const withTasks = async () => {
  const cluster = await operatorWorld()
  const ports = { name: 'ports', type: 'RANGES', ranges: { range: [{ begin: 31_001, end: 31_002 }] } }
  const cpus = { name: 'cpus', type: 'SCALAR', scalar: { value: 0.1 } }
  await cluster.launch(command('t1', { resources: [cpus, ports] }))
  await cluster.launch(command('t2'))
  cluster.world.settle()
  cluster.report('t1', 'running')
  cluster.report('t2', 'succeeded', { exitCode: 0, state: 'exited' })
  return cluster
}

test('GET_STATE has agents, frameworks and tasks', async () => {
  const { call } = await withTasks()
  const { type, get_state } = await call('GET_STATE')
  assert.is(type, 'GET_STATE')
  const { get_agents, get_frameworks, get_tasks } = mapOf(get_state)
  const agents = listOf(mapOf(get_agents).agents)
  assert.equal(
    agents.map(agent => mapOf(agent.agent_info).hostname),
    ['127.0.0.1', '127.0.0.2'],
  )
  assert.is(mapOf(listOf(mapOf(get_frameworks).frameworks)[0]?.framework_info).name, 'spark')
  const { tasks, completed_tasks } = mapOf(get_tasks)
  assert.equal(
    listOf(tasks).map(task => [task.name, task.state]),
    [['t1', 'TASK_RUNNING']],
  )
  assert.equal(
    listOf(completed_tasks).map(task => [task.name, task.state]),
    [['t2', 'TASK_FINISHED']],
  )
})

test('an acknowledged terminal task stays in completed_tasks', async () => {
  const { call, acknowledge, backend, request, task } = await withTasks()
  await acknowledge('t2')
  await backend.forget(request(), task('t2'))
  const { completed_tasks } = mapOf((await call('GET_TASKS')).get_tasks)
  assert.equal(
    listOf(completed_tasks).map(({ name }) => name),
    ['t2'],
  )
})

test('workloads from other APIs count as allocated on their agent', async () => {
  const { world, call } = await withTasks()
  world.apply(spec('web', { count: 2 }))
  world.settle()
  const { agents } = mapOf((await call('GET_AGENTS')).get_agents)
  const used = listOf(agents).flatMap(agent => listOf(agent.allocated_resources))
  const cpusOf = (role: string): number =>
    used
      .filter(each => each.name === 'cpus' && mapOf(each.allocation_info).role === role)
      .reduce((sum, each) => sum + Number(mapOf(each.scalar).value), 0)
  assert.is(cpusOf('*'), 0.2)
  assert.is(cpusOf('eng'), 0.1)
})

test('the legacy state has ids as strings and ports as a range string', async () => {
  const { get } = await withTasks()
  const state = await get('/master/state')
  assert.is(state.version, '1.11.0')
  assert.is(state.cluster, 'quartet')
  assert.equal(state.activated_slaves, 2)
  const [framework = {}] = listOf(state.frameworks)
  assert.is(framework.role, 'eng')
  const [task = {}] = listOf(framework.tasks)
  assert.is(task.slave_id, 'peer-ash')
  assert.equal(task.resources, { cpus: 0.1, gpus: 0, mem: 0, disk: 0, ports: '[31001-31002]' })
  assert.is(listOf(task.statuses).at(-1)?.state, 'TASK_RUNNING')
  const { slaves } = await get('/state-summary')
  assert.equal(
    listOf(slaves).map(agent => [agent.TASK_RUNNING, agent.TASK_FINISHED, agent.framework_ids]),
    [
      [1, 1, ['f1']],
      [0, 0, []],
    ],
  )
})

test('the task list can be filtered by task id and paginated', async () => {
  const { get } = await withTasks()
  const idsOf = async (query: Readonly<Record<string, string>>) =>
    listOf((await get('/master/tasks', query)).tasks).map(({ id }) => id)
  assert.equal(await idsOf({ task_id: 't1' }), ['t1'])
  assert.equal((await idsOf({})).length, 2)
  assert.equal((await idsOf({ limit: '-1' })).length, 2)
  assert.equal((await idsOf({ limit: '1', offset: '1' })).length, 1)
})

test.run()
