/** What the pods of separate and internal networks may connect to. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isAllowed, podPoliciesOf, type WorkloadSpec } from '../../../scheduler/index.ts'
import { NetworkWorld } from '../../harness/network-world.ts'
import { container, id } from '../scheduler/fixtures.ts'

const [WEB, API, DB, BLOG, OUTSIDE] = ['10.80.1.2', '10.80.1.3', '10.80.1.4', '10.80.1.5', '192.0.2.1']

const inNetworks = (...names: readonly string[]): Partial<WorkloadSpec> => ({
  labels: { 'tutti.networks': 'separate' },
  networks: names.map(name => ({ name, aliases: [], ...(name === 'inner' ? { internal: true } : {}) })),
})

const shopWith = (back: string, db: Partial<WorkloadSpec> = {}): NetworkWorld => {
  const ports = [{ name: 'admin', container: 8080, host: null, protocol: 'tcp' }] as const
  return new NetworkWorld()
    .found('ash')
    .run('shop/web', [WEB], inNetworks('front'))
    .run('shop/api', [API], inNetworks('front', back))
    .run('shop/db', [DB], { ...inNetworks(back), ...db }, { containers: [container({ ports })] })
    .run('blog/web', [BLOG])
}

const connects = (world: NetworkWorld, from: string, to: string, port = 5432): boolean => {
  const at = (address: string) =>
    podPoliciesOf(world.state, id('ash')).find(policy => policy.address === address)
  return (
    isAllowed(at(from)?.to ?? null, { peer: to, protocol: 'tcp', port }) &&
    isAllowed(at(to)?.from ?? null, { peer: from, protocol: 'tcp', port })
  )
}

test('pods that share no network reach only the published ports of each other', () => {
  const world = shopWith('back')
  assert.equal(
    [connects(world, WEB, DB), connects(world, DB, WEB), connects(world, DB, WEB, 8080)],
    [false, false, false],
  )
  for (const [from, to] of [
    [WEB, API],
    [API, DB],
    [DB, API],
    [DB, OUTSIDE],
    [BLOG, DB],
    ['10.80.1.99', DB],
  ] as const)
    assert.ok(connects(world, from, to), `${from} reaches ${to}`)
  assert.ok(connects(world, WEB, DB, 8080), 'a published port is open to all clients')
  assert.is(podPoliciesOf(world.state, id('ash')).length, 2, 'a pod in all networks has no rules')
})

test('an internal network blocks egress, and allows ingress only on published ports', () => {
  const world = shopWith('inner')
  for (const other of [WEB, BLOG, OUTSIDE, '10.80.1.99'])
    assert.equal([connects(world, DB, other), connects(world, other, DB)], [false, false], other)
  assert.equal(
    [connects(world, API, DB), connects(world, DB, API), connects(world, API, OUTSIDE)],
    [true, true, true],
  )
  assert.ok(connects(world, OUTSIDE, DB, 8080), 'a published port is open')
  world.apply({ name: 'shop/job', count: 1, ...inNetworks('inner') }).step()
  assert.ok(connects(world, '10.80.1.99', DB), 'a member connects before the state has its address')
  assert.not.ok(connects(world, BLOG, DB), 'known non-members stay blocked meanwhile')
})

test('networks narrow what a policy allows, and never widen it', () => {
  const world = shopWith('back', { allowFrom: ['web', 'blog/web'] })
  assert.equal(
    [WEB, API, BLOG].map(from => connects(world, from, DB)),
    [false, false, true],
  )
  assert.not.ok(connects(world, OUTSIDE, DB, 8080), 'the policy covers published ports')
})

test.run()
