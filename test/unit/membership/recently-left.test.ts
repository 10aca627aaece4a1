import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createRecentlyLeft, LEAVE_PROPAGATE_MS } from '../../../node/membership/peer-sync.ts'
import { emptyState, type Node, type NodeId, type NodeState, type State } from '../../../scheduler/index.ts'

const stateOf = (nodes: Readonly<Record<string, NodeState>>): State => ({
  ...emptyState(),
  nodes: new Map(Object.entries(nodes).map(([id, state]) => [id as NodeId, { id, state } as Node])),
})

test('a member that leaves stays connected for a moment', () => {
  const recentlyLeft = createRecentlyLeft()
  assert.equal([...recentlyLeft.peers(stateOf({ ash: 'alive', birch: 'dead' }), 0)], [])
  const after = stateOf({ ash: 'left', birch: 'dead' })
  assert.equal([...recentlyLeft.peers(after, 1_000).keys()], ['ash'])
  assert.equal([...recentlyLeft.peers(after, 1_000 + LEAVE_PROPAGATE_MS - 1).keys()], ['ash'])
  assert.equal([...recentlyLeft.peers(after, 1_000 + LEAVE_PROPAGATE_MS)], [])
  assert.equal([...recentlyLeft.peers(after, 1_000 + LEAVE_PROPAGATE_MS + 1)], [])
})

test('a member that left before the daemon started is not connected', () => {
  assert.equal([...createRecentlyLeft().peers(stateOf({ ash: 'left' }), 0)], [])
})

test.run()
