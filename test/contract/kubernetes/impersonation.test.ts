/** Impersonation (`kubectl --as`) and access reviews (`kubectl auth can-i`). */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type ApiCluster, bearer, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { type ApiResponse, ask } from '../../harness/api/client.ts'

const test = suite('impersonation')
test.after.each(closeAll)

const CORE = '/api/v1/namespaces'
const RBAC = '/apis/rbac.authorization.k8s.io/v1'
const REVIEWS = '/apis/authorization.k8s.io/v1'
const ROBOT = 'system:serviceaccount:default:robot'

const as = (user: string, ...groups: readonly string[]): Readonly<Record<string, string>> => ({
  'impersonate-user': user,
  ...(groups.length === 0 ? {} : { 'impersonate-group': groups as unknown as string }),
})

const binding = (kind: string, role: string, subject: object) => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind,
  metadata: { name: role },
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role },
  subjects: [subject],
})

const create = async ({ local }: ApiCluster, path: string, body: unknown): Promise<void> => {
  const response = await ask(local, path, { method: 'POST', body })
  assert.is(response.status, 201, response.text)
}

/**
 * Ann can view the namespace `shop`. The group `ops` can edit everything. Robot can view everything and edit `shop`.
 */
const withBindings = async (): Promise<ApiCluster> => {
  const cluster = await startApiCluster()
  await create(cluster, CORE, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } })
  const robot = { kind: 'ServiceAccount', name: 'robot', namespace: 'default' }
  const [narrow, wide] = [`${RBAC}/namespaces/shop/rolebindings`, `${RBAC}/clusterrolebindings`]
  await create(cluster, narrow, binding('RoleBinding', 'view', { kind: 'User', name: 'ann' }))
  await create(cluster, narrow, binding('RoleBinding', 'edit', robot))
  await create(cluster, wide, binding('ClusterRoleBinding', 'edit', { kind: 'Group', name: 'ops' }))
  await create(cluster, wide, binding('ClusterRoleBinding', 'view', robot))
  return cluster
}

const messageIn = (response: ApiResponse): string => response.json<{ message: string }>().message

test('an admin who impersonates a user has only the permissions of that user, on every API', async () => {
  const { local } = await withBindings()
  const status = async (path: string, headers: Readonly<Record<string, string>>, method = 'GET') =>
    (await ask(local, path, { method, headers })).status
  const secrets = await ask(local, `${CORE}/default/secrets`, { headers: as('nobody') })
  assert.is(secrets.status, 403)
  assert.is(
    messageIn(secrets),
    'secrets is forbidden: User "nobody" cannot list resource "secrets" in API group "" in the namespace "default"',
  )
  assert.is(await status('/api/v1/pods?watch=true', as('nobody')), 403, 'watch')
  assert.is(await status(`${CORE}/default/pods/web/exec?command=sh`, as('nobody'), 'POST'), 403, 'exec')
  assert.is(await status('/tutti/v1/tokens', as('nobody')), 403, "Tutti's own API")
  assert.equal((await ask(local, '/containers/json', { headers: as('nobody') })).json(), [], "Docker's API")
  assert.is(await status(`${CORE}/shop/pods`, as('ann')), 200)
  assert.is(await status(`${CORE}/default/pods`, as('ann')), 403)
  assert.is(await status(`${CORE}/shop/pods/none`, as('ann'), 'DELETE'), 403)
  assert.is(await status(`${CORE}/shop/pods/none`, as('joe', 'dev', 'ops'), 'DELETE'), 404)
  assert.is(
    await status(`${CORE}/shop/pods/none`, as('joe', 'dev, ops'), 'DELETE'),
    403,
    'a comma does not separate groups',
  )
  assert.is(await status(`${CORE}/shop/secrets`, as(ROBOT)), 200)
  assert.is(await status(`${CORE}/default/secrets`, as(ROBOT)), 403)
  assert.is(await status('/tutti/v1/tokens', as('joe', 'system:masters')), 200)
})

test('impersonating a token grants its permissions only while it is valid', async () => {
  const cluster = await startApiCluster()
  await cluster.tokenFor('viewer', { name: 'reader' })
  const [token] = [...cluster.world.log.state.tokens.values()]
  const remove = () =>
    ask(cluster.local, `${CORE}/default/pods/none`, { method: 'DELETE', headers: as(`token/${token!.id}`) })
  const list = () => ask(cluster.local, '/api/v1/pods', { headers: as(`token/${token!.id}`) })
  assert.equal([(await list()).status, (await remove()).status], [200, 403])
  await ask(cluster.local, `/tutti/v1/tokens/${token!.id}`, { method: 'DELETE' })
  assert.is((await list()).status, 403)
})

test('only a cluster admin can impersonate, and never the local admin', async () => {
  const cluster = await withBindings()
  const pods = async (token: string, headers: Readonly<Record<string, string>>) =>
    ask(cluster.remote, '/api/v1/pods', { headers: { ...bearer(token).headers, ...headers } })
  const operator = await pods(await cluster.tokenFor('operator'), as('ann'))
  assert.is(operator.status, 403)
  assert.match(messageIn(operator), /^users "ann" is forbidden: User "token\/.*" cannot impersonate resource/)
  const account = await pods(await cluster.tokenFor('operator'), as(ROBOT))
  assert.match(messageIn(account), /"serviceaccounts" in API group "" in the namespace "default"$/)
  const admin = await cluster.tokenFor('admin')
  assert.is((await pods(admin, as('joe', 'ops'))).status, 200)
  assert.is((await pods(admin, as('local', 'system:masters'))).status, 403)
  assert.is((await pods(admin, { 'impersonate-group': 'ops' })).status, 400, 'a group without a user')
  assert.is((await pods(admin, { 'impersonate-user': '' })).status, 400, 'an empty name')
})

test('the audit trail records both the caller and the impersonated user', async () => {
  const cluster = await withBindings()
  const config = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'app' } }
  const headers = as('joe', 'ops')
  const response = await ask(cluster.local, `${CORE}/shop/configmaps`, {
    method: 'POST',
    body: config,
    headers,
  })
  assert.is(response.status, 201, response.text)
  const { text } = await ask(cluster.local, '/tutti/v1/audit')
  const records = text.replaceAll('\\"', '"')
  assert.match(records, /"who":"local","name":null,"from":"as joe",[^\n]*"target":"config\/shop\/app"/)
})

test('SelfSubjectReview returns the impersonated user and groups', async () => {
  const { local } = await startApiCluster()
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }
  const whoami = async (headers: Readonly<Record<string, string>>) => {
    const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews'
    const response = await ask(local, path, { method: 'POST', body: review, headers })
    return response.json<{ status: { userInfo: object } }>().status.userInfo
  }
  const more = { 'impersonate-uid': 'u1', 'impersonate-extra-acme.com%2fproject': 'blue' }
  assert.equal(await whoami({ ...as('joe', 'dev', 'ops'), ...more }), {
    username: 'joe',
    groups: ['dev', 'ops', 'system:authenticated'],
    uid: 'u1',
    extra: { 'acme.com/project': ['blue'] },
  })
  assert.equal(await whoami(as(ROBOT)), {
    username: ROBOT,
    groups: ['system:serviceaccounts', 'system:serviceaccounts:default', 'system:authenticated'],
  })
})

type Attributes = {
  readonly verb: string
  readonly group?: string
  readonly resource: string
  readonly namespace?: string
}

const METHODS: Readonly<Record<string, string>> = { delete: 'DELETE' }

/** The method and path for these attributes. The object does not exist, so the request changes nothing. */
const requestOf = ({ verb, group = '', resource, namespace }: Attributes): readonly [string, string] => {
  const root = group === '' ? '/api/v1' : `/apis/${group}/v1`
  const scope = namespace === undefined ? '' : `/namespaces/${namespace}`
  return [METHODS[verb] ?? 'GET', `${root}${scope}/${resource}${verb === 'list' ? '' : '/none'}`]
}

test('every kind of access review agrees with the real request', async () => {
  const cluster = await withBindings()
  const { local } = cluster
  const users = [
    { user: 'nobody', groups: ['system:authenticated'] },
    { user: 'ann', groups: ['system:authenticated'] },
    { user: 'joe', groups: ['ops', 'system:authenticated'] },
    {
      user: ROBOT,
      groups: ['system:serviceaccounts', 'system:serviceaccounts:default', 'system:authenticated'],
    },
    { user: 'eve', groups: ['system:masters', 'system:authenticated'] },
  ]
  const attributes: readonly Attributes[] = ['list', 'get', 'delete'].flatMap(verb => [
    ...['pods', 'secrets', 'configmaps'].flatMap(resource => [
      { verb, resource, namespace: 'shop' },
      { verb, resource, namespace: 'default' },
    ]),
    { verb, group: 'apps', resource: 'deployments', namespace: 'shop' },
    { verb, resource: 'nodes' },
    { verb, resource: 'namespaces' },
    { verb, group: RBAC.split('/')[2]!, resource: 'clusterroles' },
  ])
  for (const { user, groups } of users)
    for (const each of attributes) {
      const headers = as(user, ...groups)
      const [method, path] = requestOf(each)
      const isAllowed = (await ask(local, path, { method, headers })).status !== 403
      const review = async (kind: string, spec: object, sent: object, scope = ''): Promise<boolean> => {
        const body = {
          apiVersion: 'authorization.k8s.io/v1',
          kind,
          spec: { ...spec, resourceAttributes: each },
        }
        const plural = `${kind.toLowerCase()}s`
        const response = await ask(local, `${REVIEWS}${scope}/${plural}`, { method: 'POST', body, ...sent })
        assert.is(response.status, 201, response.text)
        return response.json<{ status: { allowed: boolean } }>().status.allowed
      }
      const what = `${user}: ${method} ${path}`
      assert.is(await review('SelfSubjectAccessReview', {}, { headers }), isAllowed, `${what}, can-i --as`)
      assert.is(
        await review('SubjectAccessReview', { user, groups }, {}),
        isAllowed,
        `${what}, for another user`,
      )
      if (each.namespace !== undefined)
        assert.is(
          await review('LocalSubjectAccessReview', { user, groups }, {}, `/namespaces/${each.namespace}`),
          isAllowed,
          `${what}, in the namespace`,
        )
    }
})

test('SubjectAccessReview requires an admin, and LocalSubjectAccessReview an operator of the namespace', async () => {
  const cluster = await withBindings()
  const headers = bearer(await cluster.tokenFor('operator', { namespace: 'shop' })).headers
  const send = async (kind: string, scope: string, namespace: string): Promise<number> => {
    const spec = { user: 'ann', resourceAttributes: { verb: 'get', resource: 'pods', namespace } }
    const body = { apiVersion: 'authorization.k8s.io/v1', kind, spec }
    const path = `${REVIEWS}${scope}/${kind.toLowerCase()}s`
    return (await ask(cluster.remote, path, { method: 'POST', body, headers })).status
  }
  assert.is(await send('SubjectAccessReview', '', 'shop'), 403)
  assert.is(await send('LocalSubjectAccessReview', '/namespaces/shop', 'shop'), 201)
  assert.is(await send('LocalSubjectAccessReview', '/namespaces/default', 'default'), 403)
  assert.is(await send('LocalSubjectAccessReview', '/namespaces/shop', 'default'), 400)
})

test('access reviews allow verbs without a route, such as impersonate, only to admins', async () => {
  const cluster = await withBindings()
  const mayI = async (role: string, verb: string, resource: string): Promise<boolean> => {
    const spec = { resourceAttributes: { verb, resource, group: '' } }
    const body = { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview', spec }
    const { headers } = bearer(await cluster.tokenFor(role))
    const response = await ask(cluster.remote, `${REVIEWS}/selfsubjectaccessreviews`, {
      method: 'POST',
      body,
      headers,
    })
    return response.json<{ status: { allowed: boolean } }>().status.allowed
  }
  for (const resource of ['users', 'groups', 'serviceaccounts'])
    assert.equal(
      [await mayI('operator', 'impersonate', resource), await mayI('admin', 'impersonate', resource)],
      [false, true],
      resource,
    )
})

test.run()
