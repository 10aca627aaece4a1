/** Which HTTP-01 tokens a follower takes for the cluster's own. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { CHALLENGE_KIND, challengeNameOf, createTokenCheck } from '../../../node/acme/challenges.ts'
import { apiWorld, nodeFacts } from '../../harness/api/world.ts'

test('a follower that lags catches up before it passes a token on, with few barriers for many requests', async () => {
  const world = apiWorld(['ash', 'birch'])
  let barriers = 0
  const barrier = async (): Promise<number> => {
    barriers++
    const spec = { type: 'stored', kind: CHALLENGE_KIND.name, name: challengeNameOf('late') } as const
    return world.log.commit({ type: 'object/Put', atMs: 0, spec, checkIndex: null })
  }
  const isOwn = createTokenCheck({ ...world.deps('birch').consensus, barrier })
  const foreign = Array.from({ length: 100 }, (_, at) => `foreign-${at}`)
  const results = await Promise.all(['late', ...foreign].map(isOwn))
  assert.equal([results[0], results.filter(Boolean).length, barriers], [true, 1, 1])
})

test('a follower answers every token while its leader is of a version that records none', async () => {
  const { consensus } = apiWorld(['ash', 'birch']).deps('birch')
  const { id } = nodeFacts('ash')
  const state = consensus.state()
  const nodes = new Map([[id, { ...state.nodes.get(id)!, protocol: 4 }]])
  assert.is(await createTokenCheck(consensus)('abc'), false)
  assert.is(await createTokenCheck({ ...consensus, state: () => ({ ...state, nodes }) })('abc'), true)
})

test.run()
