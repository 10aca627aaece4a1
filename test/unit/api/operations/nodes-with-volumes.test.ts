/** A node with the only copy of a volume neither leaves nor is removed by accident. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkRemoval } from '../../../../node/api/operations/quorum.ts'
import type { ViewInput } from '../../../../node/api/operations/view-input.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { moveAway } from '../../../../node/presence/move-away.ts'
import type { NodeId } from '../../../../scheduler/index.ts'
import { AT_MS, apiWorld } from '../../../harness/api/world.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'

const test = suite('nodes with volumes')
const ASH = 'peer-ash' as NodeId

const start = () => {
  const world = apiWorld(['ash', 'birch', 'cedar'])
  const spec = { type: 'volume', name: 'data', node: ASH } as const
  world.log.commit({ type: 'object/Put', spec, checkIndex: null, atMs: AT_MS })
  return world
}

test('a node with the only copy of a volume cannot leave, and is not drained by the attempt', async () => {
  const world = start()
  const { consensus } = world.deps('ash')
  const by = { who: 'local', from: null }
  const thrown = await moveAway({ id: ASH, consensus, clock: virtualClock(AT_MS), by }).catch(error => error)
  assert.instance(thrown, Failure)
  assert.is(thrown.code, 'E_CONFLICT')
  assert.match(thrown.message, /volume data/)
  assert.is(world.log.state.nodes.get(ASH)?.schedulable, true)
})

test('a node with the only copy of a volume can be removed only by force', () => {
  const world = start()
  world.log.commit({ type: 'node/Verdict', id: ASH, state: 'dead', reason: 'no answer', atMs: AT_MS })
  const { state } = world.log
  const input = {
    state,
    self: { id: 'peer-birch' },
    members: new Map([[ASH, { state: 'dead' }]]),
    status: { voters: ['peer-birch'] },
  } as unknown as ViewInput
  const node = state.nodes.get(ASH)!
  assert.throws(
    () => checkRemoval(input, node, { isForced: false }),
    (thrown: Failure) => thrown.code === 'E_CONFLICT' && thrown.facts.volume === 'data',
  )
  checkRemoval(input, node, { isForced: true })
})

test.run()
