/** How the agent handles a pod's history: older templates during an update, and the reasons of earlier failures. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { tablesOf } from '../../../scheduler/state/tables.ts'
import { AgentWorld, containerSpec, workloadSpec } from '../../harness/agent-world.ts'

const check = {
  type: 'tcp',
  port: 'http',
  intervalMs: 1_000,
  timeoutMs: 500,
  startPeriodMs: 0,
  threshold: 3,
} as const

const httpPort = { name: 'http', container: 0, host: null, protocol: 'tcp' } as const
const checked = { pod: { labels: {}, containers: [containerSpec({ ports: [httpPort], health: check })] } }

const worldWith = (over: Parameters<typeof workloadSpec>[0] = {}) => {
  const world = new AgentWorld()
  world.must({ type: 'workload/Apply', spec: workloadSpec(over), checkIndex: null })
  return world
}

test('during an update, a restarted node checks and restarts old pods with their own template', async () => {
  const world = worldWith(checked)
  world.boot()
  const id = world.assign('web')
  await world.run(500)
  assert.is(world.pod(id).health, 'healthy')
  const newer = [containerSpec({ command: ['serve', '--newer'] })]
  const spec = workloadSpec({ pod: { labels: {}, containers: newer } })
  world.must({ type: 'workload/Apply', spec, checkIndex: null })
  world.kill()
  world.boot()
  await world.run(200)
  assert.equal(world.containers(), ['web.1/main running'])
  assert.is(world.pod(id).health, 'healthy')
  assert.is(world.pod(id).restarts, 0)
  world.host.kill(world.host.containers()[0]!.state.key, 1)
  await world.run(2_000)
  const pod = world.pod(id)
  assert.is(pod.generation, 1)
  assert.is(pod.restarts, 1)
  assert.is(pod.health, 'healthy', 'the new run was checked again')
  assert.equal(world.host.containers()[0]?.run.spec.command, ['serve'])
})

test('a failure is reported as "last run" after the restart, and cleared once the pod is stable', async () => {
  const world = worldWith()
  world.boot()
  const id = world.assign('web')
  await world.run(500)
  world.host.kill(world.host.containers()[0]!.state.key, 7)
  await world.run(500)
  assert.is(world.pod(id).reason, 'exited with code 7; retrying after 1 s')
  await world.run(1_500)
  assert.is(world.pod(id).reason, 'last run: exited with code 7')
  await world.run(9_000)
  assert.is(world.pod(id).reason, null)
})

test('the reason for stopping a pod takes precedence over its last failure', async () => {
  const world = worldWith()
  world.boot()
  const id = world.assign('web')
  await world.run(500)
  world.host.kill(world.host.containers()[0]!.state.key, 7)
  await world.run(500)
  world.stopPod(id)
  await world.run(500)
  assert.is(world.pod(id).state, 'stopped')
  assert.is(world.pod(id).reason, 'scale')
})

test('a restarted node terminates a pod whose workload was removed while the node was down', async () => {
  const world = worldWith()
  world.boot()
  const id = world.assign('web')
  await world.run(500)
  world.kill()
  world.must({ type: 'workload/Remove', name: 'web' })
  world.boot()
  await world.run(60_000)
  assert.equal(world.containers(), [])
  assert.is(
    world.log.state().pods.get(id)?.state,
    undefined,
    'the row is deleted when the pod has terminated',
  )
})

test('a pod that is adopted without its template is reported as running, and can be stopped', async () => {
  const world = worldWith()
  world.boot()
  const id = world.assign('web')
  await world.run(500)
  world.kill()
  const { workloads } = tablesOf(world.log.state())
  workloads.set('web', { ...workloads.get('web')!, generation: 2, past: [] })
  world.boot()
  await world.run(500)
  assert.is(world.pod(id).containers[0]?.state, 'running')
  world.stopPod(id)
  await world.run(60_000)
  assert.is(world.pod(id).state, 'stopped')
})

test.run()
