/** Operators reserve resources of agents for roles. */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type JsonMap, mapOf } from '../../../../../node/api/manifests/json.ts'
import type { Node, NodeId } from '../../../../../scheduler/index.ts'
import { allObjects } from '../../../../../scheduler/state/object-table.ts'
import { operatorWorld } from './world.ts'

const cpus = (value: number, more: JsonMap = {}): JsonMap => ({
  name: 'cpus',
  type: 'SCALAR',
  scalar: { value },
  reservations: [{ type: 'DYNAMIC', role: 'db', ...more }],
})

const start = async () => {
  const { call, world } = await operatorWorld()
  const send = (type: string, resources: readonly JsonMap[], agent = 'peer-ash') =>
    call(type, { [type.toLowerCase()]: { agent_id: { value: agent }, resources } })
  return {
    reserve: (resources: readonly JsonMap[], agent?: string) => send('RESERVE_RESOURCES', resources, agent),
    unreserve: (resources: readonly JsonMap[]) => send('UNRESERVE_RESOURCES', resources),
    reserved: () => {
      const spec = world.log.state.objects.get('reservation/peer-ash')?.spec
      return spec?.type === 'stored' ? spec.reserved : undefined
    },
    refusal: (done: Promise<unknown>): Promise<string> =>
      done.then(
        () => 'nothing',
        thrown => String(thrown.message),
      ),
  }
}

test('reservations for a role add up, and the object is removed with the last of them', async () => {
  const { reserve, unreserve, reserved } = await start()
  await reserve([cpus(0.5), cpus(0.25)])
  await reserve([cpus(0.25, { principal: 'me' })])
  assert.equal(reserved(), [{ role: 'db', cpuMillis: 1_000, memoryBytes: 0 }])
  await unreserve([cpus(0.75)])
  assert.equal(reserved(), [{ role: 'db', cpuMillis: 250, memoryBytes: 0 }])
  await unreserve([cpus(0.25, { principal: 'me' })])
  assert.is(reserved(), undefined)
})

test('the legacy endpoints report reserved resources', async () => {
  const { call, get } = await operatorWorld()
  const body = { agent_id: { value: 'peer-ash' }, resources: [cpus(0.5)] }
  await call('RESERVE_RESOURCES', { reserve_resources: body })
  const { slaves } = (await get('/slaves')) as { readonly slaves: readonly JsonMap[] }
  const ash = slaves.find(({ id }) => id === 'peer-ash')!
  assert.equal(ash.reserved_resources, { db: { cpus: 0.5, gpus: 0, mem: 0, disk: 0 } })
  assert.equal(ash.reserved_resources_full, {
    db: [{ name: 'cpus', type: 'SCALAR', scalar: { value: 0.5 }, role: 'db', reservation: {} }],
  })
  const cpusOf = (value: unknown): number => Number(mapOf(value).cpus)
  assert.is(cpusOf(ash.unreserved_resources), cpusOf(ash.resources) - 0.5)
})

test('an invalid reservation is rejected with the reason', async () => {
  const { reserve, unreserve, refusal } = await start()
  assert.match(await refusal(reserve([])), 'there are no resources')
  assert.match(await refusal(reserve([cpus(10_000)])), 'cannot reserve 10000 cpus')
  assert.match(await refusal(reserve([cpus(1)], 'none')), 'there is no agent none')
  assert.match(await refusal(reserve([cpus(-1)])), 'must have a value above 0')
  assert.match(await refusal(reserve([{ ...cpus(1), name: 'ports' }])), 'ports cannot be reserved')
  const { reservations: _, ...free } = cpus(1)
  assert.match(await refusal(reserve([free])), 'the resource cpus has no reservation')
  const twice = { ...cpus(1), reservations: [{ role: 'eng' }, { role: 'eng/dev' }] }
  assert.match(await refusal(reserve([twice])), 'several reservations')
  await reserve([cpus(1)])
  assert.match(await refusal(unreserve([cpus(2)])), 'has not reserved 2 cpus')
  assert.match(await refusal(unreserve([cpus(1, { principal: 'me' })])), 'has not reserved 1 cpus')
})

test('a persistent volume consumes reserved disk, and releases it when destroyed', async () => {
  const { call, world } = await operatorWorld()
  const ash = world.log.state.nodes.get('peer-ash' as NodeId)!
  const nodes = world.log.state.nodes as Map<NodeId, Node>
  nodes.set(ash.id, { ...ash, attributes: { 'node.disk': '10' } })
  const disk = { ...cpus(100), name: 'disk' }
  const volume = {
    ...disk,
    disk: { persistence: { id: 'data' }, volume: { mode: 'RW', container_path: 'data' } },
  }
  const send = (type: string, list: JsonMap): Promise<unknown> =>
    call(type, { [type.toLowerCase()]: { agent_id: { value: 'peer-ash' }, ...list } })
  const refusal = (done: Promise<unknown>): Promise<string> =>
    done.then(
      () => 'nothing',
      thrown => String(thrown.message),
    )
  const volumes = (): readonly string[] =>
    [...allObjects(world.log.state).keys()].filter(key => key.startsWith('volume/mesos-data-'))
  assert.match(await refusal(send('CREATE_VOLUMES', { volumes: [volume] })), 'has not reserved 100 disk')
  await send('RESERVE_RESOURCES', { resources: [disk] })
  await send('CREATE_VOLUMES', { volumes: [volume] })
  assert.is(volumes().length, 1)
  assert.match(
    await refusal(send('CREATE_VOLUMES', { volumes: [volume] })),
    'has a volume data there already',
  )
  assert.match(await refusal(send('UNRESERVE_RESOURCES', { resources: [disk] })), 'has not reserved 100 disk')
  assert.match(await refusal(send('DESTROY_VOLUMES', { volumes: [disk] })), 'is not a persistent volume')
  await send('DESTROY_VOLUMES', { volumes: [volume] })
  assert.is(volumes().length, 0)
  await send('UNRESERVE_RESOURCES', { resources: [disk] })
})

test.run()
