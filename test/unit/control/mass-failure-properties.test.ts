// Properties of the delay after a mass failure, for arbitrary nodes that become unreachable at arbitrary times.
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { MASS_DELAY_MS, MassFailureDelay } from '../../../node/control/mass-failure.ts'
import type { NodeObservation, NodeStateChange } from '../../../node/control/node-lifecycle.ts'

const CHECK_MS = 100
const ZONE_MS = 7_000

/**
 * The zones of all nodes (the leader's first), which nodes are unreachable during which checks, and the checks in which
 * the leader is unhealthy.
 */
const scenarios = fc.record({
  zones: fc.array(fc.constantFrom(null, 'a', 'b', 'c'), { minLength: 1, maxLength: 9 }),
  outages: fc.array(
    fc.record({
      nodes: fc.uniqueArray(fc.integer({ min: 1, max: 8 }), { minLength: 1, maxLength: 5 }),
      from: fc.integer({ min: 1, max: 60 }),
      checkCount: fc.integer({ min: 1, max: 150 }),
    }),
    { maxLength: 3 },
  ),
  unsound: fc.array(fc.nat(200), { maxLength: 3 }),
})

type Scenario = typeof scenarios extends fc.Arbitrary<infer S> ? S : never

/** Whether the node is unreachable in every check from `from` to `to`. */
const wasUnreachable = (
  { outages }: Scenario,
  node: number,
  { from, to }: { readonly from: number; readonly to: number },
): boolean => {
  for (let check = from; check <= to; check++)
    if (
      !outages.some(one => one.nodes.includes(node) && check >= one.from && check < one.from + one.checkCount)
    )
      return false
  return true
}

/**
 * Returns which nodes are declared dead at which check, and the share of not yet dead nodes that was unreachable then.
 */
const declarationsOf = ({ zones, outages, unsound }: Scenario, checkCount: number) => {
  const massFailureDelay = new MassFailureDelay()
  const dead = new Set<number>()
  const declared: {
    readonly check: number
    readonly nodes: readonly number[]
    readonly unreachableShare: number
  }[] = []
  for (let check = 0; check < checkCount; check++) {
    const isUnreachable = (node: number): boolean =>
      outages.some(one => one.nodes.includes(node) && check >= one.from && check < one.from + one.checkCount)
    const nodes = zones.map(
      (zone, node): NodeObservation => ({
        id: `n${node}`,
        name: `n${node}`,
        region: null,
        zone,
        state: dead.has(node) ? 'dead' : 'alive',
        gossip: isUnreachable(node) ? 'dead' : 'alive',
        accusers: [],
        suspectedMs: null,
        contactMs: isUnreachable(node) ? 5_000 : 10,
        contactEveryMs: 100,
      }),
    )
    const changes = nodes
      .filter(({ state, gossip }) => state === 'alive' && gossip === 'dead')
      .map(({ id }): NodeStateChange => ({ id, state: 'dead', reason: 'silent' }))
    const { due, delayed } = massFailureDelay.check({
      self: 'n0',
      nodes,
      changes,
      isSound: !unsound.includes(check),
      zoneLossMs: ZONE_MS,
      regionLossMs: ZONE_MS,
      electionDelayMs: 0,
      nowMs: check * CHECK_MS,
    })
    assert.is(due.length + delayed.size, changes.length, 'each death is declared, or delayed with a reason')
    const present = zones.map((_, node) => node).filter(node => !dead.has(node))
    const unreachableShare = present.filter(isUnreachable).length / present.length
    const now = due.map(({ id }) => Number(id.slice(1)))
    if (now.length > 0) declared.push({ check, nodes: now, unreachableShare })
    for (const node of now) dead.add(node)
    for (const node of [...dead]) if (!isUnreachable(node)) dead.delete(node)
  }
  return declared
}

test('the leader and reachable nodes are never declared dead', () => {
  fc.assert(
    fc.property(scenarios, scenario => {
      for (const { nodes, check } of declarationsOf(scenario, 220))
        for (const node of nodes) {
          assert.is.not(node, 0)
          assert.ok(
            scenario.outages.some(
              one => one.nodes.includes(node) && check >= one.from && check < one.from + one.checkCount,
            ),
          )
        }
    }),
    { numRuns: 100, seed: 4 },
  )
})

test('more than a third of the nodes is declared dead only after the mass-failure delay or the zone delay', () => {
  let massCount = 0
  fc.assert(
    fc.property(scenarios, scenario => {
      for (const { nodes, check, unreachableShare } of declarationsOf(scenario, 220)) {
        if (nodes.length < 2 || unreachableShare <= 1 / 3) continue
        massCount++
        const delayChecks = Math.min(MASS_DELAY_MS, ZONE_MS) / CHECK_MS
        const isLong = scenario.zones.some((_, node) =>
          wasUnreachable(scenario, node, { from: check - delayChecks, to: check }),
        )
        assert.ok(isLong, `check ${check}: ${nodes.join()}`)
      }
    }),
    { numRuns: 200, seed: 5 },
  )
  assert.ok(massCount > 20, `${massCount} mass failures were tested`)
})

test('a node that stays unreachable is eventually declared dead', () => {
  fc.assert(
    fc.property(scenarios, scenario => {
      const lasting = { ...scenario, outages: scenario.outages.map(one => ({ ...one, checkCount: 10_000 })) }
      const expected = new Set(
        lasting.outages.flatMap(({ nodes }) => nodes).filter(node => node < scenario.zones.length),
      )
      const declared = new Set(declarationsOf(lasting, 220).flatMap(({ nodes }) => nodes))
      assert.equal([...declared].sort(), [...expected].sort())
    }),
    { numRuns: 150, seed: 6 },
  )
})

test.run()
