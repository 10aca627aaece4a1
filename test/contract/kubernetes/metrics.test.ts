/** Resource usage of pods and nodes, as `kubectl top` reads it. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { bearer, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { spec } from '../../harness/api/world.ts'

const metrics = suite('metrics of pods and nodes')
metrics.after.each(closeAll)

const BASE = '/apis/metrics.k8s.io/v1beta1'

type Metrics = {
  readonly metadata: { readonly name: string; readonly namespace?: string }
  readonly usage?: object
  readonly containers?: readonly object[]
}

const start = async () => {
  const cluster = await startApiCluster()
  const { world, consensus } = cluster
  world.apply(spec('web', { count: 2 }))
  world.apply(spec('prod/api'))
  world.settle()
  const running = { name: 'main', image: 'nginx', runtimeId: 'c1', state: 'running', exitCode: null } as const
  for (const { id } of consensus.state().pods.values()) world.report({ id, containers: [running] })
  return cluster
}

metrics('pod metrics list the usage of each container, in one namespace or all', async () => {
  const { local } = await start()
  const listIn = async (path: string) => (await ask(local, BASE + path)).items<Metrics>()
  const web = await listIn('/namespaces/default/pods')
  assert.is(web.length, 2)
  assert.equal(web[0]?.containers, [{ name: 'main', usage: { cpu: '100m', memory: '9766Ki' } }])
  assert.equal(
    (await listIn('/pods')).map(({ metadata }) => metadata.namespace),
    ['default', 'default', 'prod'],
  )
  const { name } = web[0]!.metadata
  const one = await ask(local, `${BASE}/namespaces/default/pods/${name}`)
  assert.is(one.json<Metrics>().metadata.name, name)
  assert.is((await ask(local, `${BASE}/namespaces/prod/pods/${name}`)).status, 404)
  assert.equal(await listIn('/pods?labelSelector=app%3Dnone'), [])
})

metrics('node metrics report the usage of the whole machine', async () => {
  const { local } = await start()
  const [node] = (await ask(local, `${BASE}/nodes`)).items<Metrics>()
  assert.equal([node?.metadata.name, node?.usage], ['ash', { cpu: '500m', memory: '1953125Ki' }])
})

metrics('a namespace-scoped caller sees its own pods, and no nodes', async () => {
  const { remote, tokenFor } = await start()
  const caller = bearer(await tokenFor('viewer', { namespace: 'prod' }))
  const [pod, ...others] = (await ask(remote, `${BASE}/namespaces/prod/pods`, caller)).items<Metrics>()
  assert.equal([pod?.metadata.namespace, others.length], ['prod', 0])
  assert.is((await ask(remote, `${BASE}/namespaces/default/pods`, caller)).status, 403)
  assert.is((await ask(remote, `${BASE}/nodes`, caller)).status, 403)
})

metrics('discovery offers get and list for metrics, but not watch', async () => {
  const { local } = await start()
  const { resources } = (await ask(local, BASE)).json<{ resources: readonly Record<string, unknown>[] }>()
  assert.equal(
    resources.map(({ name, kind, verbs }) => [name, kind, verbs]),
    [
      ['pods', 'PodMetrics', ['get', 'list']],
      ['nodes', 'NodeMetrics', ['get', 'list']],
    ],
  )
  assert.is((await ask(local, `/openapi/v3${BASE}`)).status, 200)
  assert.is((await ask(local, '/openapi/v2')).status, 200)
  assert.is((await ask(local, `${BASE}/nodes?watch=1`)).status, 405)
})

metrics.run()
