import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  canonicalText,
  digestOf,
  emptyState,
  hashText,
  restoreState,
  skipEntry,
  snapshotOf,
} from '../../../../scheduler/index.ts'
import { World } from '../fixtures.ts'

const busy = (): World =>
  new World().init('ash', 'birch').apply({ count: 5 }).settle().verdict('ash', 'dead').settle()

test('an empty state restores to an empty state', () => {
  assert.equal(restoreState(snapshotOf(emptyState())), emptyState())
})

test('a snapshot is plain data and restores to the same digest, plan and outcomes', () => {
  const world = busy().ok({ type: 'workload/Scale', name: 'web', count: 7 })
  const copy = new World(restoreState(JSON.parse(JSON.stringify(snapshotOf(world.state)))))
  copy.nowMs = world.nowMs
  assert.is(digestOf(copy.state), digestOf(world.state))
  assert.equal(copy.nextPlan()?.changes.length, world.nextPlan()?.changes.length)
  assert.equal(
    copy.do({ type: 'workload/Scale', name: 'web', count: 9 }, 'r3'),
    world.state.requests.get('r3'),
  )
})

test("the digest equals the hash of the whole snapshot's canonical JSON, as other versions compute it", () => {
  for (const { state } of [new World(), busy(), new World().init('ash').apply({ count: 130 }).settle()]) {
    const text = canonicalText(snapshotOf(state))
    const digits = [0, 0x9e3779b9].map(seed => hashText(text, seed).toString(16).padStart(8, '0'))
    assert.is(digestOf(state), digits.join(''))
  }
})

test('pods of one plan are restored in the order in which they were inserted', () => {
  const world = new World().init('ash').apply({ name: 'b', count: 7 }).apply({ name: 'a', count: 7 }).settle()
  const copy = restoreState(snapshotOf(world.state))
  assert.equal([...copy.pods.keys()], [...world.state.pods.keys()])
})

test('later commands do not mutate an earlier snapshot', () => {
  const world = busy()
  const snapshot = snapshotOf(world.state)
  const text = JSON.stringify(snapshot)
  world.ok({ type: 'workload/Remove', name: 'web' }).settle()
  assert.is(JSON.stringify(snapshot), text)
})

test('a corrupt snapshot is rejected with the violated invariant', () => {
  const good = snapshotOf(busy().state)
  const bad = (change: object, rule: RegExp): void =>
    assert.throws(
      () => restoreState({ ...good, ...change }),
      (error: Error) => rule.test(error.message),
    )
  assert.throws(() => restoreState(null))
  bad({ format: 2 }, /known format/)
  bad({ pods: null }, /pods is a list/)
  bad({ nodes: [] }, /node of a pod/)
  bad({ nodes: [...good.nodes, good.nodes[0]] }, /used once/)
  bad({ pods: [...good.pods, good.pods[0]] }, /used once/)
  bad({ index: 1 }, /newer/)
})

test('entries without a command only advance the log position, and never move it back', () => {
  const world = busy()
  const before = digestOf(world.state)
  const { index } = world.state
  skipEntry(world.state, { index: index + 1, term: 2 })
  assert.is(world.state.index, index + 1)
  assert.is(world.state.term, 2)
  assert.is.not(digestOf(world.state), before)
  assert.throws(() => skipEntry(world.state, { index: index + 1, term: 2 }), /in order/)
  assert.throws(() => skipEntry(world.state, { index: index + 2, term: 1 }), /never fall/)
})

test.run()
