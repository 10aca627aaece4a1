import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type BehaviorOf, steadyBehavior } from '../../../node/runtime/fake/host.ts'
import { AgentWorld, containerSpec, workloadSpec } from '../../harness/agent-world.ts'

const worldWith = (behaviorOf: BehaviorOf) => {
  const world = new AgentWorld(behaviorOf)
  world.must({ type: 'workload/Apply', spec: workloadSpec(), checkIndex: null })
  return world
}

test("a runtime's remark is the pod's reason until the pod is stable", async () => {
  const world = worldWith(() => ({ ...steadyBehavior, remark: 'the image may be old' }))
  world.boot()
  const id = world.assign('web')
  await world.run(3_000)
  assert.equal([world.pod(id).state, world.pod(id).reason], ['running', 'the image may be old'])
  await world.run(9_000)
  assert.is(world.pod(id).reason, null)
})

test('the revision that the runtime gets changes on a restart and when the workload is recreated', async () => {
  const revisions: (string | undefined)[] = []
  const world = worldWith(({ revision }) => {
    revisions.push(revision)
    return steadyBehavior
  })
  world.boot()
  const begin = async (slot: number) => {
    revisions.length = 0
    world.assign('web', slot)
    await world.run(1_000)
    return revisions[0]
  }
  const first = await begin(1)
  assert.is(await begin(2), first, 'another pod has the same revision')
  world.must({ type: 'workload/Restart', name: 'web' })
  const second = await begin(3)
  assert.is.not(second, first)
  world.must({ type: 'workload/Remove', name: 'web' })
  await world.run(5_000)
  world.must({ type: 'workload/Apply', spec: workloadSpec({}), checkIndex: null })
  assert.not.ok([first, second].includes(await begin(1)))
})

test('registry credentials come from configs and secrets, and a missing one does not block the start', async () => {
  const world = new AgentWorld()
  const container = containerSpec({ registryCredentials: ['login', 'lost', 'other'] })
  const spec = workloadSpec({ pod: { labels: {}, containers: [container] } })
  world.must({ type: 'workload/Apply', spec, checkIndex: null })
  const put = (name: string, key: string) =>
    world.must({
      type: 'object/Put',
      spec: { type: 'config', name, data: { [key]: Buffer.from('{"auths":{}}').toString('base64') } },
      checkIndex: null,
    })
  put('login', '.dockerconfigjson')
  put('other', 'something')
  world.boot()
  world.assign('web')
  await world.run(1_000)
  assert.equal(world.host.containers()[0]?.run.registryConfigs, [
    { name: 'login', text: '{"auths":{}}' },
    { name: 'lost', text: null },
    { name: 'other', text: null },
  ])
})

test.run()
