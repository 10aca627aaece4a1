/**
 * Settings that affect other namespaces. A tenant may use those that an admin allows, and keep those that a workload
 * already has.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { clientOf, tenantOf, WORKLOADS, workloadOf } from '../../harness/api/tenants/tenant.ts'

test.after.each(closeAll)

const start = async () => {
  const cluster = await startApiCluster()
  return { cluster, admin: clientOf(cluster.local), tenant: await tenantOf(cluster, 'blue') }
}

test('a tenant’s priority is capped by the highest PriorityClass or the workload’s current priority', async () => {
  const { admin, tenant } = await start()
  const ranked = (priority: number) => workloadOf('blue/web', {}, { priority })
  await tenant.must('POST', WORKLOADS, ranked(-5))
  await tenant.isRefused('POST', WORKLOADS, ranked(1))
  await admin.must('POST', '/apis/scheduling.k8s.io/v1/priorityclasses', {
    metadata: { name: 'high' },
    value: 10,
  })
  await tenant.must('POST', WORKLOADS, ranked(10))
  await tenant.isRefused('POST', WORKLOADS, ranked(11))
  await admin.must('POST', WORKLOADS, ranked(99))
  await tenant.must('POST', WORKLOADS, ranked(99))
})

test('required anti-affinity may select only pods of the tenant’s own namespace', async () => {
  const { admin, tenant } = await start()
  await admin.must('POST', '/api/v1/namespaces', { metadata: { name: 'blue' } })
  const statusWith = async (term: object): Promise<number> => {
    const terms = [{ labelSelector: {}, topologyKey: 'kubernetes.io/hostname', ...term }]
    const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } }
    const spec = { affinity, containers: [{ name: 'main', image: 'nginx' }] }
    return (
      await tenant.send('POST', '/api/v1/namespaces/blue/pods', { metadata: { generateName: 'p-' }, spec })
    ).status
  }
  const terms = [{}, { namespaces: ['blue'] }, { namespaces: ['blue', 'red'] }, { namespaceSelector: {} }]
  assert.equal(await Promise.all(terms.map(statusWith)), [201, 201, 403, 403])
})

test('a tenant can publish ports 80 and 443 only until another namespace has a site', async () => {
  const { cluster, admin, tenant } = await start()
  await tenant.must('POST', WORKLOADS, workloadOf('early', { ports: ['80:80'] }))
  await admin.must('POST', WORKLOADS, workloadOf('red/web', { ports: [80] }, { sites: ['red.test'] }))
  await tenant.must('POST', WORKLOADS, workloadOf('early', { ports: ['80:80'], image: 'nginx:2' }))
  const late = workloadOf('late', { ports: ['443:443'] })
  await tenant.isRefused('POST', WORKLOADS, late)
  await (await tenantOf(cluster, 'blue', ['host-mounts'])).must('POST', WORKLOADS, late)
})

test('a tenant cannot publish a port on an address that other nodes treat as local', async () => {
  const { tenant } = await start()
  const on = (hostAddress: string) =>
    workloadOf('web', { ports: [{ container: 80, host: 5050, hostAddress }] })
  for (const address of ['0:0:0:0:0:0:0:1', '0::0', '0::ffff:127.0.0.1', '169.254.0.1'])
    await tenant.isRefused('POST', WORKLOADS, on(address))
  for (const address of ['127.0.0.1', '192.0.2.7', '2001:db8::1'])
    await tenant.must('POST', WORKLOADS, on(address))
})

test("a tenant cannot roll back to an admin's host command", async () => {
  const { admin, tenant } = await start()
  await admin.must('POST', WORKLOADS, workloadOf('blue/agent', { image: undefined, command: ['sleep', '9'] }))
  await tenant.must('POST', WORKLOADS, workloadOf('agent'))
  await tenant.isRefused('POST', `${WORKLOADS}/agent/rollback`, { version: 1 })
  await admin.must('POST', `${WORKLOADS}/blue%2Fagent/rollback`, { version: 1 })
})

test.run()
