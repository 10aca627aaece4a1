/**
 * A tenant cannot escalate privileges through what an admin put in its namespace: privileged workloads and the
 * cluster's own secrets.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { resolveRun } from '../../../node/agent/assignments/resolve.ts'
import type { Grant } from '../../../scheduler/index.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { clientOf, configOf, tenantOf, WORKLOADS, workloadOf } from '../../harness/api/tenants/tenant.ts'

test.after.each(closeAll)

const CONFIGS = '/tutti/v1/configs'
const SECRETS = '/tutti/v1/secrets'
const COMMAND = { image: undefined, command: ['bash', '-c', 'sleep 9'] }
const CREATE = { create: true }

const start = async (namespace: string, grants: readonly Grant[] = ['secrets', 'exec']) => {
  const apiCluster = await startApiCluster()
  return {
    ...apiCluster,
    admin: clientOf(apiCluster.local),
    tenant: await tenantOf(apiCluster, namespace, grants),
    apiCluster,
  }
}

test('changing a config that a host command uses requires host-mounts, in every API', async () => {
  const { apiCluster, admin, tenant } = await start('blue')
  await admin.must('POST', CONFIGS, configOf('blue/env', 'a', CREATE))
  await admin.must('POST', WORKLOADS, workloadOf('blue/agent', { ...COMMAND, envFrom: ['env'] }))
  assert.match(await tenant.isRefused('POST', CONFIGS, configOf('env', 'b')), /blue\/agent.*host-mounts/)
  await tenant.isRefused('POST', CONFIGS, { name: 'env', removeKeys: ['value'] })
  const path = '/api/v1/namespaces/blue/configmaps/env'
  await tenant.isRefused('PATCH', path, { data: { BASH_ENV: 'b' } })
  await tenant.isRefused('DELETE', path)
  await tenant.isRefused('DELETE', '/configs/blue%2Fenv')
  await tenant.must('POST', CONFIGS, configOf('env', 'a', { labels: { same: 'values' } }))
  await tenant.must('POST', CONFIGS, configOf('other', 'b', CREATE))
  await (await tenantOf(apiCluster, 'blue', ['host-mounts'])).must('POST', CONFIGS, configOf('env', 'b'))
})

test('a tenant cannot supply a missing, removed or shadowing config of a privileged pod', async () => {
  const { admin, tenant } = await start('blue')
  const path = '/api/v1/namespaces/blue/configmaps'
  await admin.must('POST', CONFIGS, configOf('blue/gone', 'a', CREATE))
  const sources = ['missing', 'gone'].map(name => ({ configMap: { name, optional: true } }))
  const container = { name: 'main', image: 'nginx', securityContext: { privileged: true } }
  await admin.must('POST', '/api/v1/namespaces/blue/pods', {
    metadata: { name: 'agent' },
    spec: {
      containers: [{ ...container, volumeMounts: [{ name: 'all', mountPath: '/all' }] }],
      volumes: [{ name: 'all', projected: { sources } }],
    },
  })
  await admin.must('DELETE', `${path}/gone`)
  for (const name of ['missing', 'gone']) {
    await tenant.isRefused('POST', path, { metadata: { name }, data: { a: 'b' } })
    await tenant.isRefused('POST', '/configs/create', { Name: name, Data: 'Yg==' })
    await tenant.isRefused('POST', CONFIGS, configOf(`${name}:config`, 'b', CREATE))
  }
  await tenant.must('POST', SECRETS, configOf('missing', 'of another kind', CREATE))
})

test('a config stays protected while its workload can be rolled back to a privileged version', async () => {
  const { admin, tenant } = await start('blue')
  await admin.must('POST', CONFIGS, configOf('blue/env', 'a', CREATE))
  await admin.must('POST', WORKLOADS, workloadOf('blue/agent', { ...COMMAND, envFrom: ['env'] }))
  await tenant.must('POST', WORKLOADS, workloadOf('agent'))
  assert.match(await tenant.isRefused('POST', CONFIGS, configOf('env', 'b')), /version 1 of blue\/agent/)
  await tenant.must('DELETE', `${WORKLOADS}/agent`)
  await tenant.must('POST', CONFIGS, configOf('env', 'b'))
})

test('changing the parameters of a privileged template requires its permissions', async () => {
  const { world, admin, tenant } = await start('blue')
  const job = (container: object, parameters: object) =>
    workloadOf('blue/job', container, { kind: 'batch', parameters })
  const privileged = { security: { privileged: true } }
  await admin.must('POST', WORKLOADS, job(privileged, { DAY: 'mon' }))
  await tenant.isRefused('POST', WORKLOADS, job(privileged, { BASH_ENV: 'x' }))
  await admin.must('POST', WORKLOADS, job(COMMAND, { DAY: 'mon' }))
  await tenant.must('POST', WORKLOADS, job(COMMAND, { BASH_ENV: 'x' }))
  assert.is(world.log.state.workloads.get('blue/job')?.spec.pod.mayReachNode, undefined)
})

test('a session in a privileged pod requires host-mounts', async () => {
  const { apiCluster, world, admin, tenant } = await start('blue')
  await admin.must('POST', WORKLOADS, workloadOf('blue/agent', { security: { privileged: true } }))
  await admin.must('POST', WORKLOADS, workloadOf('blue/web'))
  world.settle()
  const copier = await tenantOf(apiCluster, 'blue', ['copy'])
  assert.match(await copier.isRefused('GET', '/tutti/v1/files/agent?path=/'), /host-mounts/)
  await copier.must('GET', '/tutti/v1/files/web?path=/')
  await tenant.must('POST', `${WORKLOADS}/agent/scale`, { count: 2 })
})

test('downloads can reach the node’s loopback address only if their author has host-mounts', async () => {
  const { world, admin, tenant } = await start('blue')
  const isConfined = async (): Promise<boolean> => {
    world.settle()
    const { state } = world.log
    const template = state.workloads.get('blue/peek')!.spec.pod
    const [pod, node] = [[...state.pods.values()][0]!, [...state.nodes.values()][0]!]
    const source = {
      cluster: 'c1',
      node,
      pod,
      template,
      workloadIndex: 1,
      lacksSandbox: false,
      isBatch: false,
    }
    const found = await resolveRun(source, template.containers[0]!, {
      state: () => state,
      podHooks: [],
    } as never)
    return found.type === 'ready' && found.run.confinement !== undefined
  }
  const peek = (file: string, more = {}) =>
    workloadOf('blue/peek', { downloads: [`http://files.invalid/${file}`] }, more)
  await tenant.must('POST', WORKLOADS, peek('a'))
  assert.ok(await isConfined(), "a tenant's download is confined")
  const restarted = { spec: { template: { metadata: { annotations: { restarted: 'now' } } } } }
  await admin.must('PATCH', '/apis/apps/v1/namespaces/blue/deployments/peek', restarted)
  assert.ok(await isConfined(), 'after an admin has changed something else')
  await admin.must('POST', WORKLOADS, peek('b'))
  assert.not(await isConfined(), "an admin's download is not confined")
  await tenant.must('POST', `${WORKLOADS}/peek/scale`, { count: 2 })
  assert.not(await isConfined(), 'after a tenant has scaled it')
  await tenant.must('POST', WORKLOADS, peek('c'))
  assert.ok(await isConfined(), 'after a tenant has changed the URL')
})

test('an autoscaling query to the node’s loopback address requires host-mounts', async () => {
  const { admin, tenant } = await start('blue')
  const scaled = (url: string) =>
    workloadOf('blue/web', {}, { autoscale: { min: 1, max: 2, query: { url, query: 'up', value: 1 } } })
  for (const host of ['localhost', '127.1', '[::1]'])
    await tenant.isRefused('POST', WORKLOADS, scaled(`http://${host}:9090`))
  await admin.must('POST', WORKLOADS, scaled('http://localhost:9090'))
  await tenant.must('POST', WORKLOADS, scaled('http://localhost:9090'))
})

test('a tmpfs volume with a bind option requires host-mounts', async () => {
  const { tenant } = await start('blue')
  const volume = (o: string) => ({ Name: 'data', DriverOpts: { type: 'tmpfs', device: '/srv', o } })
  for (const o of ['bind', 'size=1m,rbind']) await tenant.isRefused('POST', '/volumes/create', volume(o))
  await tenant.must('POST', '/volumes/create', volume('size=10%,uid=1000,noexec'))
})

const CLUSTER_OWNED = [
  ['secret', 'site.red.test'],
  ['secret', 'site-account'],
  ['config', 'site-authority'],
] as const

test("a tenant of the namespace default can neither read nor change the cluster's own secrets", async () => {
  const { admin, tenant } = await start('default')
  for (const [kind, name] of CLUSTER_OWNED) {
    const [native, plural] = [`/tutti/v1/${kind}s`, kind === 'secret' ? 'secrets' : 'configmaps']
    const all = `/api/v1/namespaces/default/${plural}`
    await tenant.isRefused('POST', native, configOf(name, 'planted', CREATE))
    await tenant.isRefused('POST', all, { metadata: { name } })
    await tenant.isRefused('POST', `/${kind}s/create`, { Name: name, Data: 'Yg==' })
    await admin.must('POST', native, configOf(name, 'key', CREATE))
    for (const spelled of [name, `default/${name}`, `${name}:${kind}`]) {
      await tenant.isRefused('POST', native, configOf(spelled, 'changed'))
      for (const method of ['GET', 'DELETE'])
        await tenant.isRefused(method, `${native}/${encodeURIComponent(spelled)}`)
    }
    for (const method of ['GET', 'PATCH', 'PUT', 'DELETE'])
      await tenant.isRefused(method, `${all}/${name}`, method.startsWith('P') ? {} : undefined)
    for (const path of [native, all, `/${kind}s`, `${native}/${name.slice(1)}`])
      assert.not.match((await tenant.send('GET', path)).text, name, path)
    assert.is((await tenant.send('GET', `/${kind}s/${name}`)).status, 404)
    assert.not.match((await tenant.must('DELETE', all)).text, name)
    await admin.must('GET', `${all}/${name}`)
    await admin.must('POST', native, configOf(name, 'renewed'))
  }
  await tenant.must('POST', CONFIGS, configOf('site-config', 'its own', CREATE))
})

test("a tenant's pods and sites cannot use the cluster's own secrets", async () => {
  const { apiCluster, world, admin, tenant } = await start('default')
  await admin.must('POST', SECRETS, configOf('site.red.test', 'key', CREATE))
  const mounts = [{ path: '/key', config: 'site.red.test' }]
  for (const container of [
    { mounts },
    { envFrom: ['site-account'] },
    { registryCredentials: ['site.red.test'] },
  ])
    await tenant.isRefused('POST', WORKLOADS, workloadOf('web', container))
  const sites = [{ host: 'blue.test', certificate: 'site.red.test' }]
  await tenant.isRefused('POST', WORKLOADS, workloadOf('web', { ports: [80] }, { sites }))
  const backend = { service: { name: 'web', port: { number: 80 } } }
  await tenant.isRefused('POST', '/apis/networking.k8s.io/v1/namespaces/default/ingresses', {
    metadata: { name: 'web' },
    spec: {
      tls: [{ hosts: ['blue.test'], secretName: 'site.red.test' }],
      rules: [{ host: 'blue.test', http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }],
    },
  })
  await admin.must('POST', WORKLOADS, workloadOf('mail', { mounts }))
  world.settle()
  await tenant.isRefused('POST', WORKLOADS, workloadOf('mail', { mounts, command: ['cat', '/key/value'] }))
  await (await tenantOf(apiCluster, 'default', ['copy'])).isRefused('GET', '/tutti/v1/files/mail?path=/key')
  await (await tenantOf(apiCluster, 'blue')).must('POST', WORKLOADS, workloadOf('web', { mounts }))
})

test.run()
