/** Running pods on engine networks follow changes to the networks of their workloads. */
import { setImmediate as turn } from 'node:timers/promises'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { followPodNetworks } from '../../../node/agent/assignments/running-pods.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import type { PodNetwork } from '../../../scheduler/index.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'
import { World } from '../scheduler/fixtures.ts'

const settled = async (): Promise<void> => {
  for (let n = 0; n < 10; n++) await turn()
}

test('a running pod joins and leaves networks with its workload, and a failure is retried', async () => {
  const world = new World().init('ash', 'birch')
  world.apply({ count: 1 }).step()
  const pod = world.slot('web.1')
  world.report(pod, { state: 'running' })
  const calls: (readonly PodNetwork[])[] = []
  let failures = 0
  let notify = (): void => undefined
  const clock = virtualClock()
  const follower = followPodNetworks({
    self: pod.node,
    runtime: {
      async joinNetworks(key, networks) {
        assert.is(key.pod, pod.id)
        if (failures-- > 0) throw new Error('the engine is busy')
        calls.push(networks)
      },
    },
    consensus: {
      state: () => world.state,
      subscribe(listener) {
        notify = () => listener({} as never)
        return () => undefined
      },
    },
    clock,
    log: silentLog,
  })
  const join = async (...names: string[]): Promise<void> => {
    const { spec } = world.state.workloads.get('web')!
    const networks = names.map(name => ({ name, aliases: ['other'] }))
    world.ok({ type: 'workload/Apply', spec: { ...spec, networks }, checkIndex: null })
    notify()
    await settled()
  }
  await settled()
  assert.equal(calls, [], 'a pod without networks has nothing to join')
  await join('front')
  const aliases = ['web', 'other', pod.id.slice(0, 12)]
  assert.equal(calls.splice(0), [[{ name: 'front', aliases }]])
  notify()
  await settled()
  assert.equal(calls, [], 'nothing has changed')
  failures = 1
  await join()
  assert.equal(calls, [])
  clock.advance(5_000)
  await settled()
  assert.equal(calls, [[]], 'the pod has left all networks')
  follower.stop()
})

test.run()
