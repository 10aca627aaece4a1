/** The Progressing condition of a Deployment whose new pods are slow to become ready. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { deploymentStatus } from '../../../../../node/dialects/kubernetes/kinds/controllers/deployments/status.ts'
import { World } from '../../../scheduler/fixtures.ts'

const update = {
  parallelism: 1,
  order: 'start-first',
  onFailure: 'wait',
  progressDeadlineMs: 30_000,
} as const

const progressing = ({ state, nowMs }: World): readonly unknown[] => {
  const workload = state.workloads.get('web')!
  const metadata = { name: 'web' }
  const object = { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { replicas: 2 } }
  const { conditions } = deploymentStatus({ state, workload, object, nowMs })
  const found = (conditions as readonly JsonMap[]).find(({ type }) => type === 'Progressing')
  return [found?.status, found?.reason]
}

test('a Deployment reports ProgressDeadlineExceeded until a new pod is ready, and then continues', () => {
  const world = new World().init('ash', 'birch').apply({ count: 2, update }, { image: 'old' }).settle()
  assert.equal(progressing(world), ['True', 'NewReplicaSetAvailable'])
  world.apply({ count: 2, update }, { image: 'new' }).step()
  const start = (): void => {
    const pod = world.live().find(({ state }) => state === 'assigned')!
    world.report(pod, { state: 'running', health: 'starting' })
  }
  start()
  world.wait(29_000)
  world.step()
  assert.equal(progressing(world), ['True', 'ReplicaSetUpdated'])
  world.wait(6_000)
  const before = world.state.index
  world.step()
  assert.ok(world.state.index > before, 'the state changes, so watchers are notified')
  assert.equal(progressing(world), ['False', 'ProgressDeadlineExceeded'])
  world.obey()
  world.wait(5_000)
  while (world.step());
  assert.equal(progressing(world), ['True', 'ReplicaSetUpdated'], 'the deadline restarts for the next pod')
  world.settle()
  assert.equal(progressing(world), ['True', 'NewReplicaSetAvailable'])
  assert.is(world.state.workloads.get('web')!.rollout?.state, 'done')
})

test.run()
