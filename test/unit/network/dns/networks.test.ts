/** DNS in pod networks: pods that are not ready, and separate and internal networks. */
import packet from 'dns-packet'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createResponder } from '../../../../node/network/dns/respond.ts'
import { createStartingPods } from '../../../../node/network/starting-pods.ts'
import type { PodNetwork } from '../../../../node/runtime/pod-network.ts'
import { NetworkWorld } from '../../../harness/network-world.ts'
import { container, id } from '../../scheduler/fixtures.ts'

const [API, OTHER, WEB, DB] = ['10.80.1.2', '10.80.1.3', '10.80.1.4', '10.80.1.5']
const IN_DEFAULT = { networks: [{ name: 'default', aliases: [] }] }
const health = {
  type: 'exec',
  command: ['true'],
  intervalMs: 1_000,
  timeoutMs: 1_000,
  startPeriodMs: 0,
  threshold: 3,
} as const

const lookUp = async (world: NetworkWorld, name: string, client: string, starting = createStartingPods()) => {
  let isForwarded = false
  const responder = createResponder(async () => {
    isForwarded = true
    return null
  }, starting.find)
  responder.update(world.view('ash'))
  const query = packet.encode({ type: 'query', id: 1, flags: 0x100, questions: [{ name, type: 'A' }] })
  const { answers } = packet.decode((await responder.respond(query, client, 'datagram'))!)
  return isForwarded ? 'forwarded' : answers.map(({ data }) => data).sort()
}

test('a name resolves to ready pods, or else to running pods, and to itself for a pod that is not ready yet', async () => {
  const world = new NetworkWorld()
    .found('ash')
    .run('shop/api', [API, OTHER], {}, { ...IN_DEFAULT, containers: [container({ health })] })
    .run('shop/web', [WEB], {}, IN_DEFAULT)
  for (const pod of world.live('shop/api')) world.report(pod, { state: 'running', health: 'starting' })
  for (const client of [API, WEB]) assert.equal(await lookUp(world, 'api', client), [API, OTHER])
  world.report(world.slot('shop/api.2'), { state: 'running', health: 'healthy' })
  assert.equal(await lookUp(world, 'api', WEB), [OTHER])
  assert.equal(await lookUp(world, 'api', API), [API])
})

test('a starting pod resolves itself and its network peers before the state has its address', async () => {
  const world = new NetworkWorld().found('ash').run('shop/db', [DB], {}, IN_DEFAULT)
  world.apply({ name: 'shop/api', count: 1, ...IN_DEFAULT }).step()
  const starting = createStartingPods()
  starting.follow(id('ash'), () => world.state)
  const network = starting.watch({ attach: async () => undefined } as unknown as PodNetwork)
  await network.attach(
    world.slot('shop/api.1').id,
    { address: API, gateway: '10.80.1.1', dns: [] },
    { pid: 1 },
  )
  assert.equal(
    [await lookUp(world, 'api', API, starting), await lookUp(world, 'db', API, starting)],
    [[API], [DB]],
  )
})

test('separate networks hide names and aliases, and an internal network forwards no query', async () => {
  const labels = { 'tutti.networks': 'separate' }
  const back = { name: 'back', aliases: [], internal: true } as const
  const world = new NetworkWorld()
    .found('ash')
    .run('shop/web', [WEB], { labels, networks: [{ name: 'front', aliases: [] }] })
    .run('shop/api', [API], { labels, networks: [{ name: 'front', aliases: ['public'] }, back] })
    .run('shop/db', [DB], { labels, networks: [back] })
  assert.equal([await lookUp(world, 'db', API), await lookUp(world, 'api', DB)], [[DB], [API]])
  assert.equal(await lookUp(world, 'public', WEB), [API])
  for (const name of ['db', 'db.shop', '1.db']) assert.is(await lookUp(world, name, WEB), 'forwarded', name)
  for (const name of ['db.1', 'db.shop.tutti']) assert.equal(await lookUp(world, name, WEB), [], name)
  for (const name of ['web', 'public', 'example.org']) assert.equal(await lookUp(world, name, DB), [], name)
  assert.is(await lookUp(world, 'example.org', API), 'forwarded')
})

test.run()
