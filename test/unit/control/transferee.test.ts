import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { chooseTransferee } from '../../../node/control/voter-selection.actor.ts'
import type { VoterCandidate } from '../../../node/control/voter-selection.ts'

const node = (id: string, parts: Partial<VoterCandidate> = {}): VoterCandidate => ({
  ...{
    id,
    region: null,
    zone: null,
    isAlive: true,
    sinceMs: 0,
    probationMs: 0,
    lag: 0,
    diskMs: null,
    isDrained: false,
  },
  ...parts,
})

const choose = (roster: readonly VoterCandidate[], voters = 'abc', reluctant = ''): string | null =>
  chooseTransferee(roster, { self: 'a', voters: [...voters], reluctant: new Set(reluctant) })

const drained = node('a', { isDrained: true })

test('leadership is transferred only if the leader is drained or has left', () => {
  assert.is(choose([node('a'), node('b'), node('c')]), null)
  assert.is(choose([drained, node('b'), node('c')]), 'b')
  assert.is(choose([node('b'), node('c')]), 'b')
})

test('the transfer target is a live voter that is not drained and has responded', () => {
  assert.is(choose([drained, node('b', { isAlive: false }), node('c')]), 'c')
  assert.is(choose([drained, node('b', { isDrained: true }), node('c')]), 'c')
  assert.is(choose([drained, node('b', { lag: Number.POSITIVE_INFINITY }), node('c')]), 'c')
  assert.is(choose([drained, node('b'), node('c')], 'ac'), 'c')
  assert.is(choose([drained, node('b', { isDrained: true })], 'ab'), null)
})

test('the transfer prefers the voter with the least lag, then the faster disk', () => {
  assert.is(choose([drained, node('b', { lag: 5 }), node('c', { diskMs: 64 })]), 'c')
  assert.is(choose([drained, node('b', { diskMs: 64 }), node('c', { diskMs: 2 })]), 'c')
})

test('a reluctant voter is the transfer target only if there is no other voter', () => {
  assert.is(choose([drained, node('b'), node('c', { lag: 5 })], 'abc', 'b'), 'c')
  assert.is(choose([drained, node('b'), node('c')], 'abc', 'bc'), 'b')
})

test.run()
