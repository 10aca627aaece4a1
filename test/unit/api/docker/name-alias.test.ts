import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { bearer, closeAll } from '../../../harness/api/api-cluster.ts'
import { ask } from '../../../harness/api/client.ts'
import { spec } from '../../../harness/api/world.ts'
import { type DockerHouse, dockerHouse } from './house.ts'

let house: DockerHouse

test.before(async () => {
  house = await dockerHouse()
  for (const name of ['prod/api', 'web']) house.world.apply(spec(name, { count: 1 }))
  house.world.settle()
})
test.after(closeAll)

const listNames = async (userAgent: string): Promise<readonly string[]> => {
  const answer = await house.call('/containers/json?all=1', { headers: { 'user-agent': userAgent } })
  return answer
    .json<readonly { readonly Names: readonly string[] }[]>()
    .map(({ Names }) => Names.join())
    .sort()
}

test('a docker command that hides names with a slash gets an alias for pods in namespaces', async () => {
  for (const version of ['29.5.2', '29.10.1', '30.0.0'])
    assert.equal(await listNames(`Docker-Client/${version} (linux)`), ['/prod/api.1,/prod~api.1', '/web.1'])
})

test('all other clients get the real name only', async () => {
  const commands = ['29.3.1', '28.5.0', 'unknown-version'].map(version => `Docker-Client/${version} (linux)`)
  for (const client of [...commands, 'docker-sdk-python/7.1.0', ''])
    assert.equal(await listNames(client), ['/prod/api.1', '/web.1'], client)
})

test('the alias names the same container', async () => {
  assert.is((await house.get<{ readonly Name: string }>('/containers/prod~api.1/json')).Name, '/prod/api.1')
})

test('the alias does not reach into another namespace', async () => {
  const statusFor = async (namespace: string): Promise<number> => {
    const token = await house.tokenFor('viewer', { namespace })
    return (await ask(house.remote, '/containers/prod~api.1/json', bearer(token))).status
  }
  assert.equal([await statusFor('prod'), await statusFor('shop')], [200, 404])
})

test.run()
