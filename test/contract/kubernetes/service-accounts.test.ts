/** Service accounts: their tokens, the permissions that bindings grant, and who may write bindings. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readAccountToken, signAccountToken } from '../../../node/ca/account-token.ts'
import { type ApiCluster, bearer, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { type ApiResponse, ask, type Endpoint } from '../../harness/api/client.ts'

const accounts = suite('service accounts')
accounts.after.each(closeAll)

const CORE = '/api/v1/namespaces'
const RBAC = '/apis/rbac.authorization.k8s.io/v1'

const post = (endpoint: Endpoint, path: string, body: unknown, headers = {}): Promise<ApiResponse> =>
  ask(endpoint, path, { method: 'POST', body, headers: { 'content-type': 'application/json', ...headers } })

const account = (name: string) => ({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name } })

const binding = (kind: string, role: string, subjects: readonly object[], name = role) => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind,
  metadata: { name },
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role },
  subjects,
})

const ROBOT = { kind: 'ServiceAccount', name: 'robot', namespace: 'default' }

const tokenOf = async (
  { local }: ApiCluster,
  name: string,
  spec = {},
  namespace = 'default',
): Promise<string> => {
  const path = `${CORE}/${namespace}/serviceaccounts/${name}/token`
  const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec }
  const response = await post(local, path, request)
  assert.is(response.status, 201, response.text)
  return response.json<{ status: { token: string } }>().status.token
}

const messageIn = (response: ApiResponse): string => response.json<{ message: string }>().message

/** Starts a cluster with the account `robot`. `may` returns the status of a request by that account. */
const withRobot = async () => {
  const fixture = await startApiCluster()
  assert.is((await post(fixture.local, `${CORE}/default/serviceaccounts`, account('robot'))).status, 201)
  const token = await tokenOf(fixture, 'robot')
  const may = async (method: string, path: string): Promise<number> =>
    (await ask(fixture.remote, path, { method, ...bearer(token) })).status
  return { ...fixture, token, may }
}

accounts('an account without a binding can use only discovery', async () => {
  const { remote, token, may } = await withRobot()
  const pod = await ask(remote, `${CORE}/default/pods/web`, bearer(token))
  assert.is(pod.status, 403)
  assert.is(
    messageIn(pod),
    'pods "web" is forbidden: User "system:serviceaccount:default:robot" cannot get resource "pods" in API group "" in the namespace "default"',
  )
  const nodes = await ask(remote, '/api/v1/nodes', bearer(token))
  assert.is(
    messageIn(nodes),
    'nodes is forbidden: User "system:serviceaccount:default:robot" cannot list resource "nodes" in API group "" at the cluster scope',
  )
  const shop = await ask(remote, `${CORE}/shop`, bearer(token))
  assert.match(messageIn(shop), /cannot get resource "namespaces" in API group "" in the namespace "shop"$/)
  assert.equal(
    await Promise.all(['/version', '/api', '/apis'].map(path => may('GET', path))),
    [200, 200, 200],
  )
  const workloads = await ask(remote, '/tutti/v1/workloads', bearer(token))
  assert.equal(workloads.json<{ items: readonly unknown[] }>().items, [], 'other APIs show nothing either')
})

accounts('a RoleBinding applies in its namespace, and a ClusterRoleBinding everywhere', async () => {
  const { local, may } = await withRobot()
  const shop = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } }
  assert.is((await post(local, CORE, shop)).status, 201)
  const edit = binding('RoleBinding', 'edit', [ROBOT])
  assert.is((await post(local, `${RBAC}/namespaces/shop/rolebindings`, edit)).status, 201)
  const paths = [`${CORE}/shop/pods`, `${CORE}/default/pods`, '/api/v1/pods', '/api/v1/nodes']
  const all = () => Promise.all(paths.map(path => may('GET', path)))
  assert.equal(await all(), [200, 403, 403, 403])
  assert.is(await may('DELETE', `${CORE}/shop/configmaps/none`), 404)
  await post(local, `${RBAC}/clusterrolebindings`, binding('ClusterRoleBinding', 'view', [ROBOT]))
  assert.equal(await all(), [200, 200, 200, 403])
  assert.is(await may('DELETE', `${CORE}/default/configmaps/none`), 403)
  assert.is(
    await may('DELETE', `${CORE}/shop/configmaps/none`),
    404,
    'the stronger role still applies in shop',
  )
})

accounts('a binding to an unsupported role is stored with a warning, and has no effect', async () => {
  const { local, may } = await withRobot()
  const path = `${RBAC}/namespaces/default/rolebindings`
  const response = await post(local, path, binding('RoleBinding', 'pod-reader', [ROBOT]))
  assert.is(response.status, 201)
  assert.match(String(response.headers.warning), /only the ClusterRoles view, edit, admin and cluster-admin/)
  assert.is(await may('GET', `${CORE}/default/pods`), 403)
})

accounts('a binding requires a roleRef, which is immutable', async () => {
  const { local } = await withRobot()
  const path = `${RBAC}/namespaces/default/rolebindings`
  const { roleRef: _, ...without } = binding('RoleBinding', 'view', [ROBOT])
  const refused = await post(local, path, without)
  assert.match(
    messageIn(refused),
    /roleRef.kind: Unsupported value: "": supported values: "Role", "ClusterRole"/,
  )
  const nameless = await post(local, path, binding('RoleBinding', 'view', [{ kind: 'User' }]))
  assert.match(messageIn(nameless), /subjects\[0\].name: Required value$/)
  assert.is((await post(local, path, binding('RoleBinding', 'view', [ROBOT]))).status, 201)
  const other = binding('RoleBinding', 'edit', [ROBOT], 'view')
  const changed = await ask(local, `${path}/view`, { method: 'PUT', body: other })
  assert.match(messageIn(changed), /roleRef: Invalid value: .*: cannot change roleRef$/)
})

accounts('a caller cannot grant permissions that it lacks', async () => {
  const fixture = await withRobot()
  const headers = bearer(await fixture.tokenFor('operator')).headers
  const [wide, narrow] = [`${RBAC}/clusterrolebindings`, `${RBAC}/namespaces/default/rolebindings`]
  const give = async (path: string, kind: string, role: string): Promise<number> =>
    (await post(fixture.remote, path, binding(kind, role, [ROBOT], `of-${role}`), headers)).status
  assert.is(await give(wide, 'ClusterRoleBinding', 'cluster-admin'), 403)
  assert.is(
    await give(narrow, 'RoleBinding', 'edit'),
    403,
    'edit includes permissions that this operator lacks',
  )
  assert.is(await give(narrow, 'RoleBinding', 'view'), 201)
})

accounts(
  'a token is invalid once it expires or its account or pod is gone, and cannot be forged',
  async () => {
    const fixture = await withRobot()
    const { cluster } = fixture.world.log.state
    const claims = readAccountToken(cluster!, fixture.token)!
    const status = async (token: string): Promise<number> =>
      (await ask(fixture.remote, '/version', bearer(token))).status
    assert.is(await status(fixture.token), 200)
    assert.is(await status(signAccountToken(cluster!, { ...claims, expiresAtMs: 1_000 })), 401, 'expired')
    const pod = { name: 'web.1', uid: 'gone' }
    assert.is(await status(signAccountToken(cluster!, { ...claims, pod })), 401, 'its pod is gone')
    const foreign = { ...cluster!, privateKey: Buffer.from('another').toString('base64') }
    assert.is(await status(signAccountToken(foreign, claims)), 401, 'signed by another cluster')
    const [, payload] = fixture.token.split('.')
    const unsigned = Buffer.from('{"alg":"none"}').toString('base64url')
    assert.is(await status(`${unsigned}.${payload}.AA`), 401, 'without a signature')
    assert.is(await status(await tokenOf(fixture, 'robot', { audiences: ['vault'] })), 401, 'wrong audience')
    await ask(fixture.local, `${CORE}/default/serviceaccounts/robot`, { method: 'DELETE' })
    assert.is(await status(fixture.token), 401, 'the account is gone')
    await post(fixture.local, `${CORE}/default/serviceaccounts`, account('robot'))
    assert.is(await status(fixture.token), 401, 'the account was recreated')
  },
)

accounts('a token can be bound to a pod, and the response has the effective spec', async () => {
  const { local, remote, world, consensus } = await startApiCluster()
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' } }
  const spec = { containers: [{ name: 'main', image: 'nginx' }] }
  assert.is((await post(local, `${CORE}/default/pods`, { ...pod, spec })).status, 201)
  world.settle()
  const request = (boundObjectRef: object, name = 'default') =>
    post(local, `${CORE}/default/serviceaccounts/${name}/token`, {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      spec: { boundObjectRef },
    })
  const web = { apiVersion: 'v1', kind: 'Pod', name: 'web' }
  const issued = (await request(web)).json<{ spec: object; status: { token: string } }>()
  assert.equal(issued.spec, {
    boundObjectRef: web,
    audiences: ['https://kubernetes.default.svc.cluster.local'],
    expirationSeconds: 3_600,
  })
  const status = async () => (await ask(remote, '/version', bearer(issued.status.token))).status
  assert.is(await status(), 200)
  assert.is((await request({ ...web, uid: 'another' })).status, 409)
  assert.is((await request({ ...web, name: 'none' })).status, 404)
  assert.is((await request({ ...web, kind: 'Secret' })).status, 400)
  await post(local, `${CORE}/default/serviceaccounts`, account('robot'))
  assert.is((await request(web, 'robot')).status, 400, 'the pod has another account')
  for (const { id } of consensus.state().pods.values()) world.report({ id, state: 'stopped' })
  assert.is(await status(), 401, 'the pod has stopped')
})

accounts.run()
