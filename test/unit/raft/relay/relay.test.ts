// Log relays in clusters of many nodes. transcripts/relay/ has small examples.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultOptions } from '../../../../raft/index.ts'
import { RaftFleet, TICK_MS } from '../../../harness/raft/fleet.ts'

/** Enough ticks for all learners to get upstreams. */
const SETTLED = 60
const { heartbeatTicks, idleHeartbeatTicks } = defaultOptions(TICK_MS)

const settled = (nodeCount: number, options: ConstructorParameters<typeof RaftFleet>[1] = {}): RaftFleet => {
  const fleet = new RaftFleet(nodeCount, options)
  fleet.pass(SETTLED)
  return fleet
}

const statesOf = ({ leader }: RaftFleet): Record<string, number> => {
  const counts: Record<string, number> = {}
  for (const { state } of leader.raft!.status().peers) counts[state] = (counts[state] ?? 0) + 1
  return counts
}

test('with 500 nodes, a commit costs the leader at most twice the bytes as with 50', () => {
  const fifty = settled(50).commit(40)
  const fiveHundred = settled(500).commit(40)
  assert.ok(
    fiveHundred.bytes <= 2 * fifty.bytes,
    `${fiveHundred.bytes} bytes with 500 nodes, ${fifty.bytes} with 50`,
  )
})

test('with relays, every node gets every entry, and the leader knows it', () => {
  const fleet = settled(120)
  fleet.commit(20)
  fleet.pass(SETTLED)
  const { lastIndex, peers } = fleet.leader.raft!.status()
  for (const node of fleet.nodes) assert.equal(node.lines, fleet.leader.lines, node.id)
  for (const { id, match } of peers) assert.is(match, lastIndex, id)
})

test('the leader replicates directly to all voters and directLearnersMax learners', () => {
  assert.equal(statesOf(settled(13)), { replicate: 12 })
  assert.equal(statesOf(settled(15)), { replicate: 12, relay: 2 })
  assert.equal(statesOf(settled(15, { directLearnersMax: 0 })), { replicate: 4, relay: 10 })
  assert.equal(statesOf(settled(15, { directLearnersMax: 10 })), { replicate: 14 })
})

test('with more learners, each reports less often, and the leader expects that', () => {
  const longestInterval = (fleet: RaftFleet): number =>
    Math.max(...fleet.leader.raft!.status().peers.map(({ contactTicks }) => contactTicks))
  assert.is(longestInterval(settled(13)), 16)
  assert.is(longestInterval(settled(105)), 56)
  assert.is(longestInterval(settled(106)), 60)
  const fleet = settled(250)
  for (let tick = 0; tick < 20; tick++) {
    fleet.pass(1)
    for (const { id, ticksSinceHeard, contactTicks } of fleet.leader.raft!.status().peers)
      assert.ok(ticksSinceHeard <= contactTicks, `${id} was heard ${ticksSinceHeard} ticks ago`)
  }
})

test('a learner responds at once when the leader contacts it, however long its report interval', () => {
  const fleet = settled(250)
  const peerOf = (id: string) => fleet.leader.raft!.status().peers.find(peer => peer.id === id)!
  const { id } = fleet.leader.raft!.status().peers.find(peer => peer.ticksSinceHeard > 20)!
  const match = peerOf(id).match
  fleet.ask(id)
  assert.is(peerOf(id).state, 'replicate')
  assert.is(peerOf(id).ticksSinceHeard, 0)
  assert.is(peerOf(id).match, match)
  fleet.pass(SETTLED)
  assert.is(peerOf(id).state, 'relay')
})

test('reports are spread over time, although all learners got upstreams at once', () => {
  const fleet = settled(250)
  for (let tick = 0; tick < 12; tick++) {
    const before = fleet.sent.get('report')!
    fleet.pass(1)
    const reports = fleet.sent.get('report')! - before
    assert.ok(reports < 237 / 4, `${reports} of 237 learners report in one of 12 ticks`)
  }
})

test('heartbeats reach all levels of the relay tree at the idle rate', () => {
  const fleet = settled(120, { relayFanOut: 3 })
  for (let tick = 0; tick < 40; tick++) {
    fleet.pass(1)
    for (const node of fleet.nodes) {
      const { leader, ticksSinceLeader } = node.raft!.status()
      assert.is(leader, fleet.leader.id)
      assert.ok(
        ticksSinceLeader <= heartbeatTicks + idleHeartbeatTicks,
        `${node.id} heard of its leader ${ticksSinceLeader} ticks ago`,
      )
    }
  }
})

test('learners get heartbeats at the idle rate, even under load', () => {
  const fleet = settled(13)
  const before = fleet.sent.get('heartbeat')!
  fleet.commit(10 * idleHeartbeatTicks)
  const toVoters = (4 * 10 * idleHeartbeatTicks) / heartbeatTicks
  const toLearners = fleet.sent.get('heartbeat')! - before - toVoters
  assert.ok(Math.abs(toLearners - 8 * 10) <= 8, `${toLearners} heartbeats went to 8 learners`)
})

test('many reads on the leader cause few messages between relays', () => {
  const fleet = settled(50)
  const before = fleet.sent.get('pulled')!
  fleet.read(100)
  assert.ok(
    fleet.sent.get('pulled')! - before <= 37,
    'each of the 37 relayed learners receives at most one heartbeat round',
  )
  fleet.pass(idleHeartbeatTicks)
  for (const node of fleet.nodes) assert.ok(node.raft!.status().ticksSinceLeader <= idleHeartbeatTicks + 1)
})

test.run()
