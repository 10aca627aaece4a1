/** Configs in the state: their versions, the workloads that use them, and which pods a change replaces. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type ClusterObject,
  type ContainerSpec,
  type ObjectSpec,
  usersOfConfig,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { spec, World } from '../fixtures.ts'

const base64 = (text: string): string => Buffer.from(text).toString('base64')
const put = (spec: ObjectSpec) => ({ type: 'object/Put', spec, checkIndex: null }) as const
const config = (name: string, data: Readonly<Record<string, string>>): ObjectSpec => ({
  type: 'config',
  name,
  data: Object.fromEntries(Object.entries(data).map(([key, value]) => [key, base64(value)])),
})
const remove = (name: string) => ({ type: 'object/Remove', key: `config/${name}`, checkIndex: null }) as const
const apply = (name: string, container: Partial<ContainerSpec>, facts: Partial<WorkloadSpec> = {}) =>
  ({ type: 'workload/Apply', spec: spec({ name, count: 1, ...facts }, container), checkIndex: null }) as const
const generations = (world: World): Readonly<Record<string, number>> =>
  Object.fromEntries([...world.state.workloads.values()].map(row => [row.spec.name, row.generation]))
const rowOf = (world: World, name: string): ClusterObject => world.state.objects.get(`config/${name}`)!

const mounted = { mounts: [{ path: '/etc/app', source: { config: 'app' } }] }

test('a config change replaces only the pods of workloads that use the changed keys', () => {
  const world = new World()
    .init('ash')
    .ok(put(config('app', { a: '1', b: '1' })))
    .ok(apply('mounts', mounted))
    .ok(apply('reads-a', { envFrom: [{ name: 'A', config: 'app', key: 'a' }] }))
    .ok(apply('reads-b', { envFrom: [{ name: 'b', config: 'app' }] }))
    .ok(apply('reads-all', { envFrom: [{ config: 'app' }] }))
    .ok(apply('pulls', { registryCredentials: ['app'] }))
    .ok(apply('other', {}))
    .ok(apply('prod/web', mounted))
    .ok(apply('job', mounted, { kind: 'batch' }))
    .ok(apply('resting', mounted))
    .ok({ type: 'workload/Stop', name: 'resting' })
    .ok(put(config('app', { a: '2', b: '1' })))
  assert.equal(generations(world), {
    mounts: 2,
    'reads-a': 2,
    'reads-b': 1,
    'reads-all': 2,
    pulls: 1,
    other: 1,
    'prod/web': 1,
    job: 1,
    resting: 1,
  })
  world.ok(put({ ...config('app', { a: '2', b: '1' }), labels: { team: 'x' } }))
  assert.is(generations(world).mounts, 2, 'labels replace no pod')
})

test('reapplying an earlier spec does not reuse its pods if its config has changed', () => {
  const world = new World()
    .init('ash')
    .ok(put(config('app', { a: '1' })))
    .ok(apply('web', mounted))
  world.settle()
  const resumedAfter = (...between: Parameters<World['ok']>[0][]): unknown => {
    for (const command of [
      apply('web', { ...mounted, env: { NEW: '1' } }),
      ...between,
      apply('web', mounted),
    ])
      world.ok(command)
    return world.state.workloads.get('web')?.resumed
  }
  assert.equal(resumedAfter(), [1])
  assert.is(resumedAfter(put(config('app', { a: '2' }))), undefined)
})

test('a config change triggers a rolling update', () => {
  const world = new World()
    .init('ash')
    .ok(put(config('app', { a: '1' })))
    .ok(apply('web', mounted, { count: 2 }))
  world.settle()
  const before = world.running('web').map(pod => pod.id)
  assert.is(before.length, 2)
  world.ok(put(config('app', { a: '2' }))).settle()
  const after = world.running('web')
  assert.is(after.length, 2)
  assert.ok(
    after.every(pod => pod.generation === 2 && !before.includes(pod.id)),
    'both pods are new',
  )
})

test('a new config replaces only pods that have started without it', () => {
  const world = new World()
    .init('ash')
    .ok(apply('waits', mounted))
    .ok(apply('runs', { envFrom: [{ config: 'app', optional: true }] }))
    .ok(put(config('app', { a: '1' })))
  assert.equal(generations(world), { waits: 1, runs: 2 })
})

test('a config in use cannot be removed, and the rejection names its users', () => {
  const world = new World()
    .init('ash')
    .ok(put(config('app', { a: '1' })))
    .ok(apply('web', mounted))
    .ok(apply('pulls', { registryCredentials: ['app'] }))
  const outcome = world.do(remove('app'))
  assert.is(outcome.ok ? '' : outcome.refusal.message, 'config/app is used by web, pulls')
  world.ok({ type: 'workload/Remove', name: 'web' }).ok({ type: 'workload/Remove', name: 'pulls' })
  world.ok(remove('app'))
})

test('earlier versions of a config are retained, up to a limit', () => {
  const world = new World().init('ash').ok(put(config('app', { a: '0' })))
  assert.is(rowOf(world, 'app').versions, undefined)
  for (let change = 1; change <= 12; change++) world.ok(put(config('app', { a: String(change) })))
  const { versions = [] } = rowOf(world, 'app')
  assert.equal(
    versions.map(({ number }) => number),
    [3, 4, 5, 6, 7, 8, 9, 10, 11, 12],
  )
  assert.equal(versions.at(-1)?.data, { a: base64('11') })
  world.ok(put({ ...config('app', { a: '12' }), labels: { team: 'x' } }))
  assert.is(rowOf(world, 'app').versions?.length, 10, 'labels create no version')
  for (const letter of ['a', 'b', 'c']) world.ok(put(config('app', { a: letter.repeat(600_000) })))
  assert.is(rowOf(world, 'app').versions?.length, 1, 'large data displaces older versions')
})

test('a secret has encrypted values only, and stays a secret', () => {
  const world = new World().init('ash')
  const plain = config('db', { password: 'x' })
  world.refused(put({ ...plain, secret: true } as ObjectSpec), 'E_INVALID')
  const sealed = { type: 'config', name: 'db', data: { password: base64('TS1...') }, secret: true } as const
  world.ok(put(sealed)).refused(put(plain), 'E_INVALID')
  world.ok(put(config('open', { a: '1' }))).refused(put({ ...sealed, name: 'open' }), 'E_INVALID')
})

test('a config and a secret may share a name, and each pod gets the kind that it requests', () => {
  const secret = (name: string, value: string): ObjectSpec => ({
    type: 'config',
    name,
    secret: true,
    data: { a: `VFMx${base64(value)}` },
  })
  const reads = (kind?: 'config' | 'secret') => ({
    envFrom: [{ config: 'app', ...(kind === undefined ? {} : { kind }) }],
  })
  const world = new World()
    .init('ash')
    .ok(put(config('app', { a: '1' })))
    .ok(put(secret('app:secret', 'one')))
    .ok(apply('any', reads()))
    .ok(apply('config', reads('config')))
    .ok(apply('secret', reads('secret')))
    .ok(put(secret('app:secret', 'two')))
  assert.equal(generations(world), { any: 1, config: 1, secret: 2 })
  world.ok(put(config('app', { a: '2' })))
  assert.equal(generations(world), { any: 2, config: 2, secret: 2 })
  assert.equal(
    usersOfConfig(world.state, 'app:secret').map(({ spec }) => spec.name),
    ['secret'],
  )
})

test('a config removed with whenUnused remains until its last workload is removed', () => {
  const removed = { ...remove('app'), whenUnused: true } as const
  const world = new World()
    .init('ash')
    .ok(put(config('app', { a: '1' })))
    .ok(apply('one', mounted))
    .ok(apply('two', mounted))
    .ok(removed)
    .ok({ type: 'workload/Remove', name: 'one' })
  assert.is(rowOf(world, 'app').isRemoved, true)
  world.ok({ type: 'workload/Remove', name: 'two' })
  assert.is(rowOf(world, 'app'), undefined)
  world
    .ok(put(config('app', { a: '1' })))
    .ok(apply('one', mounted))
    .ok(removed)
    .ok({ ...put(config('app', { a: '1' })), checkIndex: 0 })
  assert.is(rowOf(world, 'app').isRemoved, undefined, 'a new config replaces the removed one')
  assert.equal(generations(world), { one: 1 }, 'equal values replace no pod')
})

test.run()
