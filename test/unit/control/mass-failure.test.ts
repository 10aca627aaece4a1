// A single failed node is declared dead at once, many nodes only after the leader's self-check, and a zone or region
// after its failover delay.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { MASS_DELAY_MS, MassFailureDelay, RETURN_MS } from '../../../node/control/mass-failure.ts'
import type { NodeObservation, NodeStateChange } from '../../../node/control/node-lifecycle.ts'

/** A roster whose first node is the leader. */
class Roster {
  readonly massFailureDelay = new MassFailureDelay()
  nowMs = 50_000
  isSound = true
  electionDelayMs = 0
  zoneLossMs: number | null = 10_000
  regionLossMs: number | null = 5_000
  readonly nodes: NodeObservation[]

  constructor(zones: readonly (string | null)[]) {
    this.nodes = zones.map((zone, position) => ({
      id: `n${position}`,
      name: `n${position}`,
      region: null,
      zone,
      state: 'alive',
      gossip: 'alive',
      accusers: [],
      suspectedMs: null,
      contactMs: 50,
      contactEveryMs: 100,
    }))
  }

  set(positions: readonly number[], parts: Partial<NodeObservation>): this {
    for (const position of positions)
      this.nodes[position] = { ...(this.nodes[position] as NodeObservation), ...parts }
    return this
  }

  /** Makes these nodes unreachable by both Raft and gossip. */
  fail(...positions: number[]): this {
    return this.set(positions, { contactMs: 1_000, gossip: 'dead' })
  }

  wait(ms: number): this {
    this.nowMs += ms
    return this
  }

  /** Why the last check delayed deaths. */
  reasons = ''
  /** Runs one check, and returns the positions of the nodes that it declared dead. */
  check(): string {
    const changes = this.nodes
      .filter(({ state, gossip }) => state === 'alive' && gossip === 'dead')
      .map(({ id }): NodeStateChange => ({ id, state: 'dead', reason: 'it is silent' }))
    const { nodes, nowMs, isSound, zoneLossMs, regionLossMs } = this
    const { due, delayed } = this.massFailureDelay.check({
      self: 'n0',
      nodes,
      changes,
      isSound,
      zoneLossMs,
      regionLossMs,
      electionDelayMs: this.electionDelayMs,
      nowMs,
    })
    this.reasons = [...new Set(delayed.values())].join('; ')
    const dead = due.map(({ id }) => Number(id.slice(1)))
    this.set(dead, { state: 'dead' })
    return dead.join()
  }
}

const plain = (count: number): Roster => new Roster(Array.from({ length: count }, () => null))
const inThreeZones = (): Roster =>
  new Roster(Array.from({ length: 9 }, (_, at) => ['a', 'b', 'c'][at % 3] as string))

test('a single node is declared dead at once, in a cluster of any size', () => {
  for (const count of [2, 3, 5]) assert.is(plain(count).fail(1).check(), '1')
})

test('up to a third of the nodes is declared dead at once', () => {
  assert.is(plain(6).fail(1, 2).check(), '1,2')
  assert.is(plain(9).fail(1, 2, 3).check(), '1,2,3')
})

test('if more than a third of the nodes fail, the leader runs a self-check first', () => {
  const roster = plain(5).fail(1, 2)
  assert.is(roster.check(), '')
  assert.is(roster.reasons, '2 of 5 nodes failed at once, so the leader checks itself first, for 5 s more')
  assert.is(roster.wait(MASS_DELAY_MS - 1).check(), '')
  assert.is(roster.wait(1).check(), '1,2')
})

test('nodes without Raft contact count towards a mass failure, even while gossip reports them alive', () => {
  const roster = plain(5).fail(1).set([2], { contactMs: 400 })
  assert.is(roster.check(), '')
  roster.set([2], { contactMs: 10 })
  assert.is(roster.wait(100).check(), '1', 'n2 was only late')
})

test("the leader's self-check restarts if the leader was unhealthy during it", () => {
  const roster = plain(5).fail(1, 2)
  roster.check()
  roster.wait(MASS_DELAY_MS - 100).isSound = false
  assert.is(roster.check(), '')
  roster.wait(200).isSound = true
  assert.is(roster.check(), '')
  assert.is(roster.wait(MASS_DELAY_MS).check(), '1,2')
})

test('deaths within three seconds count together', () => {
  const roster = plain(5).fail(1)
  assert.is(roster.check(), '1')
  assert.is(roster.wait(1_000).fail(2).check(), '')
  const slow = plain(5).fail(1)
  assert.is(slow.check(), '1')
  assert.is(slow.wait(4_000).fail(2).check(), '2')
})

test('a node that returns during the delay is not declared dead', () => {
  const roster = plain(5).fail(1, 2)
  roster.check()
  roster.wait(1_000).set([1, 2], { contactMs: 10, gossip: 'alive' })
  assert.is(roster.check(), '')
  roster.fail(3)
  assert.is(roster.wait(1_000).check(), '3')
})

test('the nodes of a lost zone are declared dead after the zone delay', () => {
  const roster = inThreeZones().fail(1, 4, 7)
  assert.is(roster.check(), '')
  assert.is(roster.reasons, 'zone b is down: its pods fail over in 10 s unless it recovers')
  assert.is(roster.wait(9_999).check(), '')
  assert.is(roster.wait(1).check(), '1,4,7')
})

test('with the policy `never` a lost zone is never declared dead', () => {
  const roster = inThreeZones().fail(1, 4, 7)
  roster.zoneLossMs = null
  assert.is(roster.check(), '')
  assert.is(roster.wait(86_400_000).check(), '')
  assert.is(roster.reasons, 'zone b is down: its pods wait until it recovers')
})

test('a zone that fails together with another node is a mass failure, and keeps its own delay', () => {
  const roster = inThreeZones().fail(1, 4, 7, 2)
  assert.is(roster.check(), '')
  assert.match(roster.reasons, /4 of 9 nodes failed at once/)
  assert.is(roster.wait(MASS_DELAY_MS).check(), '2')
  assert.is(roster.wait(5_000).check(), '1,4,7')
})

test('a node that dies some time after the loss of a zone has no delay', () => {
  const roster = inThreeZones().fail(1, 4, 7)
  roster.check()
  assert.is(roster.wait(MASS_DELAY_MS).fail(2).check(), '2')
})

test('a zone with one reachable node is not lost, so its other nodes get no zone delay', () => {
  assert.is(inThreeZones().fail(1, 4).check(), '1,4')
  const roster = inThreeZones().fail(1, 4, 7)
  roster.check()
  roster.wait(999).set([7], { contactMs: 10, gossip: 'alive' })
  assert.is(roster.check(), '1,4', 'n7 was only late')
})

test('after the first node of a group has returned, the others get five more seconds', () => {
  const zone = inThreeZones().fail(1, 4, 7)
  zone.check()
  zone.wait(3_000).set([7], { contactMs: 10, gossip: 'alive' })
  assert.is(zone.check(), '')
  assert.is(zone.reasons, 'nodes that failed with it have recovered: waiting 5 s more')
  zone.wait(1_000).set([4], { contactMs: 10, gossip: 'alive' })
  assert.is(zone.check(), '')
  assert.is(zone.wait(RETURN_MS - 1_001).check(), '')
  assert.is(zone.wait(1).check(), '1')
  const mass = plain(5).fail(1, 2)
  mass.check()
  mass.wait(3_000).set([1], { contactMs: 10, gossip: 'alive' })
  assert.is(mass.check(), '')
  assert.is(mass.wait(RETURN_MS).check(), '2')
})

test('a return counts as soon as gossip reports it, before Raft does', () => {
  const zone = inThreeZones().fail(1, 4, 7)
  zone.check()
  zone.wait(3_000).set([7], { gossip: 'alive' })
  assert.is(zone.check(), '')
  zone.wait(5).set([7], { contactMs: 10 })
  assert.is(zone.check(), '')
  assert.is(zone.reasons, 'nodes that failed with it have recovered: waiting 5 s more')
  assert.is(zone.wait(RETURN_MS).check(), '1,4')
})

test('the zone delay restarts once gossip has reached the zone, even without Raft contact', () => {
  const roster = inThreeZones().fail(1, 4, 7)
  assert.is(roster.check(), '')
  roster.wait(5_000).set([1, 4, 7], { gossip: 'alive' })
  assert.is(roster.check(), '')
  roster.wait(300).fail(1, 4, 7)
  assert.is(roster.check(), '')
  assert.is(roster.wait(9_999).check(), '', 'two short losses do not add up')
  assert.is(roster.wait(1).check(), '1,4,7')
})

test('a zone is lost when all its nodes fail that were not already dead', () => {
  const roster = inThreeZones().set([1], { state: 'dead' }).fail(4, 7)
  assert.is(roster.check(), '')
  assert.is(roster.wait(10_000).check(), '4,7')
})

test('a zone with one node gets no zone delay, and neither do nodes without a zone', () => {
  assert.is(new Roster(['a', 'b', 'c', 'd']).fail(1).check(), '1')
  assert.is(new Roster([null, null, null, 'a', 'a', 'a']).fail(1, 2).check(), '1,2')
})

/** Three regions, each with two zones named 1 and 2. The leader is in region r. */
const inRegions = (): Roster => {
  const roster = new Roster(Array.from({ length: 12 }, (_, at) => (at % 2 === 0 ? '1' : '2')))
  const inRegion = (region: string, first: number) =>
    roster.set([first, first + 1, first + 2, first + 3], { region })
  inRegion('r', 0)
  inRegion('s', 4)
  return inRegion('t', 8)
}

test('the nodes of a lost region are declared dead after the region delay, not the zone delay', () => {
  const roster = inRegions().fail(4, 5, 6, 7)
  assert.is(roster.check(), '')
  assert.is(roster.reasons, 'region s is down: its pods fail over in 5 s unless it recovers')
  assert.is(roster.wait(4_999).check(), '')
  assert.is(roster.wait(1).check(), '4,5,6,7')
  const waiting = inRegions().fail(4, 5, 6, 7)
  waiting.regionLossMs = null
  waiting.check()
  assert.is(waiting.wait(86_400_000).check(), '')
  assert.is(waiting.reasons, 'region s is down: its pods wait until it recovers')
})

test("a new leader counts the region delay from when the region's last node became unreachable", () => {
  const roster = inRegions().fail(4, 5, 6, 7).set([4, 5, 6], { suspectedMs: 4_000 })
  roster.set([7], { suspectedMs: 1_500 })
  assert.is(roster.check(), '')
  assert.is(roster.wait(3_499).check(), '')
  assert.is(roster.wait(1).check(), '4,5,6,7')
  const later = inRegions().fail(4, 5, 6, 7).set([4, 5, 6, 7], { suspectedMs: 60_000 })
  assert.is(later.check(), '')
  assert.is(later.wait(4_999).check(), '', 'the whole network may have failed')
})

test('an election that stalls have delayed does not restart the region delay', () => {
  const electedAfter = (suspectedMs: number): Roster => {
    const roster = inRegions().fail(4, 5, 6, 7).set([4, 5, 6, 7], { suspectedMs })
    roster.electionDelayMs = 4_000
    return roster
  }
  const roster = electedAfter(4_500)
  assert.is(roster.check(), '')
  assert.is(roster.wait(499).check(), '')
  assert.is(roster.wait(1).check(), '4,5,6,7')
  assert.is(electedAfter(7_000).check(), '4,5,6,7')
  const later = electedAfter(7_001)
  assert.is(later.check(), '')
  assert.is(later.wait(4_999).check(), '', 'the stalls do not explain so long an election')
})

test('a lost zone in a live region gets the zone delay, and equal zone names in other regions are distinct', () => {
  const roster = inRegions().fail(4, 6)
  assert.is(roster.check(), '')
  assert.is(roster.reasons, 'zone 1 of region s is down: its pods fail over in 10 s unless it recovers')
  assert.is(roster.wait(5_000).check(), '')
  assert.is(roster.wait(5_000).check(), '4,6')
})

test('two lost zones have independent delays', () => {
  const roster = inThreeZones().fail(1, 4, 7)
  roster.check()
  assert.is(roster.wait(5_000).fail(2, 5, 8).check(), '')
  assert.is(roster.wait(5_000).check(), '1,4,7')
  assert.is(roster.wait(5_000).check(), '2,5,8')
})

test.run()
