/** The secondary indexes of the pod table, and the cached sums of each node's requests. */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { podsOfSlot, podsOfSlotKey } from '../../../../scheduler/index.ts'
import { reservedOn } from '../../../../scheduler/rules/nodes/capacity.ts'
import { requestsOnNode, tablesOf, updatePod } from '../../../../scheduler/state/tables.ts'
import { actions, startCluster } from '../arbitrary.ts'
import { World } from '../fixtures.ts'

const assertSums = ({ state }: World): void => {
  for (const node of state.nodes.values())
    assert.equal(requestsOnNode(tablesOf(state), node.id), reservedOn(state, node))
}

test('the slot index and the cached sums always equal a scan of the pods', () => {
  fc.assert(
    fc.property(fc.array(actions, { minLength: 10, maxLength: 60 }), list => {
      const world = startCluster(new World())
      for (const { run } of list) {
        run(world)
        assertSums(world)
        for (const { workload, slot } of world.pods())
          assert.equal(
            podsOfSlot(world.state, workload, slot),
            world.pods(workload).filter(pod => pod.slot === slot),
          )
      }
    }),
    { numRuns: 50, seed: 3 },
  )
})

test('a cached sum follows new, changed and terminated pods', () => {
  const world = new World().init('ash')
  for (const [name, cpuMillis] of Object.entries({ a: 100, b: 200, c: 300 })) {
    world.apply({ name, count: 1 }, { resources: { cpuMillis, memoryBytes: 1 } }).settle()
    assertSums(world)
  }
  updatePod(tablesOf(world.state), { ...world.slot('b.1'), resources: { cpuMillis: 700, memoryBytes: 2 } })
  assertSums(world)
  assertSums(world.report(world.slot('a.1'), { state: 'failed' }))
})

test('a slot is found only by its exact key', () => {
  const world = new World().init('ash').apply({ count: 2 }).settle()
  assert.equal(podsOfSlotKey(world.state, 'web.2'), [world.slot('web.2')])
  for (const key of ['', 'web', 'web2', 'web.', '.2', 'web.02', 'web. 2', 'web.2.0', 'web.0x2', 'web.3'])
    assert.equal(podsOfSlotKey(world.state, key), [], key)
})

test.run()
