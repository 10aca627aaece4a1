/** The format of offers depends on the framework's capabilities. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { executorTasks } from '../../../../../node/dialects/mesos/executor/tasks.ts'
import { FRAMEWORK_KIND, rowOf } from '../../../../../node/dialects/mesos/model/frameworks.ts'
import { viewOffer } from '../../../../../node/dialects/mesos/views/offers.ts'
import type { NodeId, Offer } from '../../../../../scheduler/index.ts'
import { operatorWorld } from '../operator/world.ts'
import { command } from '../tasks/world.ts'

const OFFER: Offer = {
  id: 'o1',
  framework: 'f1',
  role: 'eng',
  node: 'peer-ash' as NodeId,
  resources: { cpuMillis: 1_000, memoryBytes: 0 },
  atMs: 0,
}

const withCapabilities = (...types: readonly string[]): JsonMap => ({
  role: 'eng',
  capabilities: types.map(type => ({ type })),
})

test('only MULTI_ROLE frameworks get allocation_info in offers', async () => {
  const { world } = await operatorWorld()
  const offerFor = (info: JsonMap) => {
    const { allocation_info, resources } = viewOffer(world.log.state, OFFER, info)
    return [allocation_info, (resources as readonly JsonMap[])[0]]
  }
  const cpus = { name: 'cpus', type: 'SCALAR', scalar: { value: 1 } }
  const allocation_info = { role: 'eng' }
  assert.equal(offerFor(withCapabilities()), [undefined, { ...cpus, role: '*' }])
  assert.equal(offerFor(withCapabilities('RESERVATION_REFINEMENT')), [undefined, cpus])
  assert.equal(offerFor(withCapabilities('MULTI_ROLE')), [
    allocation_info,
    { ...cpus, role: '*', allocation_info },
  ])
})

test("an offer lists the framework's executors on its agent", async () => {
  const { world, deps, request } = await operatorWorld()
  const executorsOn = (node: string) =>
    viewOffer(world.log.state, { ...OFFER, node: node as NodeId }, withCapabilities()).executor_ids
  assert.equal(executorsOn('peer-ash'), [])
  const executor = { executor_id: { value: 'mine' }, command: { value: 'run-tasks' } }
  const backend = executorTasks({ ...deps, processAddress: async () => '127.0.0.1:1' } as never)
  const framework = { id: { value: 'f1' }, user: 'root', name: 'test' }
  await deps.operations.store(FRAMEWORK_KIND).put(request(), rowOf('f1', framework))
  await backend.launch(request(), framework, [{ ...command('t1'), executor }])
  assert.equal(executorsOn('peer-ash'), [{ value: 'mine' }])
  assert.equal(executorsOn('peer-birch'), [])
})

test.run()
