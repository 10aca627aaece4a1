// One Byzantine member sends false claims of all kinds. The claims must not get a healthy member declared dead or
// change its addresses.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { lan, type Member, type MemberState, type NodeId, type Rumor } from '../../../gossip/index.ts'
import { type FleetMember, SwimFleet } from '../../harness/fleet/swim-fleet.ts'
import { prng } from '../../harness/prng.ts'

const SIZE = 40
const LIE_EVERY_MS = 50
const LIES_MS = 30_000
const STATES: readonly MemberState[] = ['alive', 'suspect', 'dead', 'left']
/** Added to the true incarnation, up to a value that the subject could not exceed. */
const LEAPS = [0, 0, 1, 2, 2 ** 20, 2 ** 47] as const

type World = { readonly fleet: SwimFleet; readonly liar: FleetMember; readonly falseDeaths: string[] }

const worldOf = (seed: number, lossRate: number): World => {
  const fleet = new SwimFleet({ seed, options: lan(SIZE), lossRate })
  fleet.found(SIZE)
  fleet.run(2_000)
  const liar = fleet.members[0]!
  const falseDeaths: string[] = []
  fleet.onFact = (by, fact) => {
    if (by === liar || !(fact.type === 'member-dead' || fact.type === 'member-left')) return
    falseDeaths.push(`${by.index} sees ${fact.member.id} as ${fact.member.state} at ${fleet.nowMs}`)
  }
  return { fleet, liar, falseDeaths }
}

/** The true claim about a member, with changes. */
const falsify = (truth: Member, change: Partial<Member>): Member => ({ ...truth, ...change })

for (const seed of [1, 2, 3])
  test(`false claims of one member make no healthy one dead (seed ${seed})`, () => {
    const { fleet, liar, falseDeaths } = worldOf(seed, 0.05)
    const rng = prng(seed, 'lies')
    for (let spentMs = 0; spentMs < LIES_MS; spentMs += LIE_EVERY_MS) {
      const victim = rng.pick(fleet.members.slice(1))
      const truth = victim.swim.status().self
      const rumor: Rumor = {
        member: falsify(truth, { state: rng.pick(STATES), incarnation: truth.incarnation + rng.pick(LEAPS) }),
        by: rng.pick([liar.id, victim.id, rng.pick(fleet.members).id]),
        isRefused: rng.chance(0.5),
      }
      if (rng.chance(0.5)) fleet.forgePublished(liar, rumor)
      for (const to of fleet.members.slice(1))
        if (rng.chance(0.5)) fleet.forge(liar, to, { type: 'gossip', rumors: [rumor] })
      fleet.run(LIE_EVERY_MS)
    }
    assert.equal(falseDeaths, [])
  })

test('a member that one peer accuses continuously is never declared dead', () => {
  const { fleet, liar, falseDeaths } = worldOf(4, 0.1)
  const victim = fleet.members[7]!
  for (let spentMs = 0; spentMs < LIES_MS; spentMs += LIE_EVERY_MS) {
    const member = falsify(victim.swim.status().self, { state: 'dead', addresses: ['evil:1'] })
    for (const to of fleet.members.slice(1))
      if (to !== victim) fleet.forge(liar, to, { type: 'gossip', rumors: [{ member, by: liar.id }] })
    fleet.run(LIE_EVERY_MS)
  }
  assert.equal(falseDeaths, [])
  fleet.run(5_000)
  const truth = victim.swim.status().self
  for (const { swim } of fleet.members)
    assert.equal(
      swim.members().find(({ id }) => id === victim.id),
      truth,
    )
})

test('after a single accusation each node probes the suspect itself, even if no refutation arrives', () => {
  const victimId = (): NodeId => fleet.members[7]!.id
  const isRefutation = ({ member }: Rumor): boolean => member.id === victimId() && member.state === 'alive'
  const fleet = new SwimFleet({
    seed: 6,
    options: lan(SIZE),
    censor: message => ({ ...message, rumors: message.rumors.filter(rumor => !isRefutation(rumor)) }),
  })
  fleet.found(SIZE)
  // Nothing that the victim publishes arrives.
  const victim = fleet.members[7]!
  victim.neighbours.length = 0
  fleet.run(2_000)
  const [liar] = fleet.members
  const falseDeaths: string[] = []
  let suspectCount = 0
  fleet.onFact = (by, fact) => {
    if (by === liar || !('member' in fact) || fact.member.id !== victim.id) return
    if (fact.type === 'member-suspect') suspectCount++
    if (fact.type === 'member-dead') falseDeaths.push(`${by.index} at ${fleet.nowMs}`)
  }
  const truth = liar!.swim.members().find(({ id }) => id === victim.id)!
  const rumor: Rumor = { member: falsify(truth, { state: 'dead' }), by: liar!.id }
  for (let spentMs = 0; spentMs < LIES_MS; spentMs += LIE_EVERY_MS) {
    for (const to of fleet.members.slice(1))
      if (to !== victim) fleet.forge(liar!, to, { type: 'gossip', rumors: [rumor] })
    fleet.run(LIE_EVERY_MS)
  }
  assert.is(suspectCount, SIZE - 2, 'all other members got the false claim')
  assert.equal(falseDeaths, [])
})

test('a helper that sends false nacks causes no death', () => {
  const { fleet, liar, falseDeaths } = worldOf(5, 0.1)
  for (let spentMs = 0; spentMs < LIES_MS; spentMs += LIE_EVERY_MS) {
    for (const to of fleet.members.slice(1))
      fleet.forge(liar, to, { type: 'nack', sequence: spentMs, rumors: [] })
    fleet.run(LIE_EVERY_MS)
  }
  assert.equal(falseDeaths, [])
})

test.run()
