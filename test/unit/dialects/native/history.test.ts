/** The version history of a workload, as users see it. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { summarizeDiff } from '../../../../node/dialects/native/views/diff-summary.ts'
import { historyView } from '../../../../node/dialects/native/views/history.ts'
import {
  type Rollout,
  restoreState,
  type State,
  snapshotOf,
  type Version,
  type Workload,
} from '../../../../scheduler/index.ts'
import { AT_MS, spec } from '../../../harness/api/world.ts'
import { container, World } from '../../scheduler/fixtures.ts'

const web = (image: string, env: Record<string, string> = {}) =>
  spec('web', { pod: { labels: {}, containers: [container({ image, env })] } })

const rollout = (generation: number, more: Partial<Rollout> = {}): Rollout => ({
  generation,
  from: generation - 1,
  state: 'done',
  startedAtMs: AT_MS + generation * 60_000,
  readyCount: 1,
  progressedAtMs: AT_MS + generation * 60_000,
  ...more,
})

const version = (generation: number, image: string, more: Partial<Version> = {}): Version => ({
  generation,
  endedAtMs: AT_MS + (generation + 1) * 60_000,
  spec: web(image),
  ...more,
})

const workload = (more: Partial<Workload>): Workload => ({
  spec: web('one'),
  generation: 1,
  past: [],
  stopped: false,
  pending: [],
  createdIndex: 5,
  modifiedIndex: 5,
  createdAtMs: AT_MS,
  ...more,
})

test('a new workload has one version, running since its creation', () => {
  assert.equal(
    historyView(workload({}), () => null).map(({ spec: _, ...row }) => row),
    [
      {
        workload: 'web',
        version: 1,
        state: 'running',
        reason: null,
        since: new Date(AT_MS).toISOString(),
        until: null,
        changes: null,
        by: null,
      },
    ],
  )
})

test('versions are listed newest first, with their changes and outcomes', () => {
  const rows = historyView(
    workload({
      generation: 4,
      spec: web('one', { LEVEL: 'info' }),
      versions: [
        version(1, 'one'),
        version(2, 'two', { rollout: rollout(2, { state: 'failed', reason: 'web.1 failed on ash' }) }),
        version(3, 'three', { hasFailed: true }),
      ],
      rollout: rollout(4, { undoes: { generation: 3, reason: 'web.2 failed on birch' } }),
    }),
    () => null,
  )
  assert.equal(
    rows.map(row => [row.version, row.state, row.reason, row.changes]),
    [
      [4, 'running', null, ['rollback from version 3']],
      [3, 'rolled back', 'web.2 failed on birch', ['image three']],
      [2, 'failed', 'web.1 failed on ash', ['image two']],
      [1, 'replaced', null, null],
    ],
  )
  assert.is(rows[1]?.since, rows[2]?.until, 'a version begins when the previous one ends')
})

test('a failed version is compared with the version that the rollback restored', () => {
  const rows = historyView(
    workload({
      generation: 4,
      spec: web('two'),
      versions: [version(1, 'one'), version(3, 'three', { rollout: rollout(3) })],
      rollout: rollout(4, { undoes: { generation: 3, reason: 'web.1 failed' } }),
    }),
    () => null,
  )
  assert.equal(rows[1]?.changes, ['image three'])
  const { rollout: _, ...later } = workload({ generation: 2, versions: [version(1, 'zero')] })
  assert.equal(historyView(later, () => null)[0]?.changes, ['image one'], 'older rows have no rollout')
})

test('the current version shows the state of its rollout', () => {
  const stateOf = (more: Partial<Workload>) =>
    historyView(workload({ generation: 2, versions: [version(1, 'zero')], ...more }), () => null)[0]?.state
  assert.is(stateOf({ rollout: rollout(2, { state: 'running' }) }), 'updating')
  assert.is(stateOf({ rollout: rollout(2, { state: 'running' }), isPaused: true }), 'paused')
  assert.is(stateOf({ rollout: rollout(2, { state: 'waiting' }) }), 'waiting')
  assert.is(stateOf({ rollout: rollout(2, { state: 'failed', reason: 'x' }) }), 'failed')
  assert.is(stateOf({ stopped: true }), 'stopped')
})

test('a version shows its author to authorized callers', () => {
  const world = new World().init('ash')
  const by = { who: 'local', from: null, node: 'id-ash' }
  for (const image of ['one', 'two']) {
    world.wait(1)
    world.do({ type: 'workload/Apply', spec: web(image), checkIndex: null }, image, world.state.index, by)
  }
  const row = world.state.workloads.get('web')!
  const rows = historyView(row, who => `${who}!`)
  assert.equal(
    rows.map(each => each.by),
    ['local!', 'local!'],
  )
  assert.is(rows[0]?.since, new Date(world.nowMs).toISOString())
  assert.is(historyView(row, () => null)[0]?.by, null)
})

test('versions survive a snapshot, as in a restart and in a backup', () => {
  const world = new World().init('ash').apply({}, { image: 'one' }).settle()
  world.apply({}, { image: 'two' }).settle()
  const restored = restoreState(JSON.parse(JSON.stringify(snapshotOf(world.state))))
  const rowsOf = ({ workloads }: State) => historyView(workloads.get('web')!, who => who)
  assert.is(rowsOf(restored).length, 2)
  assert.equal(rowsOf(restored), rowsOf(world.state))
})

test('changes are summarized without the values of environment variables', () => {
  const before = web('nginx:1', { A: 'x', B: 'x', C: 'x', D: 'x', E: 'same' })
  const after = web('nginx:1', { A: 'secret', B: 'secret', D: 'secret', F: 'secret', E: 'same' })
  assert.equal(summarizeDiff(before, after), ['variables A, B, C and 2 more'])
  assert.equal(summarizeDiff(before, { ...before, count: 9 }), [], 'scaling is not a version change')
  const { containers } = before.pod
  const other = { ...before.place, maxPerNode: 1 }
  const two = [containers[0]!, container({ name: 'proxy', image: 'envoy:2' })]
  const pod = { ...before.pod, containers: two, stopGraceMs: 5 }
  assert.equal(summarizeDiff(before, { ...before, pod, place: other }), [
    'proxy: added',
    'stop grace',
    'placement',
  ])
})

test.run()
