/** A group is a transaction: it applies all its commands in order, or none. */

import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { GROUP_COMMANDS_MAX } from '../../../../scheduler/apply/group.ts'
import {
  type GroupedCommand,
  type PodId,
  podsOfWorkload,
  recordOf,
  type State,
  snapshotOf,
} from '../../../../scheduler/index.ts'
import { actions, specs, startCluster } from '../arbitrary.ts'
import { type Act, id, SECRET, spec, World } from '../fixtures.ts'
import { orderedObjects } from '../ordered-objects.ts'

const group = (...commands: readonly GroupedCommand[]): Act => ({ type: 'group/Apply', commands })

/** Returns everything that later entries can observe: all tables in order, and the indexes. */
const contentOf = (state: State): unknown => {
  const { cluster, nodes, tokens, workloads, pods, objects, podsByWorkload, podsBySlot, podsByNode } = state
  const indexes = [podsByWorkload, podsByNode].map(index =>
    Object.fromEntries([...index].map(([key, ids]) => [key, [...ids]])),
  )
  return [
    cluster,
    ...[nodes, tokens, workloads, pods, orderedObjects({ objects })].map(table => [...table]),
    ...indexes,
    Object.fromEntries([...podsBySlot].map(([name, slots]) => [name, Object.fromEntries(slots)])),
  ]
}

const names = fc.constantFrom('web', 'job', 'agent', 'shop')
const nodeIds = fc.constantFrom(id('ash'), id('birch'), id('nobody'))
const objects = fc.constantFrom('red', 'blue')

const commands: fc.Arbitrary<GroupedCommand> = fc.oneof(
  specs.map((one): GroupedCommand => ({ type: 'workload/Apply', spec: one, checkIndex: null })),
  fc
    .tuple(names, fc.constantFrom('workload/Stop', 'workload/Restart', 'workload/Remove'))
    .map(([name, type]): GroupedCommand => ({ type, name })),
  fc
    .tuple(names, fc.nat(6))
    .map(([name, count]): GroupedCommand => ({ type: 'workload/Scale', name, count })),
  fc.tuple(names, names).map(([name, to]): GroupedCommand => ({ type: 'workload/Rename', name, to })),
  names.map((name): GroupedCommand => ({ type: 'workload/Rollback', name, version: null })),
  fc
    .tuple(names, fc.constantFrom('pause' as const, 'resume' as const, 'abort' as const))
    .map(([name, action]): GroupedCommand => ({ type: 'workload/Rollout', name, action })),
  fc.tuple(fc.nat(30), fc.boolean()).map(
    ([number, scalesDown]): GroupedCommand => ({
      type: 'pod/Remove',
      id: `p${number}` as PodId,
      ...(scalesDown ? { scalesDown } : {}),
    }),
  ),
  nodeIds.map((node): GroupedCommand => ({ type: 'node/Drain', id: node })),
  nodeIds.map((node): GroupedCommand => ({ type: 'node/Activate', id: node })),
  fc
    .tuple(nodeIds, fc.boolean())
    .map(([node, cordoned]): GroupedCommand => ({ type: 'node/Set', id: node, cordoned })),
  fc.tuple(objects, fc.constantFrom('front', 'back'), fc.constantFrom(null, 0)).map(
    ([kind, name, checkIndex]): GroupedCommand => ({
      type: 'object/Put',
      spec: { type: 'stored', kind, name },
      checkIndex,
    }),
  ),
  fc
    .tuple(objects, fc.constantFrom('front', 'back'))
    .map(
      ([kind, name]): GroupedCommand => ({ type: 'object/Remove', key: `${kind}/${name}`, checkIndex: null }),
    ),
  fc.constantFrom<GroupedCommand>(
    { type: 'cluster/SetVoters', votersMax: 3 },
    { type: 'token/Revoke', id: 't1' },
  ),
)

/** A group has one log index, so this maps all indexes after `startIndex` to the same value. */
const comparable = (state: State, startIndex: number): unknown => {
  const { index: _index, requests: _requests, audit: _audit, ...rows } = snapshotOf(state)
  return JSON.parse(
    JSON.stringify(rows, (key, value) =>
      /Index$/.test(key) && typeof value === 'number' && value > startIndex ? startIndex + 1 : value,
    ),
  )
}

const sortedRows = (rows: unknown): unknown => {
  const { workloads, objects: all, ...others } = rows as Record<string, readonly unknown[]>
  const sorted = (list: readonly unknown[] = []) => list.map(row => JSON.stringify(row)).sort()
  return { ...others, workloads: sorted(workloads), objects: sorted(all) }
}

test('a group equals its commands applied in order, or changes nothing', () => {
  let done = 0
  let rejected = 0
  fc.assert(
    fc.property(
      fc.array(actions, { maxLength: 25 }),
      fc.array(commands, { minLength: 1, maxLength: 4 }),
      (past, list) => {
        const [world, twin] = [startCluster(new World()), startCluster(new World())]
        for (const one of [world, twin]) for (const action of past) action.run(one)
        const startIndex = world.state.index
        const before = contentOf(world.state)
        const outcome = world.do(group(...list))
        if (!outcome.ok) {
          rejected++
          assert.equal(contentOf(world.state), before, 'a rejected group changes nothing')
          assert.equal(world.changes, [])
        }
        const part = outcome.ok ? list.length : (outcome.refusal.facts.part as number)
        for (const command of list.slice(0, part)) {
          assert.ok(twin.do(command as Act).ok, `${command.type} succeeds alone, too`)
          twin.wait(1)
        }
        if (!outcome.ok) {
          const alone = twin.do(list[part] as Act)
          assert.is(alone.ok ? 'ok' : alone.refusal.message, outcome.refusal.message)
          return
        }
        done++
        assert.equal(
          sortedRows(comparable(world.state, startIndex)),
          sortedRows(comparable(twin.state, startIndex)),
        )
      },
    ),
    { numRuns: 300, seed: 5 },
  )
  assert.ok(done > 50 && rejected > 50, `${done} groups were applied, ${rejected} rejected`)
})

test('the events of a group are those of its commands, and each has a record in the audit trail', () => {
  const world = new World().init('ash').apply().settle()
  world.events.length = 0
  const by = { who: 'local', from: null, node: id('ash') }
  const commands = [
    { type: 'workload/Scale', name: 'web', count: 5 },
    { type: 'workload/Restart', name: 'web' },
    { type: 'workload/Apply', spec: spec({ name: 'shop' }), checkIndex: 0 },
    { type: 'node/Drain', id: id('ash') },
  ] as const
  assert.ok(world.do(group(...commands), 'once', 0, by).ok)
  assert.equal(
    world.events.map(({ subject, verb }) => `${subject} ${verb}`),
    ['workload/web scaled', 'workload/web restarted', 'workload/shop created', 'node/ash drained'],
  )
  const records = [...world.state.audit.done.rows.values()].map(recordOf)
  assert.equal(
    records.map(({ action }) => action),
    commands.map(({ type }) => type),
  )
  const { index } = world.state
  assert.ok(world.do(group(...commands), 'once').ok, 'a retry gets the first outcome')
  assert.is(world.state.workloads.get('shop')?.createdIndex, index, 'a retry is not applied again')
})

test('checkIndex in a group is compared with the state before the group', () => {
  const world = new World().init('ash').apply()
  const known = world.state.index
  const change = (count: number, checkIndex: number): GroupedCommand => ({
    type: 'workload/Apply',
    spec: spec({ count }),
    checkIndex,
  })
  world.ok(group({ type: 'workload/Stop', name: 'web' }, change(4, known), change(5, known)))
  world.refused(group({ type: 'workload/Stop', name: 'web' }, change(6, known)), 'E_CONFLICT')
  world.refused(group(change(6, world.state.index), change(7, 0)), 'E_CONFLICT')
})

test('workloads of one group have different identities', () => {
  const world = new World().init('ash')
  const create = (name: string): GroupedCommand => ({
    type: 'workload/Apply',
    spec: spec({ name }),
    checkIndex: 0,
  })
  world.ok(group(create('web'), create('db'), create('app')))
  const rows = [...world.state.workloads.values()]
  assert.equal(
    rows.map(row => row.spec.name),
    ['app', 'db', 'web'],
  )
  assert.is(new Set(rows.map(row => row.createdAtMs)).size, 3)
  assert.is(podsOfWorkload(world.settle().state, 'db').length, 3)
})

test('a group has a maximum size, and accepts only commands that can be rolled back', () => {
  const world = new World().init('ash')
  const stop = { type: 'workload/Stop', name: 'web' } as const
  world.refused(group(...Array<GroupedCommand>(GROUP_COMMANDS_MAX + 1).fill(stop)), 'E_INVALID')
  for (const other of [
    group(stop),
    { type: 'node/Leave', id: id('ash') },
    { type: 'node/Join', node: {}, tokenId: 't1', secretHash: SECRET },
  ])
    world.refused(group(other as unknown as GroupedCommand), 'E_INVALID')
})

test.run()
