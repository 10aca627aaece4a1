/** The ClusterRoles `view`, `edit` and `admin` allow what they allow in Kubernetes, in every API, and `kubectl auth can-i` agrees. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type ApiCluster, bearer, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { type Client, clientOf, tenantOf } from '../../harness/api/tenants/tenant.ts'

const RBAC = 'rbac.authorization.k8s.io'
const ROLES = ['view', 'edit', 'admin'] as const
let cluster: ApiCluster

const binding = (name: string, role: string): object => ({
  metadata: { name },
  roleRef: { kind: 'ClusterRole', name: role },
  subjects: [{ kind: 'ServiceAccount', name, namespace: 'shop' }],
})

const BINDINGS = `/apis/${RBAC}/v1/namespaces/shop/rolebindings`

const accountWith = async (role: string, isClusterWide: boolean, purpose: string): Promise<Client> => {
  const admin = clientOf(cluster.local)
  const name = `${purpose}-${role}-${isClusterWide}`
  await admin.must('POST', '/api/v1/namespaces/shop/serviceaccounts', { metadata: { name } })
  await admin.must(
    'POST',
    isClusterWide ? `/apis/${RBAC}/v1/clusterrolebindings` : BINDINGS,
    binding(name, role),
  )
  const response = await admin.must('POST', `/api/v1/namespaces/shop/serviceaccounts/${name}/token`, {
    spec: {},
  })
  return clientOf(cluster.remote, bearer(response.json<{ status: { token: string } }>().status.token).headers)
}

test.before(async () => {
  cluster = await startApiCluster()
  await clientOf(cluster.local).must('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } })
})
test.after(closeAll)

/**
 * Each resource with the lowest role that may read it and write it. Null if none of the three roles may. A leading
 * slash marks a cluster-scoped resource.
 */
const CASES: readonly (readonly [
  group: string,
  resource: string,
  read: string | null,
  write: string | null,
])[] = [
  ['', 'pods', 'view', 'edit'],
  ['apps', 'deployments', 'view', 'edit'],
  ['', 'secrets', 'edit', 'edit'],
  ['coordination.k8s.io', 'leases', 'edit', 'edit'],
  ['', 'resourcequotas', 'view', null],
  ['', 'limitranges', 'view', null],
  ['', 'endpoints', 'view', null],
  [RBAC, 'roles', 'admin', 'admin'],
  [RBAC, 'rolebindings', 'admin', 'admin'],
  ['', '/nodes', null, null],
  ['', '/persistentvolumes', null, null],
  [RBAC, '/clusterroles', null, null],
  [RBAC, '/clusterrolebindings', null, null],
  ['scheduling.k8s.io', '/priorityclasses', null, null],
]

test('each role can read and write the same resources as in Kubernetes', async () => {
  for (const [rank, role] of ROLES.entries())
    for (const isClusterWide of [false, true]) {
      const account = await accountWith(role, isClusterWide, 'each')
      for (const [group, text, read, write] of CASES)
        for (const [verb, least] of [
          ['get', read],
          ['delete', write],
        ] as const) {
          const resource = text.replace('/', '')
          const scope = resource === text ? { namespace: 'shop' } : {}
          const base = `${group === '' ? '/api' : `/apis/${group}`}/v1${resource === text ? '/namespaces/shop' : ''}`
          const { status } = await account.send(verb.toUpperCase(), `${base}/${resource}/none`)
          const isAllowed = least !== null && ROLES.indexOf(least as never) <= rank
          const what = `${role}${isClusterWide ? ' of the cluster' : ''}: ${verb} ${resource}`
          assert.is(status !== 403, isAllowed, `${what}: ${status}`)
          const spec = { resourceAttributes: { verb, group, resource, ...scope } }
          const review = await account.must(
            'POST',
            '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
            { spec },
          )
          assert.is(
            review.json<{ status: { allowed: boolean } }>().status.allowed,
            isAllowed,
            `can-i ${what}`,
          )
        }
      await account.must('GET', '/api/v1/namespaces/shop')
      for (const path of ['/api/v1/namespaces', '/api/v1/namespaces/default', '/api/v1/pods'])
        assert.is((await account.send('GET', path)).status, isClusterWide ? 200 : 403, `${role}: ${path}`)
      await account.isRefused('DELETE', '/api/v1/namespaces/shop')
      await account.isRefused('PATCH', '/apis/networking.k8s.io/v1/namespaces/shop/ingresses/none/status', {})
    }
})

test('a ClusterRoleBinding to admin grants no cluster-scoped access in the other APIs', async () => {
  const account = await accountWith('admin', true, 'other')
  await account.must('GET', '/tutti/v1/workloads')
  await account.isRefused('POST', '/tutti/v1/nodes/ash/drain', {})
  await account.isRefused('POST', '/images/prune')
  await account.isRefused('GET', '/metrics')
  await account.isRefused('POST', '/api/v1', { type: 'GET_AGENTS' })
})

test('a namespace admin can bind its own role, but no higher one', async () => {
  const account = await accountWith('admin', false, 'binds')
  await account.must('POST', BINDINGS, binding('peer', 'admin'))
  await account.isRefused('POST', BINDINGS, binding('higher', 'cluster-admin'))
})

test('a namespace-scoped token can read its quotas and limit ranges, but not delete them', async () => {
  const tenant = await tenantOf(cluster, 'shop')
  for (const plural of ['resourcequotas', 'limitranges']) {
    await tenant.must('GET', `/api/v1/namespaces/shop/${plural}`)
    await tenant.isRefused('DELETE', `/api/v1/namespaces/shop/${plural}`)
  }
})

test.run()
