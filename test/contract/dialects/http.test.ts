import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nativeDialect } from '../../../node/dialects/native/native.ts'
import { closeAll, post, startApiCluster, webFile } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { containers } from './containers.ts'
import { deployments } from './deployments.ts'
import { documentDialect } from './document-dialect.ts'

const http = suite('documents of several APIs over HTTP')
http.after.each(closeAll)

const start = async () => {
  const apis = [nativeDialect, documentDialect(deployments), documentDialect(containers)] as const
  const { local, world } = await startApiCluster(['ash'], {}, apis)
  return {
    local,
    world,
    get: async (api: string) => (await ask(local, `/${api}/web`)).json<Record<string, unknown>>(),
    put: (api: string, body: unknown, query = '') =>
      ask(local, `/${api}/web${query}`, { method: 'PUT', body }),
  }
}

const deployment = (image: string) => ({
  metadata: { name: 'web', annotations: { team: 'shop' } },
  spec: { replicas: 3, containers: [{ name: 'main', image, probe: { exec: ['check'] } }] },
})

http('each client sees and keeps the changes of the others', async () => {
  const { local, world, get, put } = await start()
  assert.is((await put('deployments', deployment('nginx:1'))).status, 200)
  await post(local, '/workloads/web/scale', { count: 5 })
  const { version, ...seen } = await get('containers')
  assert.equal(seen, { Name: 'web', Image: 'nginx:1', Replicas: 5 })
  assert.is((await put('containers', { ...seen, Env: ['A=1'] }, `?version=${version}`)).status, 200)
  await post(local, '/workloads', { spec: { name: 'web', pod: { containers: [{ image: 'nginx:2' }] } } })

  const { version: _, ...shown } = await get('deployments')
  assert.equal(shown, {
    metadata: deployment('').metadata,
    spec: { replicas: 5, containers: [{ name: 'main', image: 'nginx:2' }] },
  })
  assert.equal(Object.keys(world.log.state.workloads.get('web')?.manifests ?? {}), [
    'deployments',
    'containers',
  ])
})

http('a write with a stale version is rejected, and changes nothing', async () => {
  const { get, put, local } = await start()
  await put('deployments', deployment('nginx:1'))
  const { version } = await get('deployments')
  await post(local, '/workloads', { spec: webFile(4) })
  const rejected = await put('deployments', deployment('nginx:3'), `?version=${version}`)
  assert.is(rejected.status, 409)
  assert.match(rejected.json<{ error: string }>().error, 'workload web was changed')
})

http('errors and warnings name the fields of the document', async () => {
  const { put } = await start()
  const { metadata, spec } = deployment('nginx:1')
  const rejected = await put('deployments', { metadata, spec: { ...spec, schedulerName: 'mine' } })
  assert.equal(
    [rejected.status, rejected.json()],
    [
      400,
      { error: 'spec.schedulerName is not supported: leave it out, because the cluster has one scheduler' },
    ],
  )
  const warned = await put('deployments', { metadata, spec: { ...spec, replica: 2, overhead: { cpu: 1 } } })
  assert.equal(warned.json<{ warnings: string[] }>().warnings, [
    'spec.replica is not a known field and has no effect; did you mean "replicas"?',
    'spec.overhead has no effect: a pod needs what its containers need',
  ])
})

http.run()
