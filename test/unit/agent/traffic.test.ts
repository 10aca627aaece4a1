import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { steadyBehavior } from '../../../node/runtime/fake/host.ts'
import type { PodId } from '../../../scheduler/index.ts'
import { AgentWorld, workloadSpec } from '../../harness/agent-world.ts'

/** A pod whose connections drain until `end` is called. */
const busyPod = async (behaviorOf?: ConstructorParameters<typeof AgentWorld>[0]) => {
  const world = new AgentWorld(behaviorOf)
  const { promise, resolve: end } = Promise.withResolvers<void>()
  const drained: PodId[] = []
  world.endTraffic = pod => {
    drained.push(pod.id)
    return promise
  }
  world.must({ type: 'workload/Apply', spec: workloadSpec(), checkIndex: null })
  world.boot()
  const id = world.assign('web')
  await world.run(500)
  return { world, id, end, drained }
}

test('a stopping container runs until its connections have drained', async () => {
  const { world, id, end, drained } = await busyPod()
  world.stopPod(id)
  await world.run(3_000)
  assert.equal(drained, [id], 'draining is requested once')
  assert.equal(world.containers(), ['web.1/main running'])
  assert.is(world.pod(id).state, 'stopping')
  assert.is(world.pod(id).containers[0]?.state, 'running')
  end()
  await world.run(200)
  assert.is(world.pod(id).state, 'stopped')
  assert.equal(world.containers(), [])
})

test('a stop with its own grace period limits the draining', async () => {
  const { world, id } = await busyPod()
  world.stopPod(id, 300)
  await world.run(200)
  assert.equal(world.containers(), ['web.1/main running'])
  await world.run(300)
  assert.is(world.pod(id).state, 'stopped')
})

test('draining is cut short when the container exits or the pod is lost', async () => {
  const ended = await busyPod()
  ended.world.stopPod(ended.id)
  await ended.world.run(200)
  ended.world.host.kill(ended.world.host.containers()[0]!.state.key, 0)
  await ended.world.run(200)
  assert.is(ended.world.pod(ended.id).state, 'stopped')

  const { world, id } = await busyPod()
  world.stopPod(id)
  await world.run(200)
  world.must({ type: 'node/Verdict', id: world.pod(id).node, state: 'dead', reason: 'silent' })
  const basedOnIndex = world.log.state().index
  world.must({
    type: 'plan/Apply',
    plan: { basedOnIndex, changes: [{ type: 'lose', pod: id, reason: 'dead' }] },
  })
  await world.run(200)
  assert.is(world.pod(id).state, 'lost')
  assert.equal(world.containers(), [])
})

test('a restarted node continues to drain a stopping pod', async () => {
  const { world, id, end } = await busyPod()
  world.stopPod(id)
  await world.run(200)
  world.kill()
  world.boot()
  await world.run(1_000)
  assert.equal(world.containers(), ['web.1/main running'])
  end()
  await world.run(200)
  assert.is(world.pod(id).state, 'stopped')
})

test('a pod that does not run is stopped at once', async () => {
  const failure = { at: 'start', code: 'E_IMAGE_MISSING', message: 'The image is not there.' } as const
  const { world, id, drained } = await busyPod(() => ({ ...steadyBehavior, failure }))
  world.stopPod(id)
  await world.run(200)
  assert.is(world.pod(id).state, 'stopped')
  assert.equal(drained, [])
})

test.run()
