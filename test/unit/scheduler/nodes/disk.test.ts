/** Nodes that accept no new pods because of disk pressure or a failed disk. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { explain, restoreState, snapshotOf } from '../../../../scheduler/index.ts'
import { id, nodeFacts, World } from '../fixtures.ts'

const cluster = (): World => {
  const world = new World().init('ash', 'birch')
  for (const name of ['ash', 'birch']) world.ok({ type: 'node/Update', node: nodeFacts(name) })
  return world
}
const setDisk = (name: string, problem: 'full' | 'failed' | 'images' | null) =>
  ({ type: 'node/SetDisk', id: id(name), problem }) as const

test('a node with a full disk keeps its pods and gets no new ones until it has space', () => {
  const world = cluster().apply({ count: 2 }).settle().ok(setDisk('birch', 'full'))
  assert.is(world.nextPlan(), null)
  world.apply({ count: 4 }).settle()
  assert.equal(world.spread(), { ash: 3, birch: 1 })
  const { sentences = [] } = explain(world.state, 'birch', world.nowMs) ?? {}
  assert.is(sentences[1], 'It gets no new pods for now: its disk is full.')
  assert.equal(snapshotOf(restoreState(snapshotOf(world.state))), snapshotOf(world.state))
  world.ok(setDisk('birch', null)).apply({ count: 6 }).settle()
  assert.equal(world.spread(), { ash: 3, birch: 3 })
  assert.equal(world.eventVerbs('node/birch').slice(-2), ['disk', 'disk'])
})

test('when no node has a usable disk, the pending reason names the disks', () => {
  const world = cluster().ok(setDisk('ash', 'images')).ok(setDisk('birch', 'failed')).apply().settle()
  const [pending] = world.state.workloads.get('web')!.pending
  assert.is(pending?.reason, 'no node fits: 2 nodes have a full or failed disk')
})

test('a pod that cannot start on a full disk is rescheduled, unless it must not run twice', () => {
  const world = cluster().apply({ count: 2 })
  world.step()
  world.ok(setDisk('birch', 'full')).settle()
  assert.equal(world.spread(), { ash: 2, birch: 0 })
  const restart = { policy: 'never', backoffMs: 0, backoffMsMax: 0, attemptsMax: null } as const
  const batch = cluster().apply({ kind: 'batch', count: 2, restart })
  batch.step()
  assert.is(batch.ok(setDisk('birch', 'full')).nextPlan(), null)
  const stranded = batch.live().find(pod => pod.node === id('birch'))
  const { sentences = [] } = explain(batch.state, `web.${stranded?.slot}`, batch.nowMs) ?? {}
  assert.is(sentences[1], "birch can't start it now: its disk is full.")
})

test.run()
