/** Field names in request bodies are case-insensitive, as in Docker's daemon. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { BODIES } from '../../../../node/dialects/docker/protocol/body-fields.ts'
import { caseNormalizer } from '../../../../node/dialects/docker/protocol/field-case.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { create, startDockerCluster } from './cluster.ts'

const normalize = (path: string, body: unknown): unknown => caseNormalizer(BODIES[path]!)(body)

test.after.each(closeAll)

test('field names are normalized to their documented case, at every depth', () => {
  const service = {
    name: 'web',
    mode: { replicated: { replicas: 2 } },
    UpdateConfig: { order: 'start-first', PARALLELISM: 1 },
    taskTemplate: { containerspec: { mounts: [{ type: 'volume', volumeOptions: { nocopy: true } }] } },
  }
  assert.equal(normalize('/services/create', service), {
    Name: 'web',
    Mode: { Replicated: { Replicas: 2 } },
    UpdateConfig: { Order: 'start-first', Parallelism: 1 },
    TaskTemplate: { ContainerSpec: { Mounts: [{ Type: 'volume', VolumeOptions: { NoCopy: true } }] } },
  })
})

test('user-defined map keys keep their case', () => {
  const body = {
    labels: { name: 'a', Name: 'b' },
    HostConfig: { logconfig: { type: 'json-file', config: { Type: 'x' } }, sysctls: { name: '1' } },
    networkingConfig: { endpointsConfig: { links: { aliases: ['db'] } } },
  }
  assert.equal(normalize('/containers/create', body), {
    Labels: { name: 'a', Name: 'b' },
    HostConfig: { LogConfig: { Type: 'json-file', Config: { Type: 'x' } }, Sysctls: { name: '1' } },
    NetworkingConfig: { EndpointsConfig: { links: { Aliases: ['db'] } } },
  })
})

test('the documented spelling takes precedence, and unknown fields are preserved', () => {
  assert.equal(normalize('/volumes/create', { name: 'a', Name: 'b', colour: 'red' }), {
    Name: 'b',
    colour: 'red',
  })
  for (const body of [undefined, null, 'text', [1], {}])
    assert.equal(normalize('/volumes/create', body), body)
})

test('the create routes of containers, volumes, networks, secrets and services accept any case', async () => {
  const cluster = await startDockerCluster()
  const send = async (path: string, body: object): Promise<void> => {
    const response = await cluster.call(path, { method: 'POST', body })
    assert.is(response.status, 201, `${path}: ${response.text}`)
  }
  await send('/volumes/create', { name: 'data' })
  await send('/networks/create', { name: 'front', labels: { a: 'b' } })
  await send('/secrets/create', { name: 'key', data: 'eA==' })
  await create(cluster, 'db', { env: ['A=1'], hostconfig: { binds: ['data:/data'] } })
  const updateConfig = { order: 'start-first' }
  const TaskTemplate = { containerSpec: { image: 'nginx' } }
  await send('/services/create', {
    name: 'web',
    mode: { replicated: { replicas: 3 } },
    updateConfig,
    TaskTemplate,
  })
  const { workloads, objects } = cluster.world.log.state
  assert.ok(objects.has('volume/data') && objects.has('network/front'))
  const [db, web] = [workloads.get('db')?.spec, workloads.get('web')?.spec]
  assert.equal(
    [db?.pod.containers[0]?.env, db?.pod.containers[0]?.mounts?.length],
    [{ A: '1', PATH: '/bin' }, 1],
  )
  assert.equal([web?.count, web?.update.order], [3, 'start-first'])
})

test.run()
