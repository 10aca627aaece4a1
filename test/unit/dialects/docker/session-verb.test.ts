/** `docker kill`, `pause` and `unpause` on nodes without an engine. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Failure } from '../../../../node/diagnostics/errors.ts'
import { bySession } from '../../../../node/dialects/docker/containers/lifecycle/engine-verb.ts'
import { findContainer } from '../../../../node/dialects/docker/model/find.ts'
import type { Caller } from '../../../../node/peers/caller.ts'
import type { SessionRequest } from '../../../../node/runtime/session.ts'
import { doneScript, scriptedSession } from '../../../../node/runtime/sessions/scripted-session.ts'
import { apiWorld } from '../../../harness/api/world.ts'
import { DockerWorld, UNSCOPED } from './world.ts'

const ANNE: Caller = {
  role: 'operator',
  name: 'token/anne',
  from: '10.0.0.9',
  via: null,
  namespace: null,
  grants: [],
}

const oneContainer = (isPaused: boolean) => {
  const world = new DockerWorld().init('ash').apply({ count: 1 }).settle()
  const [pod] = [...world.state.pods.values()]
  if (pod === undefined) throw new Error('no pod was placed')
  const { state } = world.run(pod, isPaused ? { isPaused } : {})
  const requests: SessionRequest[] = []
  const { signal } = new AbortController()
  const deps = apiWorld(['ash']).deps('ash', {
    async openSession(request) {
      requests.push(request)
      return scriptedSession(doneScript, signal)
    },
  })
  const act = (verb: string, name = '') =>
    bySession(
      { ...deps, gateway: { state: () => state } },
      { caller: ANNE, signal } as Parameters<typeof bySession>[1],
      findContainer(state, 'web', UNSCOPED),
      verb,
      name,
    ).then(
      reply => ('status' in reply ? reply.status : 0),
      (thrown: Failure) => thrown.message.replace(/[0-9a-f]{64}/, 'ID'),
    )
  return { act, requests: () => requests.map(({ pod: _, container, ...rest }) => rest) }
}

test("kill and pause go to the node's runtime, and do not require the exec permission", async () => {
  const { act, requests } = oneContainer(false)
  assert.equal([await act('kill', 'HUP'), await act('pause')], [204, 204])
  assert.equal(requests(), [{ type: 'signal', signal: 'HUP' }, { type: 'pause' }])
  assert.is(await act('unpause'), 'Container ID is not paused')
  assert.match(String(await act('resize')), 'resize requires a container engine')
  assert.is(requests().length, 2, 'rejected requests never reach the container')
})

test('a paused container can be unpaused, but not paused again', async () => {
  const { act, requests } = oneContainer(true)
  assert.is(await act('pause'), 'Container ID is already paused')
  assert.is(await act('unpause'), 204)
  assert.equal(requests(), [{ type: 'unpause' }])
})

test.run()
