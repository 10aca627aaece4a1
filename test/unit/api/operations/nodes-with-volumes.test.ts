/** A node with the only copy of a volume neither leaves nor is removed by accident. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkRemoval } from '../../../../node/api/operations/quorum.ts'
import type { ViewInput } from '../../../../node/api/operations/view-input.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { moveAway } from '../../../../node/presence/move-away.ts'
import { type NodeId, VOLUME_KIND } from '../../../../scheduler/index.ts'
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

test("the holder of a volume's last backup stays while the volume's node is dead", async () => {
  const world = start()
  const id = 'peer-birch' as NodeId
  const { createdIndex } = VOLUME_KIND.get(world.log.state, 'data')!
  const last = { id: '22222222', atMs: AT_MS, bytes: 1, addedBytes: 1 }
  const backup = { name: 'data', createdIndex, node: ASH, last, repository: { target: 'nodes', node: id } }
  world.log.commit({ type: 'volume/BackedUp', ...backup, atMs: AT_MS })
  const remove = (isForced: boolean): void => {
    const { state } = world.log
    const members = new Map([[id, { state: 'dead' }]])
    const input = { state, self: { id: 'peer-cedar' }, members, status: { voters: ['peer-cedar'] } }
    checkRemoval(input as unknown as ViewInput, state.nodes.get(id)!, { isForced })
  }
  remove(false)
  world.log.commit({ type: 'node/Verdict', id: ASH, state: 'dead', reason: 'no answer', atMs: AT_MS })
  assert.throws(() => remove(false), /birch has the last backup of volume data/)
  remove(true)
  const { consensus } = world.deps('birch')
  const by = { who: 'local', from: null }
  const thrown = await moveAway({ id, consensus, clock: virtualClock(AT_MS), by }).catch(error => error)
  assert.match(thrown.message, 'birch has the last backup of volume data')
})

test.run()
