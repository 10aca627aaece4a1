import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { canTransition, isEnded, type PodState } from '../../../scheduler/index.ts'

const LIVE: readonly PodState[] = ['assigned', 'preparing', 'starting', 'running', 'stopping']
const ENDED: readonly PodState[] = ['succeeded', 'failed', 'stopped', 'lost']

test('a node advances the state of its pods only forward, and may skip states', () => {
  for (const [at, from] of LIVE.entries())
    for (const [to, state] of LIVE.entries())
      assert.is(canTransition(from, state, 'node'), to >= at, `${from} → ${state}`)
  for (const from of LIVE)
    for (const to of ENDED) assert.is(canTransition(from, to, 'node'), to !== 'lost', `${from} → ${to}`)
})

test('only the leader marks pods as lost, and it sets no other state', () => {
  for (const from of LIVE)
    for (const to of [...LIVE, ...ENDED])
      assert.is(canTransition(from, to, 'leader'), to === 'lost', `${from} → ${to}`)
})

test('a terminal state is final', () => {
  for (const from of ENDED) {
    assert.ok(isEnded(from))
    for (const to of [...LIVE, ...ENDED])
      assert.not(canTransition(from, to, 'node') || canTransition(from, to, 'leader'))
  }
})

test.run()
