import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { MassFailureDelay } from '../../../node/control/mass-failure.ts'
import { StoppedNodes } from '../../../node/control/node-lifecycle.actor.ts'
import { type NodeObservation, nodeStateChanges } from '../../../node/control/node-lifecycle.ts'
import type { Node, NodeId, State } from '../../../scheduler/index.ts'

const ID = 'b' as NodeId
const stateWith = (stopped: Node['stopped'], state: Node['state'] = 'alive'): Pick<State, 'nodes'> => ({
  nodes: new Map([[ID, { id: ID, state, ...(stopped === undefined ? {} : { stopped }) } as Node]]),
})

test("the grace period of a stopped node starts when the leader learns of the stop, not by the node's clock", () => {
  const nodes = new StoppedNodes()
  nodes.check(stateWith(undefined), { nowMs: 0, wallMs: 1_000_000 })
  const state = stateWith({ atMs: 5, keepPodsMs: 60_000 })
  assert.equal([...nodes.check(state, { nowMs: 100, wallMs: 1_000_100 })], [[ID, 60_000]])
  assert.equal([...nodes.check(state, { nowMs: 60_099, wallMs: 9 })], [[ID, 1]])
  assert.equal([...nodes.check(state, { nowMs: 60_100, wallMs: 9 })], [])
})

test('a new leader resumes the grace period from the stop time in the log', () => {
  const state = stateWith({ atMs: 1_000_000, keepPodsMs: 60_000 })
  const leftMs = (wallMs: number) => [...new StoppedNodes().check(state, { nowMs: 7, wallMs }).values()]
  assert.equal(leftMs(1_020_000), [40_000])
  assert.equal(leftMs(900_000), [60_000], "the leader's clock is behind")
  assert.equal(leftMs(1_060_000), [])
})

test('a node that stops again gets a full grace period, and a dead node gets none', () => {
  const nodes = new StoppedNodes()
  const check = (state: Pick<State, 'nodes'>, nowMs: number) => [
    ...nodes.check(state, { nowMs, wallMs: nowMs }).values(),
  ]
  check(stateWith({ atMs: 0, keepPodsMs: 60_000 }), 0)
  assert.equal(check(stateWith({ atMs: 50_000, keepPodsMs: 60_000 }), 50_000), [60_000])
  assert.equal(check(stateWith({ atMs: 50_000, keepPodsMs: 60_000 }, 'dead'), 50_100), [])
})

const unreachable: NodeObservation = {
  id: 'b',
  name: 'b',
  region: null,
  zone: null,
  state: 'alive',
  gossip: 'dead',
  accusers: ['a', 'c'],
  suspectedMs: 5_000,
  contactMs: 5_000,
  contactEveryMs: 100,
}
const healthy = (id: string): NodeObservation => ({
  ...unreachable,
  ...{ id, name: id, gossip: 'alive', accusers: [], suspectedMs: null, contactMs: 0 },
})

test('a stopped node is not declared dead, and does not delay the death of another node', () => {
  const nodes = [
    healthy('a'),
    { ...unreachable, isStopped: true as const },
    { ...unreachable, id: 'c', name: 'c', accusers: ['d'] },
    healthy('d'),
    healthy('e'),
  ]
  const leader = { self: 'a', leadingMs: 60_000, hasQuorum: true, unknownGraceMs: 10_000 }
  const changes = nodeStateChanges(nodes, leader)
  assert.equal(
    changes.map(({ id }) => id),
    ['c'],
  )
  const input = {
    self: 'a',
    nodes,
    changes,
    isSound: true,
    zoneLossMs: 10_000,
    regionLossMs: 5_000,
    electionDelayMs: 0,
    nowMs: 0,
  }
  assert.is(new MassFailureDelay().check(input).due.length, 1)
})

test.run()
