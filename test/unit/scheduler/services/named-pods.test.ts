/** The pods that DNS knows by their addresses. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { namedPodsOf } from '../../../../scheduler/index.ts'
import { container, World } from '../fixtures.ts'

test('pods with an address are known before they are ready, with host name and network, until they end', () => {
  const world = new World().init('ash')
  const network = { name: 'default', aliases: ['database'] }
  const pod = { labels: {}, containers: [container()], hostname: 'db-$(INDEX).$(NODE)', networks: [network] }
  world.apply({ name: 'shop/db', count: 2, pod }).step()
  assert.equal(namedPodsOf(world.state), [], 'a pod without an address is not known')
  const first = world.slot('shop/db.1')
  world.report(first, { state: 'starting', address: '10.80.1.2' })
  const known = {
    pod: first.id,
    workload: 'shop/db',
    slot: 1,
    address: '10.80.1.2',
    hostname: 'db-0.ash',
    networks: [network],
    runsOn: first.node,
  }
  assert.equal(namedPodsOf(world.state), [known])
  const { spec } = world.state.workloads.get('shop/db')!
  const other = { name: 'back', aliases: [] }
  world.do({ type: 'workload/Apply', spec: { ...spec, networks: [other] }, checkIndex: null })
  assert.equal(
    namedPodsOf(world.state),
    [{ ...known, networks: [other] }],
    'it joins and leaves while it runs',
  )
  world.report(world.slot('shop/db.1'), { state: 'failed' })
  assert.equal(namedPodsOf(world.state), [])
})

test.run()
