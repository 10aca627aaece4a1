// Start failures on all nodes are blamed on the workload. Start failures on a single node are blamed on the node.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { startFailuresOf } from '../../../../node/control/health/cluster-health.ts'
import { id, World } from '../../scheduler/fixtures.ts'

const failuresOn = (world: World, name = 'ash'): readonly string[] =>
  startFailuresOf(world.state, world.nowMs).get(id(name)) ?? []

/** Three pods run, one on each node. The one on ash has failed after `ranMs`. */
const world = (ranMs: number): World => {
  const all = new World().init('ash', 'birch', 'cedar').apply().settle()
  const pod = all.running().find(({ node }) => node === id('ash'))
  assert.ok(pod)
  all.wait(ranMs)
  return all.report(pod, { state: 'failed', reason: 'exit code 127' })
}

test('a pod that fails at startup while other replicas run counts against its node', () => {
  const all = world(1_000)
  assert.equal(failuresOn(all), ['web'])
  assert.equal(failuresOn(all, 'birch'), [])
  all.wait(600_000)
  assert.equal(failuresOn(all), [], 'the failure has expired')
})

test('a pod that ran for a minute before it failed does not count against its node', () => {
  assert.equal(failuresOn(world(60_000)), [])
})

test('a workload that fails on all nodes counts against no node', () => {
  const all = new World().init('ash', 'birch', 'cedar').apply()
  all.step()
  all.obey(() => 'failed')
  for (const name of ['ash', 'birch', 'cedar']) assert.equal(failuresOn(all, name), [])
})

test('a crash-looping pod counts against its node until it is healthy', () => {
  const all = new World().init('ash', 'birch', 'cedar').apply().settle()
  const pod = all.running().find(({ node }) => node === id('ash'))
  assert.ok(pod)
  all.report(pod, { state: 'running', health: 'unhealthy', restarts: 2 })
  assert.equal(failuresOn(all), [])
  all.report(pod, { state: 'running', health: 'unhealthy', restarts: 3 })
  assert.equal(failuresOn(all), ['web'])
  all.report(pod, { state: 'running', health: 'healthy', restarts: 3 })
  assert.equal(failuresOn(all), [])
})

test('a node is not blamed if another pod of the workload runs on it', () => {
  const all = new World().init('ash', 'birch').apply({ count: 4 }).settle()
  const [pod] = all.running().filter(({ node }) => node === id('ash'))
  assert.ok(pod)
  all.report(pod, { state: 'failed', reason: 'exit code 127' })
  assert.equal(failuresOn(all), [])
})

test.run()
