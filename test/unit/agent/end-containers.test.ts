import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { endContainers } from '../../../node/agent/end-containers.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { createFakeRuntime } from '../../../node/runtime/fake/fake.ts'
import { AgentWorld, workloadSpec } from '../../harness/agent-world.ts'

test('a node that is no longer a member stops its containers and removes their sandboxes', async () => {
  const world = new AgentWorld()
  world.must({ type: 'workload/Apply', spec: workloadSpec(), checkIndex: null })
  world.boot()
  world.assign('web')
  await world.run(500)
  world.kill()
  assert.is(world.host.sandboxes().length, 1)
  const runtime = createFakeRuntime(world.host, { cluster: 'cluster-1', node: 'node-1' })
  const ended = endContainers(runtime, { graceMs: 100, log: silentLog })
  await world.run(1_000)
  await ended
  assert.equal(world.containers(), ['web.1/main exited'], 'the container stays for its logs')
  assert.equal(world.host.sandboxes(), [])
})

test.run()
