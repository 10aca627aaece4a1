/** RBAC and namespace isolation: checks the access table against real API servers. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { AuditEvent } from '../../node/api/audit-writer.ts'
import type { DialectFactory } from '../../node/api/dialect.ts'
import { type Access, checkAccess } from '../../node/api/requests/access.ts'
import type { ApiRequest } from '../../node/api/requests/request.ts'
import { nativeDialect, PREFIX } from '../../node/dialects/native/native.ts'
import type { TokenRequest } from '../../node/dialects/native/schema/access.ts'
import type { EventView } from '../../node/dialects/native/schema/api.ts'
import { createApi } from '../../node/lifecycle/create-api.ts'
import { GRANT_NAMES } from '../../node/peers/caller.ts'
import type { Grant, NodeId, ObjectSpec, Role } from '../../scheduler/index.ts'
import {
  bearer,
  closeAll,
  LOCAL_ONLY_ROUTES,
  optionsFor,
  ROUTES,
  startApiCluster,
  webFile,
} from '../harness/api/api-cluster.ts'
import { ask } from '../harness/api/client.ts'
import { ACCESS } from '../harness/api/native-access.ts'
import { AT_MS, apiWorld, spec } from '../harness/api/world.ts'

const roles = suite('api roles')
roles.after.each(closeAll)

/** A cluster with setup functions that keep each sample request valid, whatever earlier requests changed. */
const startPopulatedCluster = async (note: (seen: AuditEvent) => void = () => undefined) => {
  const cluster = await startApiCluster(['ash', 'birch', 'cedar'], { note })
  const { world } = cluster
  const cedar = world.members.get('peer-cedar')
  assert.ok(cedar)
  world.members.set('peer-cedar', { ...cedar, state: 'dead' })
  const id = 'peer-cedar' as NodeId
  world.log.commit({ type: 'node/Verdict', id, state: 'dead', reason: 'test', atMs: AT_MS })
  const prepare = (name: string): void => {
    if (world.log.state.workloads.has(name)) return
    world.apply(spec(name))
    world.settle()
  }
  const prepareConfig = (spec: ObjectSpec): void => {
    if (world.log.state.objects.has(`config/${spec.name}`)) return
    world.log.commit({ type: 'object/Put', spec, checkIndex: null, atMs: AT_MS })
  }
  return { ...cluster, prepare, prepareConfig }
}

/** The tokens of the access matrix. `mayCall` says whether the token satisfies a row of the access table. */
const BEARERS: readonly {
  readonly role: Role
  readonly more?: Partial<TokenRequest>
  mayCall(access: Access): boolean
}[] = [
  { role: 'viewer', mayCall: ({ role }) => role === 'viewer' },
  { role: 'operator', mayCall: ({ role, grant }) => role !== 'admin' && grant === undefined },
  {
    role: 'operator',
    more: { grants: ['exec', 'copy', 'secrets', 'chaos'] },
    mayCall: ({ role }) => role !== 'admin',
  },
  { role: 'admin', mayCall: () => true },
  {
    role: 'viewer',
    more: { namespace: 'default' },
    mayCall: ({ role, scope }) => role === 'viewer' && scope !== 'cluster',
  },
  {
    role: 'operator',
    more: { namespace: 'prod' },
    mayCall: ({ role, scope, grant }) => role !== 'admin' && scope !== 'cluster' && grant === undefined,
  },
]

roles('S8: each route admits exactly the roles, permissions and namespaces that it requires', async () => {
  for (const { role, more = {}, mayCall } of BEARERS) {
    const tried: string[] = []
    const { remote, tokenFor, prepare, prepareConfig } = await startPopulatedCluster(({ trail, action }) => {
      if (trail === 'tried') tried.push(action)
    })
    const { headers } = bearer(await tokenFor(role, more))
    let refusedCount = 0
    for (const { route, access: needed, method, path, body, status } of ROUTES) {
      prepare('web')
      prepare('prod/web')
      for (const namespace of ['', 'prod/']) {
        prepareConfig({ type: 'config', name: `${namespace}app`, data: {} })
        prepareConfig({ type: 'config', name: `${namespace}db`, data: {}, secret: true })
      }
      const isAllowed = mayCall(needed)
      // Access is checked before the body is parsed.
      const sent = isAllowed ? body : '{ this is no JSON'
      const response = await ask(remote, `/tutti/v1${path}`, {
        method,
        headers,
        ...(sent === undefined || method === 'GET' ? {} : { body: sent }),
      })
      const expected = isAllowed && !LOCAL_ONLY_ROUTES.has(route) ? status : 403
      assert.is(response.status, expected, `${role} ${JSON.stringify(more)}: ${route}: ${response.text}`)
      if (expected === 403) assert.is(response.error().code, 'E_FORBIDDEN')
      if (!isAllowed) assert.is(tried.length, ++refusedCount, `${route} is in the audit trail`)
    }
    await closeAll()
  }
})

roles('each route declares its documented role', () => {
  const mounted = new Map<string, Access>()
  const record: DialectFactory = deps => {
    const dialect = nativeDialect(deps)
    dialect.mount({
      add: ({ method, path, access }) => mounted.set(`${method} ${path.replace(PREFIX, '')}`, access),
    })
    return dialect
  }
  createApi(optionsFor('/tmp', 'never-started', false), apiWorld(['ash']).deps('ash'), [record])
  assert.equal(Object.fromEntries([...mounted].sort()), Object.fromEntries(Object.entries(ACCESS).sort()))
  for (const [route, { role, scope }] of mounted) {
    const isChange = !route.startsWith('GET') && route !== 'POST /login-links'
    if (isChange) assert.is.not(role, 'viewer', `${route}: a viewer cannot write`)
    if (/\/(nodes|tokens)/.test(route)) assert.is(scope, 'cluster', route)
  }
})

roles('a permission must be granted by name, except to admins', () => {
  const caller = { name: 'token/t', via: null, from: null, namespace: null }
  const request = (role: Role, grants: readonly Grant[]) =>
    ({ method: 'POST', path: '/x', caller: { ...caller, role, grants } }) as unknown as ApiRequest
  for (const grant of GRANT_NAMES) {
    const needed = { role: 'operator', grant, scope: 'namespace' } as const
    const others = GRANT_NAMES.filter(name => name !== grant)
    assert.throws(
      () => checkAccess(request('operator', others), needed),
      new RegExp(`permission ${grant}|may not`),
    )
    assert.throws(() => checkAccess(request('viewer', [grant]), needed))
    checkAccess(request('operator', [grant]), needed)
    checkAccess(request('admin', []), needed)
  }
})

roles('a namespace-scoped token sees only its namespace, by any name and on every route', async () => {
  const { world, remote, tokenFor } = await startApiCluster(['ash', 'birch'])
  for (const name of ['web', 'prod/web', 'test/canary', 'canary']) world.apply(spec(name, { count: 2 }))
  world.settle()
  const podIds = [...world.log.state.pods.values()]
    .filter(pod => pod.workload.endsWith('canary'))
    .map(pod => pod.id)
  const prod = bearer(await tokenFor('operator', { namespace: 'prod' }))
  const home = bearer(await tokenFor('operator', { namespace: 'default' }))
  const get = async (who: object, path: string) => ask(remote, `/tutti/v1${path}`, who)
  const names = async (who: object, path: string) =>
    (await get(who, path)).items<{ name: string }>().map(({ name }) => name)
  assert.equal(await names(prod, '/workloads'), ['prod/web'])
  assert.equal(await names(home, '/workloads'), ['canary', 'web'])
  assert.equal(await names(prod, '/pods'), ['prod/web.1', 'prod/web.2'])
  assert.equal(await names(prod, '/pods?workload=web'), ['prod/web.1', 'prod/web.2'])
  assert.equal(await names(prod, '/workloads/web'), ['prod/web'])
  assert.equal(await names(prod, '/workloads/prod%2Fweb'), ['prod/web'])
  assert.equal(await names(home, '/workloads/default%2Fweb'), ['web'])
  const foreignTargets = [
    ...podIds,
    'test/canary',
    'test/canary.1',
    'canery',
    'ash',
    'peer-ash',
    'canary@ash',
    'node/ash',
  ]
  for (const target of foreignTargets)
    for (const path of ['/workloads/', '/explain/', '/logs/']) {
      const response = await get(prod, path + encodeURIComponent(target))
      assert.ok([403, 404].includes(response.status), `${path}${target}: ${response.status}`)
      assert.not.match(response.text.replaceAll(target, ''), /canary/, `${path}${target}`)
    }
  for (const { id, workload } of world.log.state.pods.values())
    for (const path of ['/explain/', '/logs/']) {
      const { status } = await get(home, path + id)
      if (workload.includes('/')) assert.is(status, 404, 'a pod of another namespace by its id')
      else if (path === '/explain/') assert.is(status, 200)
    }
  assert.is((await get(home, '/explain/ash')).status, 404, 'nodes are not namespaced')
  const events = (await get(prod, '/events')).text
    .trim()
    .split('\n')
    .map(line => JSON.parse(line) as EventView)
  assert.ok(events.length > 2)
  for (const { subject } of events) assert.match(subject, /^(workload|pod)\/prod\/web/)
})

roles('a namespace-scoped token changes only its namespace', async () => {
  const { world, remote, tokenFor } = await startApiCluster(['ash', 'birch'])
  world.apply(spec('web'))
  const { headers } = bearer(await tokenFor('operator', { namespace: 'prod' }))
  const send = (method: string, path: string, body?: unknown) =>
    ask(remote, `/tutti/v1${path}`, { method, headers, ...(body === undefined ? {} : { body }) })
  assert.is((await send('POST', '/workloads', { spec: webFile(2) })).status, 200)
  assert.is(world.log.state.workloads.get('prod/web')?.spec.count, 2)
  const foreign = { spec: { ...(webFile(2) as object), name: 'test/web' } }
  assert.is((await send('POST', '/workloads', foreign)).status, 403)
  assert.is((await send('POST', '/workloads', { ...foreign, dryRun: true })).status, 403)
  assert.is((await send('POST', '/workloads/web/scale', { count: 5 })).status, 200)
  assert.is(world.log.state.workloads.get('prod/web')?.spec.count, 5)
  for (const [method, path, body] of [
    ['POST', '/workloads/default%2Fweb/scale', { count: 9 }],
    ['POST', '/workloads/test%2Fweb/stop', {}],
    ['DELETE', '/workloads/default%2Fweb'],
  ] as const)
    assert.is((await send(method, path, body)).status, 403, path)
  assert.is((await send('DELETE', '/workloads/web')).status, 200)
  assert.equal([...world.log.state.workloads.keys()], ['web'])
  assert.is(world.log.state.workloads.get('web')?.spec.count, 1)
})

roles('suggestions come only from the namespace of the mistyped name', async () => {
  const { world, local } = await startApiCluster()
  world.apply(spec('prod/secret-shop'))
  const path = (name: string): string => `/tutti/v1/workloads/${encodeURIComponent(name)}`
  assert.not.match((await ask(local, path('secret-shap'))).text, 'shop')
  assert.is((await ask(local, path('prod/secret-shap'))).error().facts.guess, 'prod/secret-shop')
})

roles.run()
