/** Launching tasks in executors, also concurrently. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { executorTasks } from '../../../../../node/dialects/mesos/executor/tasks.ts'
import { FRAMEWORK_KIND, frameworkName } from '../../../../../node/dialects/mesos/model/frameworks.ts'
import { closeWorlds, FRAMEWORK, scalar, start, taskNamed } from './world.ts'

const test = suite('launches in executors')
test.after.each(closeWorlds)

test('a task launches in an existing executor whose node is briefly unreachable', async () => {
  const { deps, launch, request, task } = await start(['ash', 'birch'])
  await launch(taskNamed('one', 'peer-birch'))
  const peers = { ...deps.peers, forward: () => Promise.reject(new Error('unreachable')) }
  await executorTasks({ ...deps, peers }).launch(request(), FRAMEWORK, [taskNamed('two', 'peer-birch')])
  assert.equal(task('two').statuses, [])
})

test('no executor starts for a framework that was removed while its launch waited', async () => {
  const { world, deps, launch, request } = await start()
  const launched = Promise.allSettled([launch(taskNamed('one'))])
  await deps.operations.store(FRAMEWORK_KIND).remove(request(), frameworkName('fw-1'))
  await launched
  assert.equal([...world.log.state.workloads.keys()], [])
})

test('the tasks of one call share one request to their agent', async () => {
  const { deps, request } = await start(['ash', 'birch'])
  let count = 0
  const forward: typeof deps.peers.forward = (...call) => {
    count++
    return deps.peers.forward(...call)
  }
  const backend = executorTasks({ ...deps, peers: { ...deps.peers, forward } })
  const call = request()
  await Promise.all(
    ['one', 'two', 'three'].map(id =>
      backend.launch({ ...call, requestId: id }, FRAMEWORK, [taskNamed(id, 'peer-birch')]),
    ),
  )
  assert.is(count, 1)
})

const smallTask = (id: string, agent?: string) => ({
  ...taskNamed(id, agent),
  resources: [scalar('cpus', 0.01)],
})

test('concurrent launches share one executor, which reserves resources for all of them', async () => {
  const { world, launch } = await start()
  const launches = []
  for (let number = 0; number < 80; number++) {
    launches.push(launch(smallTask(`t${number}`)))
    // Staggers the launches, so that each starts at a different step of the earlier ones.
    await null
  }
  assert.equal([...new Set((await Promise.all(launches)).flat())], ['fw-1/minimal'])
  world.settle()
  assert.equal(
    [...world.log.state.pods.values()].map(({ resources }) => resources.cpuMillis),
    [900],
  )
})

test('an executor starts on many agents at the same time', async () => {
  const names = Array.from({ length: 12 }, (_, number) => `node${number}`)
  const { launch } = await start(names)
  const executors = await Promise.all(names.map(name => launch(smallTask(name, `peer-${name}`))))
  assert.is(new Set(executors.flat()).size, names.length)
})

test('a rejected task does not prevent concurrent tasks from launching', async () => {
  const { world, launch } = await start()
  await launch(smallTask('first'))
  world.settle()
  const large = { ...taskNamed('large'), resources: [scalar('cpus', 100)] }
  const tasks = [smallTask('one'), smallTask('two'), large, smallTask('first'), smallTask('three')]
  const results = await Promise.allSettled(tasks.map(task => launch(task)))
  assert.equal(
    results.map(({ status }) => status),
    ['fulfilled', 'fulfilled', 'rejected', 'rejected', 'fulfilled'],
  )
})

test.run()
