/** Reads of containers are retried when the engine races with a container's exit. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { inspectContainer, listContainers } from '../../../../node/runtime/engine/calls.ts'
import { type Engine, EngineRefusal } from '../../../../node/runtime/engine/client.ts'

/** Fails with each status in turn, and then succeeds. */
const engineFailing = (statuses: number[]): Engine =>
  ({
    call: async () => {
      const status = statuses.shift()
      if (status !== undefined) throw new EngineRefusal(status, 'read /proc/990/cgroup: no such process')
      return 'described'
    },
  }) as unknown as Engine

const READS = {
  list: (engine: Engine) => listContainers(engine, {}),
  inspect: (engine: Engine) => inspectContainer(engine, 'abc'),
}

for (const [name, read] of Object.entries(READS)) {
  const outcome = (statuses: number[]) =>
    read(engineFailing(statuses)).catch((thrown: EngineRefusal) => thrown.status)

  test(`${name} succeeds when a container exits while Podman describes it`, async () => {
    assert.is(await outcome([500]), 'described')
  })

  test(`${name} reports a lasting server error, and any other error at once`, async () => {
    assert.is(await outcome([500, 500, 500]), 500)
    assert.is(await outcome([404]), 404)
  })
}

test.run()
