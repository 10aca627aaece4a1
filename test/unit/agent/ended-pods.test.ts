/** Which containers of terminated pods a node retains for their logs. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ENDED_PODS_KEPT_MAX, surplusPods } from '../../../node/agent/sweep.ts'
import type { ContainerState } from '../../../node/runtime/runtime.ts'
import type { Pod, PodId, State } from '../../../scheduler/index.ts'
import { AgentWorld, workloadSpec } from '../../harness/agent-world.ts'

test('a stopped pod of a batch keeps its container for the logs until the batch is removed', async () => {
  const world = new AgentWorld()
  world.must({ type: 'workload/Apply', spec: workloadSpec({ kind: 'batch' }), checkIndex: null })
  world.boot()
  const id = world.assign('web')
  await world.run(500)
  assert.equal(
    ['TUTTI_SLOT', 'TUTTI_INDEX', 'JOB_COMPLETION_INDEX'].map(
      name => world.host.containers()[0]?.run.env[name],
    ),
    ['1', '0', '0'],
  )
  world.stopPod(id)
  await world.run(500)
  assert.is(world.pod(id).state, 'stopped')
  assert.equal(world.containers(), ['web.1/main exited'])
  await world.run(60_000)
  assert.equal(world.containers(), ['web.1/main exited'], 'periodic sweeps do not remove it')
  world.must({ type: 'workload/Remove', name: 'web' })
  await world.run(200)
  assert.equal(world.containers(), [])
})

test('a batch that is removed while it runs leaves no container', async () => {
  const world = new AgentWorld()
  world.must({ type: 'workload/Apply', spec: workloadSpec({ kind: 'batch' }), checkIndex: null })
  world.boot()
  world.assign('web')
  await world.run(500)
  world.must({ type: 'workload/Remove', name: 'web' })
  await world.run(1_000)
  assert.equal(world.containers(), [])
})

test('beyond the limit, the pods that terminated first lose their logs', () => {
  const rows = Array.from({ length: ENDED_PODS_KEPT_MAX + 3 }, (_, at) => {
    const pod = { id: `p${at}`, state: at === 0 ? 'running' : 'failed', stateChangedAtMs: at }
    return [pod.id as PodId, pod as Pod] as const
  })
  const found = rows.map(([pod]) => ({ key: { pod, container: 'main' } }) as unknown as ContainerState)
  const state = { pods: new Map(rows) } as Pick<State, 'pods'>
  assert.equal([...surplusPods(state, found.toReversed())], ['p1', 'p2'])
  assert.is(surplusPods(state, found.slice(0, 10)).size, 0)
})

test.run()
