import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { voteReasonsOf } from '../../../node/control/vote-reasons.ts'
import { VOTER_POLICY, type VoterCandidate } from '../../../node/control/voter-selection.ts'

const NOW_MS = 100_000

/** Returns the vote reason of node b in a cluster of two whose leader is a. */
const reason = (role: 'voter' | 'learner', facts: Partial<VoterCandidate>): string | undefined => {
  const node = (id: string): VoterCandidate => ({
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
  })
  const roster = [node('a'), { ...node('b'), ...facts }]
  const configuration =
    role === 'voter' ? { voters: ['a', 'b'], learners: [] } : { voters: ['a'], learners: ['b'] }
  const reasons = voteReasonsOf({ self: 'a', roster, configuration, policy: VOTER_POLICY, nowMs: NOW_MS })
  assert.is(reasons.get('a'), 'leads')
  return reasons.get('b')
}

test('the reason of a voter says whether it will be replaced', () => {
  assert.is(reason('voter', {}), 'votes')
  assert.is(
    reason('voter', { isAlive: false, sinceMs: NOW_MS - 2_000 }),
    'unreachable for 2 s: replaced after 5 s',
  )
  assert.is(
    reason('voter', { isAlive: false, sinceMs: NOW_MS - 60_000 }),
    'unreachable for 60 s: replaced as soon as another node can vote',
  )
  assert.is(reason('voter', { isDrained: true }), 'votes until a better node is available: it is drained')
  assert.is(reason('voter', { diskMs: 64 }), 'votes until a better node is available: its disk takes 64 ms')
})

test('the reason of a learner says why it does not vote', () => {
  assert.is(reason('learner', {}), 'in reserve')
  assert.is(reason('learner', { isDrained: true }), 'in reserve, behind others: it is drained')
  assert.is(reason('learner', { isAlive: false, sinceMs: NOW_MS - 9_000 }), 'unreachable for 9 s')
  assert.is(reason('learner', { lag: Number.POSITIVE_INFINITY }), 'has not responded to this leader yet')
  assert.is(reason('learner', { lag: 4_000 }), 'lags by 4000 entries: 1000 are allowed')
  assert.is(
    reason('learner', { sinceMs: NOW_MS - 3_000, probationMs: 10_000 }),
    'was lost before: on probation for 7 s more',
  )
})

test.run()
