import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { bearer, closeAll } from '../../../harness/api/api-cluster.ts'
import { ask } from '../../../harness/api/client.ts'
import { spec } from '../../../harness/api/world.ts'
import { type DockerCluster, startDockerCluster } from './cluster.ts'

let cluster: DockerCluster

test.before(async () => {
  cluster = await startDockerCluster()
  for (const name of ['prod/api', 'web']) cluster.world.apply(spec(name, { count: 1 }))
  cluster.world.settle()
})
test.after(closeAll)

const listNames = async (userAgent: string): Promise<readonly string[]> => {
  const response = await cluster.call('/containers/json?all=1', { headers: { 'user-agent': userAgent } })
  return response
    .json<readonly { readonly Names: readonly string[] }[]>()
    .map(({ Names }) => Names.join())
    .sort()
}

test('Docker CLI versions that hide names with a slash get an alias for namespaced pods', async () => {
  for (const version of ['29.5.2', '29.10.1', '30.0.0'])
    assert.equal(await listNames(`Docker-Client/${version} (linux)`), ['/prod/api.1,/prod~api.1', '/web.1'])
})

test('all other clients get the real name only', async () => {
  const commands = ['29.3.1', '28.5.0', 'unknown-version'].map(version => `Docker-Client/${version} (linux)`)
  for (const client of [...commands, 'docker-sdk-python/7.1.0', ''])
    assert.equal(await listNames(client), ['/prod/api.1', '/web.1'], client)
})

test('the alias resolves to the same container', async () => {
  assert.is((await cluster.get<{ readonly Name: string }>('/containers/prod~api.1/json')).Name, '/prod/api.1')
})

test('the alias does not bypass namespace isolation', async () => {
  const statusFor = async (namespace: string): Promise<number> => {
    const token = await cluster.tokenFor('viewer', { namespace })
    return (await ask(cluster.remote, '/containers/prod~api.1/json', bearer(token))).status
  }
  assert.equal([await statusFor('prod'), await statusFor('shop')], [200, 404])
})

test.run()
