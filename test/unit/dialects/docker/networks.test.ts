/** Networks with arbitrary names, and the network settings of their containers. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../node/api/manifests/json.ts'
import { escapeName, unescapeName } from '../../../../node/dialects/docker/networks/names.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { create, type DockerCluster, startDockerCluster } from './cluster.ts'

test.after.each(closeAll)

const post = async (cluster: DockerCluster, path: string, body: object): Promise<void> => {
  const response = await cluster.call(path, { method: 'POST', body })
  assert.ok(response.status < 300, `${path}: ${response.text}`)
}

type Inspected = {
  readonly HostConfig: JsonMap
  readonly NetworkSettings: { readonly Networks: Readonly<Record<string, JsonMap>> }
}

test('a network can have any name', async () => {
  const cluster = await startDockerCluster()
  for (const Name of ['my net', ' front', '_back', 'ü:1', 'a@b', 'a@20b', 'shop/my net']) {
    await post(cluster, '/networks/create', { Name })
    assert.is((await cluster.get(`/networks/${encodeURIComponent(Name)}`)).Name, Name)
    assert.is(unescapeName(escapeName(Name)), Name)
  }
  assert.is(
    escapeName('shop_a.b:c@d-e'),
    'shop_a.b:c@d-e',
    'names that are valid in the cluster are not escaped',
  )
  const [found] = await cluster.get<readonly JsonMap[]>('/networks?filters={"name":["my%20"]}')
  assert.is(found?.Name, 'my net')
})

test('a container can be created in, and connected to, networks whose names contain a space', async () => {
  const cluster = await startDockerCluster()
  await post(cluster, '/networks/create', { Name: 'my net' })
  await post(cluster, '/networks/create', { Name: 'other net' })
  await create(cluster, 'db', { HostConfig: { NetworkMode: 'my net' } })
  await post(cluster, '/networks/other%20net/connect', { Container: 'db' })
  const { HostConfig, NetworkSettings } = await cluster.get<Inspected>('/containers/db/json')
  assert.is(HostConfig.NetworkMode, 'my net')
  assert.equal(Object.keys(NetworkSettings.Networks), ['my net', 'other net'])
  const chosen = await cluster.get<readonly object[]>(
    '/containers/json?all=1&filters={"network":["other%20net"]}',
  )
  assert.is(chosen.length, 1)
})

test('inspect returns the endpoint settings of each network', async () => {
  const cluster = await startDockerCluster()
  for (const Name of ['front', 'back']) await post(cluster, '/networks/create', { Name })
  const [IPAMConfig, DriverOpts] = [{ IPv4Address: '172.20.0.9' }, { speed: 'high' }]
  const NetworkingConfig = { EndpointsConfig: { front: { IPAMConfig } } }
  await create(cluster, 'web', { HostConfig: { NetworkMode: 'front' }, NetworkingConfig })
  await post(cluster, '/networks/back/connect', {
    Container: 'web',
    EndpointConfig: { DriverOpts, IPAMConfig },
  })
  const { front, back } = (await cluster.get<Inspected>('/containers/web/json')).NetworkSettings.Networks
  assert.equal([front?.IPAMConfig, front?.DriverOpts], [IPAMConfig, null])
  assert.equal([back?.IPAMConfig, back?.DriverOpts], [IPAMConfig, DriverOpts])
})

test.run()
