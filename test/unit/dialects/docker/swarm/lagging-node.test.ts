/** Swarm services are written without a linearizable read, also on a node that has not applied the previous write. */
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { ask } from '../../../../harness/api/client.ts'
import { whileLagging } from '../../../../harness/api/lagging-node.ts'

const { world, directory } = await startApiCluster(['ash', 'birch'])
test.after(closeAll)

const sender =
  (node: string) =>
  async (status: number, method: string, path: string, body?: object): Promise<void> => {
    const endpoint = { socketPath: join(directory, `${node}.sock`) }
    const response = await ask(endpoint, `/v1.44${path}`, { method, ...(body === undefined ? {} : { body }) })
    assert.is(response.status, status, `${method} ${path} returned ${response.text}`)
  }
const [ash, birch] = [sender('ash'), sender('birch')]

const service = (Name: string, Replicas: number, container: object = {}) => ({
  Name,
  Mode: { Replicated: { Replicas } },
  TaskTemplate: { ContainerSpec: { Image: 'nginx', ...container } },
})

const rowOf = (name: string) => world.log.state.workloads.get(name)!
const updatePath = (name: string): string => `/services/${name}/update?version=${rowOf(name).modifiedIndex}`

test('creating and updating a service needs no linearizable read', () =>
  whileLagging(world, 'birch', async readCount => {
    await birch(201, 'POST', '/services/create', service('lean', 1))
    await birch(200, 'POST', updatePath('lean'), service('lean', 2))
    assert.equal([rowOf('lean').spec.count, readCount()], [2, 0])
  }))

test('a lagging node updates a service that another node just created', () =>
  whileLagging(world, 'birch', async () => {
    await ash(201, 'POST', '/services/create', service('fresh', 1))
    await birch(200, 'POST', updatePath('fresh'), service('fresh', 2))
    assert.is(rowOf('fresh').spec.count, 2)
  }))

test('a lagging node rejects a taken name', () =>
  whileLagging(world, 'birch', async () => {
    await ash(201, 'POST', '/services/create', service('taken', 1))
    await birch(409, 'POST', '/services/create', service('taken', 2))
    assert.is(rowOf('taken').spec.count, 1)
  }))

for (const [what, query] of [
  ['update', ''],
  ['rollback', '&rollback=previous'],
] as const)
  test(`a lagging node rejects the ${what} of an outdated version`, async () => {
    await ash(201, 'POST', '/services/create', service(what, 1))
    const path = updatePath(what)
    await whileLagging(world, 'birch', async () => {
      await ash(200, 'POST', path, service(what, 5, { Env: ['A=1'] }))
      const index = rowOf(what).modifiedIndex
      await birch(409, 'POST', `${path}${query}`, service(what, 2))
      assert.is(rowOf(what).modifiedIndex, index)
    })
  })

test('a lagging node does not find a service that another node just removed', async () => {
  await ash(201, 'POST', '/services/create', service('gone', 1))
  const path = updatePath('gone')
  await whileLagging(world, 'birch', async () => {
    await ash(200, 'DELETE', '/services/gone')
    await birch(404, 'POST', path, service('gone', 2))
  })
})

test('a service that a lagging node creates inherits nothing from a removed one of its name', async () => {
  await ash(201, 'POST', '/services/create', service('again', 1))
  world.apply({ ...rowOf('again').spec, priority: 7 })
  await whileLagging(world, 'birch', async () => {
    await ash(200, 'DELETE', '/services/again')
    await birch(201, 'POST', '/services/create', service('again', 1))
    assert.is(rowOf('again').spec.priority, undefined)
  })
})

test('a lagging node rejects a config that another node just removed', async () => {
  await ash(201, 'POST', '/configs/create', { Name: 'settings', Data: 'YQ==' })
  const Configs = [{ ConfigName: 'settings', File: { Name: '/settings' } }]
  await whileLagging(world, 'birch', async () => {
    await ash(204, 'DELETE', '/configs/settings')
    await birch(400, 'POST', '/services/create', service('reader', 1, { Configs }))
  })
})

test.run()
