/**
 * Self-fencing: a node that loses contact with the cluster stops its pods that have a lease, and starts none of them.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isEnded } from '../../../scheduler/index.ts'
import { AgentWorld, workloadSpec } from '../../harness/agent-world.ts'

const started = async () => {
  const world = new AgentWorld()
  const unreachable = { stopAfterMs: 5_000 }
  world.must({ type: 'workload/Apply', spec: workloadSpec({ name: 'db', unreachable }), checkIndex: null })
  world.must({ type: 'workload/Apply', spec: workloadSpec({ name: 'web' }), checkIndex: null })
  const db = world.assign('db')
  world.assign('web')
  world.boot()
  await world.run(2_000)
  assert.equal(world.containers(), ['db.1/main running', 'web.1/main running'])
  return { world, db }
}

test('a pod with a lease stops when its node has no contact for that long, and other pods keep running', async () => {
  const { world, db } = await started()
  world.log.isReachable = false
  await world.run(3_500)
  assert.equal(world.containers(), ['db.1/main running', 'web.1/main running'])
  await world.run(1_600)
  assert.equal(world.containers(), ['web.1/main running'])
  await world.run(60_000)
  assert.equal(world.containers(), ['web.1/main running'], 'the pod is not restarted')
  assert.not.ok(isEnded(world.pod(db).state), 'the cluster does not know yet')
  world.log.isReachable = true
  await world.run(5_000)
  assert.is(world.pod(db).state, 'stopped')
  assert.is(world.pod(db).reason, 'its node had no contact with the cluster for 5 s')
  assert.equal(world.containers(), ['web.1/main running'])
})

test('a short loss of contact stops nothing', async () => {
  const { world, db } = await started()
  for (let loss = 0; loss < 5; loss++) {
    world.log.isReachable = false
    await world.run(3_000)
    world.log.isReachable = true
    await world.run(1_500)
  }
  assert.is(world.pod(db).state, 'running')
  assert.is(world.pod(db).restarts, 0)
})

test('a node that is declared dead stops its pods with a lease', async () => {
  const { world } = await started()
  const { id } = [...world.log.state().nodes.values()][0]!
  world.must({ type: 'node/Verdict', id, state: 'dead', reason: 'no answer' })
  await world.run(6_000)
  assert.equal(world.containers(), ['web.1/main running'])
})

test('a pod with a lease starts only when there is contact', async () => {
  const { world } = await started()
  world.log.isReachable = false
  await world.run(6_000)
  const second = world.assign('db', 2)
  await world.run(10_000)
  assert.equal(world.containers(), ['web.1/main running'])
  world.log.isReachable = true
  await world.run(3_000)
  assert.is(world.pod(second).state, 'running')
})

test.run()
