import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { checkRecovery, rankSurvivors } from '../../../../node/api/operations/recovery/survivors.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import type { RaftView } from '../../../../node/dialects/native/schema/api.ts'
import { raft } from '../../../harness/fake-cluster.ts'

/** Returns the Raft status of a node that knows no leader. */
const lost = (node: string, changes: Partial<RaftView> = {}): { name: string; answer: RaftView } => ({
  name: node,
  answer: {
    ...raft(),
    node,
    role: 'follower',
    leader: null,
    hasQuorum: false,
    voters: ['ash', 'birch', 'cedar', 'doug', 'elm'],
    followers: [],
    ...changes,
  },
})

const unreachable = (name: string) => ({ name, answer: 'connection refused' })

const codeOf = (act: () => void): string => {
  try {
    act()
  } catch (thrown) {
    return thrown instanceof Failure ? thrown.code : String(thrown)
  }
  return 'allowed'
}

test('the most advanced log is the one that would win an election, but a newer epoch takes precedence', () => {
  const bestOf = (changes: Partial<RaftView>): string | null =>
    rankSurvivors('ash', [
      lost('ash', { lastTerm: 8, lastIndex: 240 }),
      lost('birch', changes),
      unreachable('cedar'),
    ]).best
  assert.is(bestOf({ lastTerm: 8, lastIndex: 241 }), 'birch')
  assert.is(bestOf({ lastTerm: 9, lastIndex: 200 }), 'birch')
  assert.is(bestOf({ lastTerm: 7, lastIndex: 900 }), 'ash')
  assert.is(bestOf({ lastTerm: 8, lastIndex: 240 }), 'ash', 'the local node wins a tie')
  assert.is(bestOf({ lastTerm: 1, lastIndex: 3, epoch: 1 }), 'birch')
  assert.is(bestOf({ lastTerm: 9, lastIndex: 999, fatal: 'the disk failed' }), 'ash')
})

test('only the node with the most advanced log may recover the cluster', () => {
  const view = rankSurvivors('ash', [lost('ash'), lost('birch', { lastIndex: 300 }), unreachable('cedar')])
  assert.is(view.refusal, null)
  assert.is(
    codeOf(() => checkRecovery('birch', view)),
    'allowed',
  )
  assert.is(
    codeOf(() => checkRecovery('ash', view)),
    'E_CONFLICT',
  )
})

test('a recovery is rejected while there is a leader, or a quorum that can elect one', () => {
  const led = rankSurvivors('ash', [
    lost('ash'),
    lost('birch', { leader: 'doug', hasQuorum: true }),
    unreachable('cedar'),
  ])
  assert.match(led.refusal?.message ?? '', /doug leads/)
  const three = rankSurvivors('ash', [
    lost('ash'),
    lost('birch'),
    lost('cedar'),
    unreachable('doug'),
    unreachable('elm'),
  ])
  assert.match(three.refusal?.message ?? '', /there is still a quorum: ash, birch, cedar/)
  assert.is(
    codeOf(() => checkRecovery('ash', three)),
    'E_CONFLICT',
  )
  const broken = rankSurvivors('ash', [
    lost('ash'),
    lost('birch'),
    lost('cedar', { fatal: 'the disk failed' }),
  ])
  assert.is(broken.refusal, null, 'a voter with a failed disk does not count toward the quorum')
})

test('learners do not count toward a quorum, but the cluster may be recovered from one', () => {
  const view = rankSurvivors('ash', [
    lost('fir', { role: 'learner', lastIndex: 300 }),
    lost('ash'),
    lost('gum', { role: 'learner' }),
  ])
  assert.is(view.refusal, null)
  assert.is(view.best, 'fir')
  assert.equal(
    view.survivors.map(one => [one.node, one.isVoter]),
    [
      ['fir', false],
      ['ash', true],
      ['gum', false],
    ],
  )
})

test('a recovery is rejected if no node has a log', () => {
  const view = rankSurvivors('ash', [lost('ash', { lastIndex: 0, lastTerm: 0 }), unreachable('birch')])
  assert.is(view.best, null)
  assert.match(view.refusal?.try ?? '', /tutti restore/)
})

test.run()
