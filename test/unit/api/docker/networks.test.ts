/** Networks with any name, and what clients read back about containers in them. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../node/api/manifests/json.ts'
import { escapeName, unescapeName } from '../../../../node/dialects/docker/networks/names.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { create, type DockerHouse, dockerHouse } from './house.ts'

test.after.each(closeAll)

const post = async (one: DockerHouse, path: string, body: object): Promise<void> => {
  const answer = await one.call(path, { method: 'POST', body })
  assert.ok(answer.status < 300, `${path}: ${answer.text}`)
}

type Inspected = {
  readonly HostConfig: JsonMap
  readonly NetworkSettings: { readonly Networks: Readonly<Record<string, JsonMap>> }
}

test('a network can have any name', async () => {
  const one = await dockerHouse()
  for (const Name of ['my net', ' front', '_back', 'ü:1', 'a@b', 'a@20b', 'shop/my net']) {
    await post(one, '/networks/create', { Name })
    assert.is((await one.get(`/networks/${encodeURIComponent(Name)}`)).Name, Name)
    assert.is(unescapeName(escapeName(Name)), Name)
  }
  assert.is(escapeName('shop_a.b:c@d-e'), 'shop_a.b:c@d-e', 'names that the cluster takes stay as they are')
  const [found] = await one.get<readonly JsonMap[]>('/networks?filters={"name":["my%20"]}')
  assert.is(found?.Name, 'my net')
})

test('a container is created in a network with a space, and joins another one', async () => {
  const one = await dockerHouse()
  await post(one, '/networks/create', { Name: 'my net' })
  await post(one, '/networks/create', { Name: 'other net' })
  await create(one, 'db', { HostConfig: { NetworkMode: 'my net' } })
  await post(one, '/networks/other%20net/connect', { Container: 'db' })
  const { HostConfig, NetworkSettings } = await one.get<Inspected>('/containers/db/json')
  assert.is(HostConfig.NetworkMode, 'my net')
  assert.equal(Object.keys(NetworkSettings.Networks), ['my net', 'other net'])
  const chosen = await one.get<readonly object[]>(
    '/containers/json?all=1&filters={"network":["other%20net"]}',
  )
  assert.is(chosen.length, 1)
})

test('inspect has the settings with which a container joined a network', async () => {
  const one = await dockerHouse()
  for (const Name of ['front', 'back']) await post(one, '/networks/create', { Name })
  const [IPAMConfig, DriverOpts] = [{ IPv4Address: '172.20.0.9' }, { speed: 'high' }]
  const NetworkingConfig = { EndpointsConfig: { front: { IPAMConfig } } }
  await create(one, 'web', { HostConfig: { NetworkMode: 'front' }, NetworkingConfig })
  await post(one, '/networks/back/connect', { Container: 'web', EndpointConfig: { DriverOpts, IPAMConfig } })
  const { front, back } = (await one.get<Inspected>('/containers/web/json')).NetworkSettings.Networks
  assert.equal([front?.IPAMConfig, front?.DriverOpts], [IPAMConfig, null])
  assert.equal([back?.IPAMConfig, back?.DriverOpts], [IPAMConfig, DriverOpts])
})

test.run()
