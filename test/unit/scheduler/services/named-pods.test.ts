/** The pods that have DNS records of their own. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { namedPodsOf } from '../../../../scheduler/index.ts'
import { container, World } from '../fixtures.ts'

test('a pod with an address is listed with its hostname and networks, from before it is ready until it terminates', () => {
  const world = new World().init('ash')
  const network = { name: 'default', aliases: ['database'] }
  const pod = { labels: {}, containers: [container()], hostname: 'db-$(INDEX).$(NODE)', networks: [network] }
  world.apply({ name: 'shop/db', count: 2, pod }).step()
  assert.equal(namedPodsOf(world.state), [], 'a pod without an address is not listed')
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
    'a running pod joins and leaves networks',
  )
  world.report(world.slot('shop/db.1'), { state: 'failed' })
  assert.equal(namedPodsOf(world.state), [])
})

test.run()
