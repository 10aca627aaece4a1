import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { AgentWorld, containerSpec, workloadSpec } from '../../harness/agent-world.ts'

const spec = workloadSpec({
  count: 1,
  pod: { labels: {}, containers: [containerSpec()], keepContainers: true },
})

/** A pod that was started and stopped. */
const stoppedOnce = async () => {
  const world = new AgentWorld()
  world.must({ type: 'workload/Apply', spec, checkIndex: null })
  world.boot()
  const first = world.assign('web')
  await world.run(200)
  world.stopPod(first)
  await world.run(200)
  return { world, first }
}

test('with keepContainers, a stopped pod retains its container and reports the exit code', async () => {
  const { world, first } = await stoppedOnce()
  const { state, containers } = world.pod(first)
  assert.equal([state, containers[0]?.state, containers[0]?.exitCode], ['stopped', 'exited', 143])
  await world.run(60_000)
  assert.equal(world.containers(), ['web.1/main exited'], 'no sweep removes it')
})

test('the next pod reuses the container of the previous pod', async () => {
  const { world, first } = await stoppedOnce()
  const second = world.assign('web')
  await world.run(200)
  const [container] = world.host.containers()
  assert.equal([container?.state.key.pod, container?.state.state], [first, 'running'])
  assert.equal([world.pod(second).state, world.pod(second).restarts], ['running', 0])
  assert.is.not(world.pod(second).containers[0]?.runtimeId, world.pod(first).containers[0]?.runtimeId)
})

test('an exit of a reused container counts for the current pod, even after a node restart', async () => {
  const { world, first } = await stoppedOnce()
  const second = world.assign('web')
  await world.run(200)
  world.kill()
  world.boot()
  await world.run(200)
  const [container] = world.host.containers()
  world.host.kill(container!.state.key, 3)
  await world.run(2_000)
  assert.equal([world.pod(second).state, world.pod(second).restarts], ['running', 1])
  assert.equal([world.pod(first).state, world.pod(first).restarts], ['stopped', 0])
})

test('a retained container is removed with its workload', async () => {
  const { world } = await stoppedOnce()
  world.must({ type: 'workload/Remove', name: 'web' })
  await world.run(200)
  assert.equal(world.containers(), [])
})

test('a retained container is removed once a pod with another template replaces it', async () => {
  const { world } = await stoppedOnce()
  const pod = { ...spec.pod, containers: [containerSpec({ command: ['other'] })] }
  world.must({ type: 'workload/Apply', spec: { ...spec, pod }, checkIndex: null })
  const next = world.assign('web')
  await world.run(200)
  assert.equal(
    world.host.containers().map(({ state }) => state.key.pod),
    [next],
  )
})

test.run()
