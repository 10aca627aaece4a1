/** What monitoring tools read: metrics, and what each agent runs. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type JsonMap, mapOf } from '../../../../../node/api/manifests/json.ts'
import { command } from '../tasks/world.ts'
import { operatorWorld } from './world.ts'

const withTask = async () => {
  const cluster = await operatorWorld()
  await cluster.launch(command('t1'))
  cluster.world.settle()
  cluster.report('t1', 'running')
  return cluster
}

test('metrics count agents, tasks and resources, for the master and for the agent', async () => {
  const { get, call } = await withTask()
  const metrics = await get('/metrics/snapshot')
  const expected = {
    'master/slaves_active': 2,
    'master/frameworks_disconnected': 1,
    'master/tasks_running': 1,
    'master/cpus_total': 8,
    'master/cpus_used': 0.1,
    'slave/tasks_running': 1,
    'slave/cpus_total': 4,
    'system/cpus_total': 4,
  }
  for (const [name, value] of Object.entries(expected)) assert.is(metrics[name], value, name)
  const listed = mapOf((await call('GET_METRICS')).get_metrics).metrics as readonly JsonMap[]
  assert.is(listed.find(({ name }) => name === 'master/tasks_running')?.value, 1)
})

test('an agent lists its tasks under their executors', async () => {
  const { get } = await withTask()
  const { id, version, frameworks } = await get('/slave(1)/state')
  assert.equal([id, version], ['peer-ash', '1.11.0'])
  const [framework = {}] = frameworks as readonly JsonMap[]
  const [executor = {}] = framework.executors as readonly JsonMap[]
  const [task = {}] = executor.tasks as readonly JsonMap[]
  assert.equal([executor.id, task.slave_id, task.state], ['t1', 'peer-ash', 'TASK_RUNNING'])
})

test('an agent reports the resource usage of its containers', async () => {
  const { get } = await withTask()
  const [container = {}] = (await get('/monitor/statistics')) as unknown as readonly JsonMap[]
  assert.equal([container.executor_id, container.framework_id], ['t1', 'f1'])
  assert.is(mapOf(container.statistics).mem_rss_bytes, 1e7)
  assert.is(mapOf(container.statistics).cpus_limit, 0.1)
})

test.run()
