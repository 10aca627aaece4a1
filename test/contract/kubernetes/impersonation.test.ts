/** Acting as another user (`kubectl --as`), and questions about what users may do. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type ApiCluster, bearer, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { type ApiResponse, ask } from '../../harness/api/client.ts'

const acting = suite('acting as another user')
acting.after.each(closeAll)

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
  const answer = await ask(local, path, { method: 'POST', body })
  assert.is(answer.status, 201, answer.text)
}

/** Ann views the namespace shop, the group `ops` edits all, and robot views all and edits shop. */
const withBindings = async (): Promise<ApiCluster> => {
  const made = await startApiCluster()
  await create(made, CORE, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } })
  const robot = { kind: 'ServiceAccount', name: 'robot', namespace: 'default' }
  const [narrow, wide] = [`${RBAC}/namespaces/shop/rolebindings`, `${RBAC}/clusterrolebindings`]
  await create(made, narrow, binding('RoleBinding', 'view', { kind: 'User', name: 'ann' }))
  await create(made, narrow, binding('RoleBinding', 'edit', robot))
  await create(made, wide, binding('ClusterRoleBinding', 'edit', { kind: 'Group', name: 'ops' }))
  await create(made, wide, binding('ClusterRoleBinding', 'view', robot))
  return made
}

const messageIn = (answer: ApiResponse): string => answer.json<{ message: string }>().message

acting('an admin who acts as a user has only the rights of that user, on every API', async () => {
  const { local } = await withBindings()
  const status = async (path: string, headers: Readonly<Record<string, string>>, method = 'GET') =>
    (await ask(local, path, { method, headers })).status
  const secrets = await ask(local, `${CORE}/default/secrets`, { headers: as('nobody') })
  assert.is(secrets.status, 403)
  assert.is(
    messageIn(secrets),
    'secrets is forbidden: User "nobody" cannot list resource "secrets" in API group "" in the namespace "default"',
  )
  assert.is(await status('/api/v1/pods?watch=true', as('nobody')), 403, 'a stream')
  assert.is(await status(`${CORE}/default/pods/web/exec?command=sh`, as('nobody'), 'POST'), 403, 'a command')
  assert.is(await status('/tutti/v1/tokens', as('nobody')), 403, "Tutti's own API")
  assert.equal((await ask(local, '/containers/json', { headers: as('nobody') })).json(), [], "Docker's API")
  assert.is(await status(`${CORE}/shop/pods`, as('ann')), 200)
  assert.is(await status(`${CORE}/default/pods`, as('ann')), 403)
  assert.is(await status(`${CORE}/shop/pods/none`, as('ann'), 'DELETE'), 403)
  assert.is(await status(`${CORE}/shop/pods/none`, as('joe', 'dev', 'ops'), 'DELETE'), 404)
  assert.is(await status(`${CORE}/shop/pods/none`, as('joe', 'dev, ops'), 'DELETE'), 403, 'one group')
  assert.is(await status(`${CORE}/shop/secrets`, as(ROBOT)), 200)
  assert.is(await status(`${CORE}/default/secrets`, as(ROBOT)), 403)
  assert.is(await status('/tutti/v1/tokens', as('joe', 'system:masters')), 200)
})

acting('acting as a token gives the rights of that token, while it is valid', async () => {
  const made = await startApiCluster()
  await made.tokenFor('viewer', { name: 'reader' })
  const [token] = [...made.world.log.state.tokens.values()]
  const remove = () =>
    ask(made.local, `${CORE}/default/pods/none`, { method: 'DELETE', headers: as(`token/${token!.id}`) })
  const list = () => ask(made.local, '/api/v1/pods', { headers: as(`token/${token!.id}`) })
  assert.equal([(await list()).status, (await remove()).status], [200, 403])
  await ask(made.local, `/tutti/v1/tokens/${token!.id}`, { method: 'DELETE' })
  assert.is((await list()).status, 403)
})

acting('only an admin of the whole cluster acts as others, and never as the local admin', async () => {
  const made = await withBindings()
  const pods = async (token: string, headers: Readonly<Record<string, string>>) =>
    ask(made.remote, '/api/v1/pods', { headers: { ...bearer(token).headers, ...headers } })
  const operator = await pods(await made.tokenFor('operator'), as('ann'))
  assert.is(operator.status, 403)
  assert.match(messageIn(operator), /^users "ann" is forbidden: User "token\/.*" cannot impersonate resource/)
  const account = await pods(await made.tokenFor('operator'), as(ROBOT))
  assert.match(messageIn(account), /"serviceaccounts" in API group "" in the namespace "default"$/)
  const admin = await made.tokenFor('admin')
  assert.is((await pods(admin, as('joe', 'ops'))).status, 200)
  assert.is((await pods(admin, as('local', 'system:masters'))).status, 403)
  assert.is((await pods(admin, { 'impersonate-group': 'ops' })).status, 400, 'a group without a user')
  assert.is((await pods(admin, { 'impersonate-user': '' })).status, 400, 'an empty name')
})

acting('the audit trail names the caller and the user', async () => {
  const made = await withBindings()
  const config = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'app' } }
  const headers = as('joe', 'ops')
  const answer = await ask(made.local, `${CORE}/shop/configmaps`, { method: 'POST', body: config, headers })
  assert.is(answer.status, 201, answer.text)
  const { text } = await ask(made.local, '/tutti/v1/audit')
  const records = text.replaceAll('\\"', '"')
  assert.match(records, /"who":"local","name":null,"from":"as joe",[^\n]*"target":"config\/shop\/app"/)
})

acting('a user that an admin acts as is shown with its groups', async () => {
  const { local } = await startApiCluster()
  const question = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }
  const whoami = async (headers: Readonly<Record<string, string>>) => {
    const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews'
    const answer = await ask(local, path, { method: 'POST', body: question, headers })
    return answer.json<{ status: { userInfo: object } }>().status.userInfo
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

type Asked = {
  readonly verb: string
  readonly group?: string
  readonly resource: string
  readonly namespace?: string
}

const METHODS: Readonly<Record<string, string>> = { delete: 'DELETE' }

/** Every verb on something that does not exist, so that nothing changes. */
const requestOf = ({ verb, group = '', resource, namespace }: Asked): readonly [string, string] => {
  const root = group === '' ? '/api/v1' : `/apis/${group}/v1`
  const place = namespace === undefined ? '' : `/namespaces/${namespace}`
  return [METHODS[verb] ?? 'GET', `${root}${place}/${resource}${verb === 'list' ? '' : '/none'}`]
}

acting('every way to ask about rights agrees with what happens', async () => {
  const made = await withBindings()
  const { local } = made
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
  const asked: readonly Asked[] = ['list', 'get', 'delete'].flatMap(verb => [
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
    for (const each of asked) {
      const headers = as(user, ...groups)
      const [method, path] = requestOf(each)
      const isDone = (await ask(local, path, { method, headers })).status !== 403
      const review = async (kind: string, spec: object, sent: object, place = ''): Promise<boolean> => {
        const body = {
          apiVersion: 'authorization.k8s.io/v1',
          kind,
          spec: { ...spec, resourceAttributes: each },
        }
        const plural = `${kind.toLowerCase()}s`
        const answer = await ask(local, `${REVIEWS}${place}/${plural}`, { method: 'POST', body, ...sent })
        assert.is(answer.status, 201, answer.text)
        return answer.json<{ status: { allowed: boolean } }>().status.allowed
      }
      const what = `${user}: ${method} ${path}`
      assert.is(await review('SelfSubjectAccessReview', {}, { headers }), isDone, `${what}, can-i --as`)
      assert.is(
        await review('SubjectAccessReview', { user, groups }, {}),
        isDone,
        `${what}, for another user`,
      )
      if (each.namespace !== undefined)
        assert.is(
          await review('LocalSubjectAccessReview', { user, groups }, {}, `/namespaces/${each.namespace}`),
          isDone,
          `${what}, in the namespace`,
        )
    }
})

acting('questions about other users are for admins, and about a namespace for its operators', async () => {
  const made = await withBindings()
  const headers = bearer(await made.tokenFor('operator', { namespace: 'shop' })).headers
  const send = async (kind: string, place: string, namespace: string): Promise<number> => {
    const spec = { user: 'ann', resourceAttributes: { verb: 'get', resource: 'pods', namespace } }
    const body = { apiVersion: 'authorization.k8s.io/v1', kind, spec }
    const path = `${REVIEWS}${place}/${kind.toLowerCase()}s`
    return (await ask(made.remote, path, { method: 'POST', body, headers })).status
  }
  assert.is(await send('SubjectAccessReview', '', 'shop'), 403)
  assert.is(await send('LocalSubjectAccessReview', '/namespaces/shop', 'shop'), 201)
  assert.is(await send('LocalSubjectAccessReview', '/namespaces/default', 'default'), 403)
  assert.is(await send('LocalSubjectAccessReview', '/namespaces/shop', 'default'), 400)
})

acting('only admins may do what the API has no path for, such as acting as others', async () => {
  const made = await withBindings()
  const mayI = async (role: string, verb: string, resource: string): Promise<boolean> => {
    const spec = { resourceAttributes: { verb, resource, group: '' } }
    const body = { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview', spec }
    const { headers } = bearer(await made.tokenFor(role))
    const answer = await ask(made.remote, `${REVIEWS}/selfsubjectaccessreviews`, {
      method: 'POST',
      body,
      headers,
    })
    return answer.json<{ status: { allowed: boolean } }>().status.allowed
  }
  for (const resource of ['users', 'groups', 'serviceaccounts'])
    assert.equal(
      [await mayI('operator', 'impersonate', resource), await mayI('admin', 'impersonate', resource)],
      [false, true],
      resource,
    )
})

acting.run()
