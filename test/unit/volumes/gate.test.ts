/** Which mounts the agent's gate checks. standby.test.ts covers the gate during failovers. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ContainerRun, Runtime } from '../../../node/runtime/runtime.ts'
import { withVolumeGate } from '../../../node/volumes/gate.ts'
import { id, World } from '../scheduler/fixtures.ts'

test('an NFS mount starts although a volume of another node has its name', async () => {
  const world = new World()
  world.facts = { protocol: 5 }
  world.init('ash', 'birch')
  const policy = { backup: { schedule: '0 3 * * *', keep: { last: 1 } } }
  world.ok({
    type: 'object/Put',
    spec: { type: 'volume', name: 'data', node: id('ash'), policy },
    checkIndex: 0,
  })
  const runtime = { start: async () => 'started' } as unknown as Runtime
  const gated = withVolumeGate(runtime, {
    self: id('birch'),
    state: () => world.state,
    checkFiles: async () => {},
  })
  const start = (more: object) =>
    gated
      .start({ mounts: [{ source: { type: 'volume', name: 'data', ...more } }] } as unknown as ContainerRun)
      .catch((thrown: Error) => thrown.message)
  assert.is(await start({}), 'volume data is on another node now')
  assert.is(await start({ shared: { isUntouched: true } }), 'started')
})

test.run()
