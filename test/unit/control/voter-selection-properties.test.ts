import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ContactHistory } from '../../../node/control/contact.ts'
import { desiredVoterCount, imbalanceOf } from '../../../node/control/failure-domains.ts'
import {
  chooseVoters,
  VOTER_POLICY,
  type VoterCandidate,
  type VoterInput,
  type VoterSet,
} from '../../../node/control/voter-selection.ts'
import { majorityOf } from '../../../raft/index.ts'

const NOW_MS = 100_000
const LONG_AGO_MS = 0
const JUST_NOW_MS = NOW_MS - 100
const IDS = [...'abcdefghij']
/** More steps than any roster here needs. */
const STEPS_MAX = 20

const always = <T>(arbitrary: fc.Arbitrary<T>): fc.Arbitrary<T[]> =>
  fc.array(arbitrary, { minLength: IDS.length, maxLength: IDS.length })

const regions = fc.constantFrom(null, null, 'r', 's', 't')

const states = fc.record({
  region: regions,
  zone: fc.constantFrom(null, 'x', 'y', 'z'),
  isAlive: fc.integer({ min: 0, max: 9 }).map(roll => roll > 2),
  sinceMs: fc.constantFrom(LONG_AGO_MS, JUST_NOW_MS, NOW_MS - 6_000),
  probationMs: fc.constantFrom(0, 0, 5_000, 10_000),
  lag: fc.constantFrom(0, 900, 5_000),
  diskMs: fc.constantFrom(null, 1, 8, 32, 64, 256),
  isDrained: fc.integer({ min: 0, max: 9 }).map(roll => roll === 0),
})

const inputs: fc.Arbitrary<VoterInput> = fc
  .record({
    count: fc.integer({ min: 1, max: IDS.length }),
    isInRoster: always(fc.integer({ min: 0, max: 9 }).map(roll => roll > 0)),
    states: always(states),
    roles: always(fc.constantFrom('voter', 'voter', 'learner', 'none')),
    votersMax: fc.constantFrom(3, 5, 5, 5, 7),
  })
  .map(({ count, isInRoster, states, roles, votersMax }) => {
    const ids = IDS.slice(0, count)
    const roster = ids
      .filter((_, position) => isInRoster[position])
      .map(id => ({ id, ...states[IDS.indexOf(id)]! }))
      .map(one => (one.id === 'a' ? { ...one, isAlive: true, lag: 0 } : one))
    const voters = ids.filter(id => id === 'a' || roles[IDS.indexOf(id)] === 'voter')
    const learners = ids.filter(id => !voters.includes(id) && roles[IDS.indexOf(id)] === 'learner')
    const policy = { ...VOTER_POLICY, votersMax }
    return { self: 'a', roster, configuration: { voters, learners }, policy, nowMs: NOW_MS }
  })

const after = (input: VoterInput, target: VoterSet): VoterInput => ({ ...input, configuration: target })

/** Applies `chooseVoters` until it proposes no further change. */
const converge = (input: VoterInput): VoterInput => {
  let current = input
  for (let steps = 0; steps < STEPS_MAX; steps++) {
    const target = chooseVoters(current)
    if (target === null) return current
    current = after(current, target)
  }
  return assert.unreachable('voter selection does not converge') as never
}

const aliveIn = (input: VoterInput): ReadonlySet<string> =>
  new Set(input.roster.filter(one => one.isAlive).map(one => one.id)).add(input.self)

const countIn = (ids: readonly string[], set: ReadonlySet<string>): number =>
  ids.filter(id => set.has(id)).length

test('property: the voters are an odd number of nodes with a running majority, the leader included', () => {
  fc.assert(
    fc.property(inputs, input => {
      const target = chooseVoters(input)
      if (target === null) return
      const ids = input.roster.map(one => one.id)
      const { voters, learners } = target
      assert.is(voters.length % 2, 1)
      assert.ok(countIn(voters, aliveIn(input)) >= majorityOf(voters.length))
      assert.equal([...voters, ...learners].sort(), [...ids].sort(), 'exactly the nodes of the roster')
      if (ids.includes('a')) assert.ok(voters.includes('a'), 'the leader votes')
    }),
    { numRuns: 3_000 },
  )
})

test('property: the number of voters changes by one step at most, and never grows beyond the desired count', () => {
  fc.assert(
    fc.property(inputs, input => {
      const target = chooseVoters(input)
      if (target === null) return
      const before = input.configuration.voters.length
      const after = target.voters.length
      const desired = desiredVoterCount(input.roster, input.policy.votersMax)
      assert.ok(after <= before + 2 && (after <= desired || after < before), `${before} → ${after}`)
      const canStay =
        before - 2 <= input.roster.length &&
        input.configuration.voters.every(id => input.roster.some(one => one.id === id))
      if (canStay) assert.ok(after >= before - 2, `${before} → ${after}`)
    }),
    { numRuns: 3_000 },
  )
})

test('property: nothing changes when a majority of the current voters is not alive', () => {
  fc.assert(
    fc.property(inputs, input => {
      const current = input.configuration.voters
      if (countIn(current, aliveIn(input)) >= majorityOf(current.length)) return
      assert.is(chooseVoters(input), null)
    }),
    { numRuns: 2_000 },
  )
})

test('property: a change retains a majority of the current voters, or all that have not left', () => {
  fc.assert(
    fc.property(inputs, input => {
      const target = chooseVoters(input)
      const current = input.configuration.voters
      if (target === null) return
      const ids = new Set(input.roster.map(one => one.id))
      const staying = current.filter(id => ids.has(id) && aliveIn(input).has(id))
      const retained = staying.filter(id => target.voters.includes(id)).length
      // With two remaining nodes, one votes.
      const odd = staying.length % 2 === 0 ? staying.length - 1 : staying.length
      assert.ok(retained >= Math.min(odd, majorityOf(current.length)), `${retained} of ${current}`)
    }),
    { numRuns: 3_000 },
  )
})

test('property: voter selection converges', () => {
  fc.assert(
    fc.property(inputs, input => {
      assert.is(chooseVoters(converge(input)), null)
    }),
    { numRuns: 3_000 },
  )
})

test('property: the order of the roster and of the lists does not matter', () => {
  fc.assert(
    fc.property(inputs, fc.nat(), (input, turn) => {
      const rotated = <T>(list: readonly T[]): T[] => {
        const by = list.length === 0 ? 0 : turn % list.length
        return [...list.slice(by), ...list.slice(0, by)].reverse()
      }
      const { voters, learners } = input.configuration
      const shuffled = {
        ...input,
        roster: rotated(input.roster),
        configuration: { voters: rotated(voters), learners: rotated(learners) },
      }
      assert.equal(chooseVoters(shuffled), chooseVoters(input))
    }),
    { numRuns: 2_000 },
  )
})

test('property: a live voter is demoted only to shrink the voter set, or one at a time if all voters are alive', () => {
  fc.assert(
    fc.property(inputs, input => {
      const target = chooseVoters(input)
      if (target === null) return
      const current = input.configuration.voters
      const living = input.roster.filter(one => one.isAlive).map(one => one.id)
      const demoted = current.filter(id => living.includes(id) && !target.voters.includes(id))
      if (target.voters.length < current.length || demoted.length === 0) return
      assert.is(demoted.length, 1, `${demoted} of ${current}`)
      assert.ok(
        current.every(id => aliveIn(input).has(id)),
        'all voters are alive',
      )
    }),
    { numRuns: 3_000 },
  )
})

/** All subsets with `count` nodes. */
const subsets = (nodes: readonly VoterCandidate[], count: number): readonly (readonly VoterCandidate[])[] => {
  if (count === 0) return [[]]
  return nodes.flatMap((first, position) =>
    subsets(nodes.slice(position + 1), count - 1).map(rest => [first, ...rest]),
  )
}

const healthy = fc
  .record({
    zones: fc.array(fc.constantFrom(null, 'x', 'y', 'z'), { minLength: 1, maxLength: 9 }),
    regions: fc.oneof(always(fc.constant(null)), always(regions), always(fc.constantFrom('r', 's', 't'))),
    diskMs: always(fc.constantFrom(null, 1, 64)),
    voterCount: fc.constantFrom(1, 3, 5),
  })
  .map(({ zones, regions, diskMs, voterCount }): VoterInput => {
    const roster = zones.map((zone, position) => ({
      id: IDS[position]!,
      region: regions[position]!,
      zone,
      isAlive: true,
      sinceMs: LONG_AGO_MS,
      probationMs: 0,
      lag: 0,
      diskMs: diskMs[position]!,
      isDrained: false,
    }))
    const ids = roster.map(one => one.id)
    const configuration = { voters: ids.slice(0, voterCount), learners: ids.slice(voterCount) }
    return { self: 'a', roster, configuration, policy: VOTER_POLICY, nowMs: NOW_MS }
  })

test('property: the final choice has the best spread over regions and zones', () => {
  fc.assert(
    fc.property(healthy, input => {
      const { configuration } = converge(input)
      const chosen = input.roster.filter(one => configuration.voters.includes(one.id))
      const rivals = subsets(input.roster, chosen.length).filter(rival => rival.some(one => one.id === 'a'))
      const best = Math.min(...rivals.map(imbalanceOf))
      assert.is(imbalanceOf(chosen), best)
    }),
    { numRuns: 500 },
  )
})

test('property: no region or zone has a majority of the final voters if that can be avoided', () => {
  const isTogether = (one: VoterCandidate, other: VoterCandidate): boolean =>
    one === other || (one.region === other.region && one.zone !== null && one.zone === other.zone)
  const isSameRegion = (one: VoterCandidate, other: VoterCandidate): boolean =>
    one.region === null ? isTogether(one, other) : one.region === other.region
  const hasMajority = (voters: readonly VoterCandidate[], isNear: typeof isTogether): boolean =>
    voters.some(one => voters.filter(other => isNear(one, other)).length >= majorityOf(voters.length))
  fc.assert(
    fc.property(healthy, input => {
      const { configuration } = converge(input)
      const chosen = input.roster.filter(one => configuration.voters.includes(one.id))
      const isPossible = (isNear: typeof isTogether): boolean =>
        [3, 5].some(count => subsets(input.roster, count).some(rival => !hasMajority(rival, isNear)))
      assert.is(chosen.length > 1 && !hasMajority(chosen, isSameRegion), isPossible(isSameRegion), 'regions')
      if (isPossible(isTogether)) assert.ok(!hasMajority(chosen, isTogether), 'zones')
    }),
    { numRuns: 500 },
  )
})

/**
 * Steady and flapping nodes, as the leader sees them each second. Three steady and three flapping nodes are excluded: there, one more loss
 * could often stop writes, so that any running node gets a vote.
 */
const flaps = fc
  .record({
    steadyCount: fc.integer({ min: 3, max: 6 }),
    flappers: fc.array(
      fc.record({
        upS: fc.integer({ min: 1, max: 90 }),
        downS: fc.integer({ min: 1, max: 90 }),
        phaseS: fc.nat(90),
      }),
      { minLength: 1, maxLength: 3 },
    ),
  })
  .filter(({ steadyCount, flappers }) => steadyCount > 3 || flappers.length < 3)
const WATCHED_S = 3_600
/** Once as a new node, and once after each probation of up to 90 s: 5, 10, 20, 40 and 80 s. */
const PROMOTIONS_MAX = 6

test('property: a flapping node stops being promoted if stable nodes are available', () => {
  fc.assert(
    fc.property(flaps, ({ steadyCount, flappers }) => {
      const contacts = new ContactHistory(VOTER_POLICY)
      const ids = IDS.slice(0, steadyCount + flappers.length)
      const promotions = new Map<string, number>()
      let configuration: VoterSet = { voters: ['a'], learners: ids.slice(1) }
      for (let second = 0; second < WATCHED_S; second++) {
        const nowMs = second * 1_000
        const isUp = (id: string): boolean => {
          const flapper = flappers[ids.indexOf(id) - steadyCount]
          if (flapper === undefined) return true
          return (second + flapper.phaseS) % (flapper.upS + flapper.downS) < flapper.upS
        }
        const roster = ids.map(id => ({
          ...{ id, region: null, zone: null, lag: 0, diskMs: null, isDrained: false },
          ...contacts.note(id, { isAlive: isUp(id), silentMs: 0, nowMs }),
        }))
        const target = chooseVoters({ self: 'a', roster, configuration, policy: VOTER_POLICY, nowMs })
        for (const id of target?.voters ?? [])
          if (!configuration.voters.includes(id)) promotions.set(id, (promotions.get(id) ?? 0) + 1)
        configuration = target ?? configuration
      }
      for (const [id, count] of promotions)
        assert.ok(count <= PROMOTIONS_MAX, `${id} was promoted ${count} times`)
    }),
    { numRuns: 60 },
  )
})

test.run()
