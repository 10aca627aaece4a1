/** A framework's lifecycle through the HTTP API, and its isolation from tokens of other namespaces. */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { sandboxPath } from '../../../../../node/dialects/mesos/files/paths.ts'
import { volumeOf } from '../../../../../node/dialects/mesos/model/reservations.ts'
import { workloadTasks } from '../../../../../node/dialects/mesos/tasks/workloads.ts'
import { podsOfWorkload } from '../../../../../scheduler/index.ts'
import { allObjects } from '../../../../../scheduler/state/object-table.ts'
import { CallingFramework } from '../../../../clients/mesos/calling-framework.ts'
import { bearer } from '../../../../harness/api/api-cluster.ts'
import { ask } from '../../../../harness/api/client.ts'
import { until } from '../../../../harness/run-command.ts'
import { closeWorlds, EXECUTOR, start as startWorld, taskNamed } from '../executor/world.ts'
import { command } from '../tasks/world.ts'

const frameworks: CallingFramework[] = []
test.after.each(async () => {
  for (const framework of frameworks.splice(0)) framework.close()
  await closeWorlds()
})

const INFO = { user: 'root', name: 'try' }

const start = async (id = '') => {
  const started = await startWorld()
  const { deps, world, remote, tokenFor, request } = started
  const lead = (): void => deps.offers.open('term', () => undefined)
  lead()
  const token = await tokenFor('operator')
  const address = `${remote.host}:${remote.port}`
  const framework = new CallingFramework(token)
  frameworks.push(framework)
  framework.id = id
  await framework.subscribe(address)
  const send = (path: string, body?: unknown, as = token, headers = {}) =>
    ask(remote, path, {
      method: body === undefined ? 'GET' : 'POST',
      body,
      headers: { ...bearer(as).headers, 'content-type': 'application/json', ...headers },
    })
  const run = async (name: string, state: 'running' | 'failed'): Promise<void> => {
    await workloadTasks(deps).launch(request(), { id: { value: framework.id } }, [command(name)])
    world.settle()
    const [pod] = podsOfWorkload(world.log.state, `${framework.id}/${name}`)
    if (state === 'failed') world.report({ id: pod!.id, state, containers: [] })
  }
  const call = (type: string, fields: object = {}, streamId?: string) =>
    framework.call(address, type, fields, streamId)
  return { ...started, address, framework, lead, send, run, call }
}

const accept = (...task_infos: readonly JsonMap[]) => ({
  offer_ids: [{ value: 'gone' }],
  operations: [{ type: 'LAUNCH', launch: { task_infos } }],
})

test('the calls of a framework that has closed its stream are forbidden', async () => {
  const { framework, deps, world, run, call } = await start()
  await run('t', 'running')
  framework.close()
  await until('the end of the stream', 30_000, () => (deps.offers.isSeeking(framework.id) ? null : true))
  const kill = { task_id: { value: 't' } }
  for (const response of [
    await call('ACCEPT', accept(command('u'))),
    await call('KILL', kill),
    await call('KILL', kill, ''),
    await call('TEARDOWN'),
  ])
    assert.equal(response, { status: 403, text: 'Framework is not subscribed' })
  assert.not.ok(world.log.state.workloads.get(`${framework.id}/t`)?.stopped, 'the task keeps running')
})

test('after a leader change, only the last stream id may call, and its launches are reported as lost', async () => {
  const { framework, deps, address, lead, call } = await start()
  deps.offers.close()
  lead()
  for (const streamId of ['', 'other'])
    assert.is((await call('ACCEPT', accept(command('u')), streamId)).status, 403)
  assert.is((await call('ACCEPT', accept(command('t')))).status, 202)
  await framework.subscribe(address)
  assert.is((await framework.status(address, 't')).state, 'TASK_LOST')
})

test('a framework that was removed cannot subscribe again', async () => {
  for (const id of ['', 'its-own-id']) {
    const { framework, send, call } = await start(id)
    assert.is((await call('TEARDOWN')).status, 202)
    const subscribe = { framework_info: { ...INFO, id: { value: framework.id } } }
    const { text } = await send('/api/v1/scheduler', { type: 'SUBSCRIBE', subscribe })
    assert.match(text, '{"type":"ERROR","error":{"message":"Framework has been removed"}}')
  }
})

test('a malformed call gets 400, and leaves the stream open', async () => {
  const { framework, address, send, call } = await start()
  const stream = { 'mesos-stream-id': framework.streamId }
  const subscribe = (more: object) => ({
    type: 'SUBSCRIBE',
    subscribe: { framework_info: { ...INFO, ...more } },
  })
  for (const [body, headers] of [
    ...['ACCEPT', 'KILL', 'ACKNOWLEDGE', 'UPDATE_FRAMEWORK'].map(type => [
      { type, framework_id: { value: framework.id } },
      stream,
    ]),
    [{ type: 'SUBSCRIBE' }, {}],
    [subscribe({}), stream],
    [subscribe({ id: { value: 'default' } }), {}],
    [subscribe({ role: 'a b' }), {}],
    [subscribe({ security_context: 'strict' }), {}],
  ])
    assert.is((await send('/api/v1/scheduler', body, undefined, headers)).status, 400, JSON.stringify(body))
  assert.is((await send('/api/v1', { type: 'UPDATE_MAINTENANCE_SCHEDULE' })).status, 400)
  const tasks = accept(...Array.from({ length: 501 }, (_, at) => command(`t${at}`)))
  const tooMany = await call('ACCEPT', { operations: [...tasks.operations, ...tasks.operations] })
  assert.match(tooMany.text, 'at most 1000 tasks')
  await call('ACCEPT', accept(command('t', { limits: { cpus: { value: 'Infinity' } } })))
  assert.is((await framework.status(address, 't')).reason, 'REASON_INVALID_OFFERS')
})

test('UPDATE_FRAMEWORK changes mutable fields, and warns about ignored ones', async () => {
  const { framework, send, call } = await start()
  const info = {
    ...INFO,
    id: { value: framework.id },
    name: 'renamed',
    roles: ['web'],
    offer_filters: { web: {} },
    colour: 'red',
  }
  const body = { type: 'UPDATE_FRAMEWORK', framework_id: info.id, update_framework: { framework_info: info } }
  const { status, headers } = await send('/api/v1/scheduler', body, undefined, {
    'mesos-stream-id': framework.streamId,
  })
  assert.is(status, 200)
  assert.match(String(headers.warning), /colour has no effect.*offer_filters has no effect/)
  assert.match((await send('/frameworks')).text, /"name":"renamed".*"role":"web"/)
  assert.match(
    (await call('UPDATE_FRAMEWORK', { framework_info: { ...info, user: 'www' } })).text,
    'user of a framework cannot',
  )
})

type Frameworks = readonly { id: string; name: string; tasks: JsonMap[]; completed_tasks: JsonMap[] }[]

test('counters keep their value after a teardown, and the framework is listed as completed', async () => {
  const { framework, address, send, run, call } = await start()
  await run('acknowledged', 'failed')
  while ((await framework.status(address, 'acknowledged')).state !== 'TASK_FAILED');
  await run('failing', 'failed')
  await run('running', 'running')
  await call('TEARDOWN')
  for (const _ of ['first', 'second']) {
    const metrics = (await send('/metrics/snapshot')).json<JsonMap>()
    assert.equal(
      ['failed', 'killed', 'running'].map(name => metrics[`master/tasks_${name}`]),
      [2, 1, 0],
    )
  }
  const [completed] = (await send('/master/state')).json<{ completed_frameworks: Frameworks }>()
    .completed_frameworks
  assert.equal([completed?.id, completed?.completed_tasks.length], [framework.id, 3])
  assert.match((await send('/api/v1', { type: 'GET_STATE' })).text, '"unregistered_time"')
})

test("the state has Marathon's apps as tasks, named as Mesos-DNS needs them", async () => {
  const { world, send } = await start()
  assert.is((await send('/v2/apps', { id: '/shop/api', cmd: 'serve' })).status, 201)
  world.settle()
  const marathon = (await send('/master/state'))
    .json<{ frameworks: Frameworks }>()
    .frameworks.find(({ name }) => name === 'marathon')
  assert.equal(
    marathon?.tasks.map(({ name, state }) => [name, state]),
    [['api.shop', 'TASK_RUNNING']],
  )
  assert.match((await send('/api/v1', { type: 'GET_TASKS' })).text, '"name":"api.shop"')
})

test('a resource with the name of a built-in property does not break the state', async () => {
  const { framework, deps, request, send } = await start()
  const resources = [{ name: 'constructor', type: 'RANGES', ranges: { range: [{ begin: 1, end: 2 }] } }]
  await workloadTasks(deps).launch(request(), { id: { value: framework.id } }, [command('t', { resources })])
  assert.is((await send('/master/state')).status, 200)
})

test('the secret of a custom executor is never stored in plaintext', async () => {
  const { launch, world } = await start('fw-1')
  const secret = { type: 'VALUE', value: { data: Buffer.from('hunter2').toString('base64') } }
  const command = { value: 'run', environment: { variables: [{ name: 'PASSWORD', type: 'SECRET', secret }] } }
  await launch({ ...taskNamed('t'), executor: { ...EXECUTOR, command } })
  const { workloads, objects } = world.log.state
  const stored = JSON.stringify([[...workloads.values()], [...allObjects({ objects }).values()]])
  for (const text of ['hunter2', secret.value.data]) assert.not.match(stored, text)
  assert.ok(
    allObjects({ objects })
      .keys()
      .some(key => key.startsWith('config/fw-1/mesos-secrets-')),
    'it is stored as an encrypted config',
  )
})

test('a token of another namespace has no access to a framework', async () => {
  const { framework, launch, run, send, tokenFor, world } = await start('fw-1')
  await launch(taskNamed('inner'))
  await run('plain', 'running')
  const [framework_id, executor_id] = [{ value: 'fw-1' }, EXECUTOR.executor_id]
  const sandbox = (name: string, executorId: string) =>
    sandboxPath({ agentId: 'peer-ash', framework: name, executorId })
  assert.is((await send(`/files/read?offset=0&path=${sandbox('fw-1', 'minimal')}/stdout`)).status, 200)
  for (const namespace of ['blue', 'default']) {
    const token = await tokenFor('operator', { namespace, grants: ['copy', 'exec'] })
    const before = [...allObjects(world.log.state).keys(), ...world.log.state.workloads.keys()]
    const expect = async (status: number, path: string, body?: unknown): Promise<void> =>
      assert.is(
        (await send(path, body, token, { 'mesos-stream-id': framework.streamId })).status,
        status,
        `${namespace}: ${path}`,
      )
    await expect(403, '/api/v1/scheduler', { type: 'TEARDOWN', framework_id })
    for (const path of ['/api/v1', '/master/api/v1', '/api/v1/operator'])
      await expect(403, path, { type: 'GET_STATE' })
    for (const name of [
      'teardown',
      'reserve',
      'unreserve',
      'create-volumes',
      'destroy-volumes',
      'quota',
      'machine/down',
    ])
      await expect(403, `/master/${name}`, 'frameworkId=fw-1')
    for (const path of [
      '/state',
      '/master/state',
      '/tasks.json',
      '/slaves',
      '/slave(1)/state',
      '/containers',
      '/metrics/snapshot',
    ])
      await expect(403, path)
    for (const name of ['fw-1', 'default']) {
      await expect(404, '/api/v1/executor', { type: 'SUBSCRIBE', framework_id: { value: name }, executor_id })
      const message = { framework: name, executorId: 'minimal', agentId: 'peer-ash', data: 'AA==' }
      for (const path of ['to-executor', 'to-framework', 'endpoint'])
        await expect(403, `/api/v1/executor/${path}`, message)
      for (const path of [sandbox(name, 'minimal'), sandbox(name, 'plain')]) {
        await expect(404, `/files/browse?path=${path}`)
        for (const action of ['read', 'download']) await expect(404, `/files/${action}?path=${path}/stdout`)
      }
    }
    assert.equal([...allObjects(world.log.state).keys(), ...world.log.state.workloads.keys()], before)
  }
})

test('a token of the namespace default cannot list, mount or remove the volume of a role', async () => {
  const { send, tokenFor, remote } = await start()
  const name = volumeOf('peer-ash', {
    name: 'disk',
    value: 1,
    role: 'db',
    disk: { persistence: { id: 'data#1' } },
  })
  assert.is((await send('/tutti/v1/volumes', { name, node: 'ash' })).status, 200)
  const token = await tokenFor('operator', { namespace: 'default' })
  assert.not.match((await send('/tutti/v1/volumes', undefined, token)).text, name)
  const removal = await ask(remote, `/tutti/v1/volumes/${name}`, { method: 'DELETE', ...bearer(token) })
  assert.is(removal.status, 403)
  const spec = { name: 'thief', pod: { containers: [{ image: 'nginx', mounts: [`${name}:/data`] }] } }
  assert.match((await send('/tutti/v1/workloads', { spec }, token)).text, 'may not mount')
})

test.run()
