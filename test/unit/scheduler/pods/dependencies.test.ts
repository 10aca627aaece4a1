/** The first pods of a workload wait for the workload's dependencies. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { explain, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { id, spec, World } from '../fixtures.ts'

const web = (dependsOn: readonly string[], facts: Partial<WorkloadSpec> = {}) => ({
  count: 1,
  dependsOn,
  ...facts,
})

const reason = (world: World, workload = 'web'): string | undefined => {
  world.step()
  return world.state.workloads.get(workload)!.pending[0]?.reason
}

test('a workload waits until its service dependencies are ready and its batch dependencies have succeeded', () => {
  const world = new World().init('ash').apply(web(['db', 'migrate']))
  assert.is(reason(world), 'it waits for db, which does not exist yet')
  world.apply({ name: 'db', count: 2 })
  world.apply({ name: 'migrate', kind: 'batch', count: 1 })
  assert.is(reason(world), 'it waits for db, which has 0 of 2 pods ready')
  world.report(world.slot('db.1'), { state: 'running', health: 'none' })
  assert.is(reason(world), 'it waits for db, which has 1 of 2 pods ready')
  world.report(world.slot('db.2'), { state: 'running', health: 'none' })
  assert.is(reason(world), 'it waits for migrate, which has not succeeded yet')
  const explanation = explain(world.state, 'web.1', world.nowMs)
  assert.ok(
    explanation?.type === 'slot' && explanation.pendingReason?.includes('migrate'),
    'explain names the dependency',
  )
  assert.equal(world.live('web'), [])
  world.report(world.slot('migrate.1'), { state: 'succeeded' })
  world.settle()
  assert.is(world.running('web').length, 1)
  assert.is(reason(world), undefined)
})

test("a Compose service's image check is awaited only by service_healthy", () => {
  const labels = { 'com.docker.compose.service': 'db', 'tutti.healthcheck': 'image' }
  const reasonWith = (more: object) => {
    const world = new World().init('ash').apply({ name: 'db', count: 1, labels: { ...labels, ...more } })
    world.apply(web(['db'])).step()
    world.report(world.slot('db.1'), { state: 'running', health: 'starting' })
    return reason(world)
  }
  assert.is(reasonWith({}), undefined)
  assert.is(reasonWith({ 'tutti.healthcheck.required': 'true' }), 'it waits for db, which is not ready yet')
})

test('an optional dependency is awaited only while it exists and has not failed', () => {
  const optional = web(['db'], { dependsOnOptional: ['db'] })
  assert.is(new World().init('ash').apply(optional).settle().running('web').length, 1)
  const world = new World().init('ash').apply({ name: 'db', count: 1, restart: never }).apply(optional)
  assert.is(reason(world), 'it waits for db, which is not ready yet')
  world.report(world.slot('db.1'), { state: 'failed', reason: 'exited with code 3' }).settle()
  assert.is(world.running('web').length, 1)
})

for (const kind of ['service', 'global'] as const)
  test(`a ${kind} workload stops and restarts with the workload that it is bound to`, () => {
    const db = { name: 'db', count: 1, restart: never }
    const world = new World().init('ash').apply(db)
    world.apply(web(['db'], { kind, stopsWith: ['db'] }))
    const ends = {
      'is stopped': () => world.ok({ type: 'workload/Stop', name: 'db' }),
      'does not exist': () => world.ok({ type: 'workload/Remove', name: 'db' }),
      'has ended': () => world.report(world.running('db')[0]!, { state: 'failed', reason: 'exited' }),
    }
    for (const [why, end] of Object.entries(ends)) {
      assert.is(world.apply(db).settle().running('web').length, 1, `before db ${why}`)
      end()
      assert.equal(world.settle().live('web'), [], `after db ${why}`)
      assert.is(reason(world), `it is bound to db, which ${why}`)
    }
  })

/** A workload that depends on the success of `migrate`. */
const after = { ...web(['migrate']), dependsOnSuccess: ['migrate'] }
const never = { policy: 'never', backoffMs: 500, backoffMsMax: 500, attemptsMax: null } as const

test('a dependency on success is met by neither a running service nor a failed one', () => {
  const world = new World().init('ash').apply(after)
  assert.is(reason(world), 'it waits for migrate, which does not exist yet')
  world.apply({ name: 'migrate', count: 2, restart: never })
  assert.is(reason(world), 'it waits for migrate, which has 0 of 2 pods succeeded')
  world.report(world.slot('migrate.1'), { state: 'running', health: 'none' })
  world.report(world.slot('migrate.2'), { state: 'running', health: 'none' })
  assert.is(reason(world), 'it waits for migrate, which has 0 of 2 pods succeeded')
  world.report(world.slot('migrate.1'), { state: 'succeeded' })
  assert.is(reason(world), 'it waits for migrate, which has 1 of 2 pods succeeded')
  world.report(world.slot('migrate.2'), { state: 'failed', reason: 'exited with code 3' }).settle()
  assert.is(reason(world), 'it waits for migrate, which has failed: exited with code 3')
  const explanation = explain(world.state, 'web.1', world.nowMs)
  assert.ok(
    explanation?.type === 'slot' && explanation.pendingReason?.includes('exited with code 3'),
    'explain shows the reason',
  )
  world.apply({ name: 'migrate', count: 2, restart: never }, { image: 'migrate:2' })
  assert.is(reason(world), 'it waits for migrate, which has 0 of 2 pods succeeded')
  world.settle(({ workload }) => (workload === 'migrate' ? 'succeeded' : null))
  assert.is(world.running('web').length, 1)
})

test('a dependency on success waits for all retries of a batch', () => {
  const retried = { ...never, policy: 'on-failure', attemptsMax: 1 } as const
  const world = new World().init('ash').apply({ name: 'migrate', kind: 'batch', count: 1, restart: retried })
  world.apply(after).step()
  world.report(world.slot('migrate.1'), { state: 'failed', reason: 'exited with code 3' })
  assert.is(reason(world), 'it waits for migrate, which has not succeeded yet')
  world.wait(1_000)
  world.step()
  world.report(world.slot('migrate.1'), { state: 'failed', reason: 'exited with code 3' }).settle()
  assert.match(reason(world) ?? '', /^it waits for migrate, which has failed: .*exited with code 3$/)
  world.ok({ type: 'workload/Restart', name: 'migrate' })
  world.settle(({ workload }) => (workload === 'migrate' ? 'succeeded' : null))
  assert.is(world.running('web').length, 1)
})

test('a dependency on the success of a service that always restarts is reported as impossible', () => {
  const world = new World().init('ash').apply({ name: 'migrate', count: 1 }).apply(after).settle()
  assert.is(
    reason(world),
    'it waits for migrate, which never completes, because its restart policy is always',
  )
})

test('an update waits for the new version of its migration, and fails if the migration fails', () => {
  const generations = (world: World) => world.running().map(({ generation }) => generation)
  const rollout = (world: World) => world.state.workloads.get('web')!.rollout
  /**
   * Plans and reports without advancing the clock. `settle` would never return, because the leader keeps polling a
   * waiting update.
   */
  const act = (world: World): World => {
    while (world.step() !== null || world.obey());
    return world
  }
  const begin = (): World => {
    const world = new World().init('ash', 'birch').apply({ name: 'migrate', count: 1, restart: never })
    world.apply(after).settle(({ workload }) => (workload === 'migrate' ? 'succeeded' : null))
    world.apply({ name: 'migrate', count: 1, restart: never }, { image: 'migrate:2' })
    return act(world.apply(after, { image: 'nginx:2' }))
  }
  const world = begin()
  assert.equal(generations(world), [1])
  for (let minute = 0; minute < 60; minute++) {
    world.wait(60_000)
    act(world)
  }
  assert.is(rollout(world)?.state, 'running', 'a long migration does not fail the update')
  const { node } = world.slot('web.1')
  act(world.verdict(node === id('ash') ? 'ash' : 'birch', 'dead'))
  assert.equal(generations(world), [], 'the replacement of a lost pod also waits')
  world.report(world.slot('migrate.1'), { state: 'succeeded' }).settle()
  assert.equal([generations(world), rollout(world)?.state], [[2], 'done'])
  const failed = begin()
  failed.report(failed.slot('migrate.1'), { state: 'failed', reason: 'exited with code 3' }).settle()
  assert.equal(generations(failed), [1])
  assert.is(rollout(failed)?.undoes?.reason, 'it waits for migrate, which has failed: exited with code 3')
})

test('a dependency that stops later blocks neither running pods, updates nor replacements', () => {
  const world = new World()
    .init('ash', 'birch')
    .apply({ name: 'db', count: 1 })
    .apply(web(['db']))
    .settle()
  world.ok({ type: 'workload/Stop', name: 'db' }).settle()
  assert.is(world.running('web').length, 1)
  world.apply(web(['db']), { image: 'nginx:2' }).settle()
  assert.is(world.slot('web.1').generation, 2)
  world.report(world.slot('web.1'), { state: 'failed' }).settle()
  assert.is(world.running('web').length, 1)
})

test('a dependency added to a running workload applies only after a stop', () => {
  const world = new World().init('ash', 'birch').apply({ count: 1 }).settle()
  world.apply(web(['db']), { image: 'nginx:2' }).settle()
  assert.is(world.slot('web.1').generation, 2)
  world.ok({ type: 'workload/Stop', name: 'web' }).settle()
  world.ok({ type: 'workload/Restart', name: 'web' })
  assert.is(reason(world), 'it waits for db, which does not exist yet')
})

test('when workloads stop together, dependents stop before their dependencies', () => {
  const world = new World()
    .init('ash', 'birch')
    .apply({ name: 'db', count: 1 })
    .apply(web(['db']))
    .settle()
  world.ok({ type: 'workload/Stop', name: 'db' }).ok({ type: 'workload/Stop', name: 'web' }).step()
  assert.is(world.slot('web.1').desired, 'stopped')
  assert.is(world.slot('db.1').desired, 'running', 'db runs until web has terminated')
  assert.equal(world.settle().live(), [])
})

test('after all nodes die, workloads that had started do not wait for dependencies again', () => {
  const world = new World()
    .init('ash', 'birch')
    .apply({ name: 'db', count: 1 })
    .apply(web(['db']))
    .settle()
  world.verdict('ash', 'dead').verdict('birch', 'dead').settle()
  world.join('cedar').step()
  assert.equal(
    world
      .live()
      .map(({ workload }) => workload)
      .sort(),
    ['db', 'web'],
  )
})

test("dependencies resolve in the workload's namespace", () => {
  const world = new World().init('ash').apply({ name: 'db', count: 1 }).settle()
  world.apply({ ...web(['db']), name: 'prod/web' })
  assert.is(reason(world, 'prod/web'), 'it waits for prod/db, which does not exist yet')
})

test('a dependency cycle is rejected, or reported as the pending reason if a rename creates it', () => {
  const world = new World()
    .init('ash')
    .apply(web(['db']))
    .apply({ name: 'db', count: 1, dependsOn: ['cache'] })
  const cache = spec({ name: 'cache', count: 1, dependsOn: ['web'] })
  world.refused({ type: 'workload/Apply', spec: cache, checkIndex: null }, 'E_INVALID')
  world.ok({ type: 'workload/Apply', spec: { ...cache, name: 'redis' }, checkIndex: null })
  world.ok({ type: 'workload/Rename', name: 'redis', to: 'cache' })
  assert.is(reason(world), 'it has a dependency cycle: web needs db needs cache needs web')
})

test.run()
