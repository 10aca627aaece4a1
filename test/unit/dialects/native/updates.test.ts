/** The API's view of a rolling update. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { updateSentences, updateView } from '../../../../node/dialects/native/views/updates.ts'
import type { Rollout, Workload } from '../../../../scheduler/index.ts'
import { AT_MS, spec } from '../../../harness/api/world.ts'

const web = (rollout: Partial<Rollout>, more: Partial<Workload> = {}): Workload => ({
  spec: spec('web', { count: 5 }),
  generation: 2,
  past: [],
  stopped: false,
  pending: [],
  createdIndex: 5,
  modifiedIndex: 5,
  rollout: {
    generation: 2,
    from: 1,
    state: 'running',
    startedAtMs: AT_MS,
    readyCount: 2,
    progressedAtMs: AT_MS,
    ...rollout,
  },
  ...more,
})

const view = (rollout: Partial<Rollout>, more: Partial<Workload> = {}) =>
  updateView(web(rollout, more), { wanted: 5, updated: [], isWatched: true, held: null })!

test('an update reports its progress, and what it waits for', () => {
  const seen = view({})
  assert.equal([seen.state, seen.ready, seen.total, seen.version], ['updating', 2, 5, 2])
  assert.is(seen.waitsFor, 'its newest pods to become available')
  const pending = [{ slot: 3, reason: 'no node fits', sinceMs: AT_MS }]
  assert.is(view({}, { pending }).waitsFor, 'a node for web.3: no node fits')
  const partition = { parallelism: 1, order: 'stop-first', partition: 2 } as const
  assert.is(view({}, { spec: spec('web', { count: 5, update: partition }) }).total, 3)
})

test('each update state has a name, and a sentence with the next step', () => {
  const undoes = { generation: 1, reason: 'web.1 has failed' }
  const describe = (rollout: Partial<Rollout>, more: Partial<Workload> = {}): string => {
    const seen = view(rollout, more)
    return `${seen.state}: ${updateSentences('web', seen).join(' ')}`
  }
  assert.is(describe({ state: 'done' }), 'done: ')
  assert.match(describe({}, { isPaused: true }), /^paused: .* 2 of 5 new pods.*tutti resume web/)
  assert.match(describe({ state: 'waiting' }), /^waiting: .*tutti promote web/)
  assert.match(describe({ state: 'failed', reason: 'no luck' }), /^failed: .*: no luck\..*tutti rollback web/)
  assert.match(describe({ undoes }), /^rolling back: It is rolling back from version 1: web\.1 has failed\./)
  assert.match(
    describe({ state: 'done', undoes }),
    /^rolled back: It was rolled back from version 1: web\.1 has/,
  )
  assert.equal(updateSentences('web', null), [])
})

test.run()
