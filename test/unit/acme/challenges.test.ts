/** How a follower decides whether an HTTP-01 token belongs to one of the cluster's own orders. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { CHALLENGE_KIND, challengeNameOf, createTokenCheck } from '../../../node/acme/challenges.ts'
import { apiWorld, nodeFacts } from '../../harness/api/world.ts'

test('a lagging follower catches up before it treats a token as foreign, and concurrent checks share one barrier', async () => {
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

test('a follower accepts every token while the leader runs a version that does not record challenges', async () => {
  const { consensus } = apiWorld(['ash', 'birch']).deps('birch')
  const { id } = nodeFacts('ash')
  const state = consensus.state()
  const nodes = new Map([[id, { ...state.nodes.get(id)!, protocol: 4 }]])
  assert.is(await createTokenCheck(consensus)('abc'), false)
  assert.is(await createTokenCheck({ ...consensus, state: () => ({ ...state, nodes }) })('abc'), true)
})

test.run()
