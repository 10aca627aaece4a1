/** Names of fields in any case, as Docker's servers take them. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { BODIES } from '../../../../../node/dialects/docker/protocol/body-fields.ts'
import { caseNormalizer } from '../../../../../node/dialects/docker/protocol/field-case.ts'
import { closeAll } from '../../../../harness/api/api-cluster.ts'
import { create, dockerHouse } from '../house.ts'

const spell = (path: string, body: unknown): unknown => caseNormalizer(BODIES[path]!)(body)

test.after.each(closeAll)

test('fields get their documented names, at every depth', () => {
  const service = {
    name: 'web',
    mode: { replicated: { replicas: 2 } },
    UpdateConfig: { order: 'start-first', PARALLELISM: 1 },
    taskTemplate: { containerspec: { mounts: [{ type: 'volume', volumeOptions: { nocopy: true } }] } },
  }
  assert.equal(spell('/services/create', service), {
    Name: 'web',
    Mode: { Replicated: { Replicas: 2 } },
    UpdateConfig: { Order: 'start-first', Parallelism: 1 },
    TaskTemplate: { ContainerSpec: { Mounts: [{ Type: 'volume', VolumeOptions: { NoCopy: true } }] } },
  })
})

test('names that are the client’s own stay as they are', () => {
  const body = {
    labels: { name: 'a', Name: 'b' },
    HostConfig: { logconfig: { type: 'json-file', config: { Type: 'x' } }, sysctls: { name: '1' } },
    networkingConfig: { endpointsConfig: { links: { aliases: ['db'] } } },
  }
  assert.equal(spell('/containers/create', body), {
    Labels: { name: 'a', Name: 'b' },
    HostConfig: { LogConfig: { Type: 'json-file', Config: { Type: 'x' } }, Sysctls: { name: '1' } },
    NetworkingConfig: { EndpointsConfig: { links: { Aliases: ['db'] } } },
  })
})

test('the documented spelling wins, and unknown fields stay', () => {
  assert.equal(spell('/volumes/create', { name: 'a', Name: 'b', colour: 'red' }), {
    Name: 'b',
    colour: 'red',
  })
  for (const body of [undefined, null, 'text', [1], {}]) assert.equal(spell('/volumes/create', body), body)
})

test('every route takes them: containers, volumes, networks, secrets and services', async () => {
  const one = await dockerHouse()
  const send = async (path: string, body: object): Promise<void> => {
    const answer = await one.call(path, { method: 'POST', body })
    assert.is(answer.status, 201, `${path}: ${answer.text}`)
  }
  await send('/volumes/create', { name: 'data' })
  await send('/networks/create', { name: 'front', labels: { a: 'b' } })
  await send('/secrets/create', { name: 'key', data: 'eA==' })
  await create(one, 'db', { env: ['A=1'], hostconfig: { binds: ['data:/data'] } })
  const updateConfig = { order: 'start-first' }
  const TaskTemplate = { containerSpec: { image: 'nginx' } }
  await send('/services/create', {
    name: 'web',
    mode: { replicated: { replicas: 3 } },
    updateConfig,
    TaskTemplate,
  })
  const { workloads, objects } = one.world.log.state
  assert.ok(objects.has('volume/data') && objects.has('network/front'))
  const [db, web] = [workloads.get('db')?.spec, workloads.get('web')?.spec]
  assert.equal(
    [db?.pod.containers[0]?.env, db?.pod.containers[0]?.mounts?.length],
    [{ A: '1', PATH: '/bin' }, 1],
  )
  assert.equal([web?.count, web?.update.order], [3, 'start-first'])
})

test.run()
