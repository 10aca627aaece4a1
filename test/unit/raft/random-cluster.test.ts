// Whole clusters under random faults. A checker watches safety, and the cluster must recover when the faults end.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { RaftWorld, type WorldOptions } from '../../harness/raft/world.ts'

const SEEDS = Number(process.env.SEEDS ?? 100)
const FIRST_SEED = Number(process.env.SEED ?? 1)

const none = { learners: [], joiners: [], changesMembership: false }
const three = { ...none, voters: ['a', 'b', 'c'] }
const five = { ...none, voters: ['a', 'b', 'c', 'd', 'e'] }
const changing = { ...none, voters: ['a', 'b', 'c'], joiners: ['d', 'e'], changesMembership: true }
const growing = { ...none, voters: ['a'], joiners: ['b', 'c'], changesMembership: true }
const relaying = { ...none, voters: ['a', 'b', 'c'], learners: ['d', 'e', 'f', 'g'] }
const changingRelays = { ...relaying, voters: ['a', 'b', 'c'], joiners: ['h'], changesMembership: true }
const unhurried = { ...changingRelays, isUnhurried: true }

const runSeed = (seed: number, options: WorldOptions, disturbances: number): void => {
  const world = new RaftWorld(seed, options)
  for (let i = 0; i < disturbances; i++) world.disturb()
  world.calm(200)
  const { leader } = world
  assert.ok(leader, 'a healed cluster has a leader')
  const text = world.propose(leader)
  world.calm(20)
  const { configuration } = leader.raft!.status()
  const members = [...configuration.voters, ...configuration.learners]
  assert.ok(leader.lines.at(-1)?.endsWith(text), 'a healed cluster commits')
  assert.is(configuration.votersOutgoing.length, 0, 'the configuration is no longer joint')
  for (const node of world.nodes)
    if (members.includes(node.id)) assert.equal(node.lines, leader.lines, `${node.id} has caught up`)
}

for (const [name, options] of Object.entries({
  three,
  five,
  changing,
  growing,
  relaying,
  changingRelays,
  unhurried,
}))
  test(`a cluster stays safe under random faults and recovers afterwards: ${name}`, () => {
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      try {
        runSeed(seed, options, 2500)
      } catch (error) {
        throw new Error(`replay: SEED=${seed} SEEDS=1, ${name}: ${(error as Error).message}`, {
          cause: error,
        })
      }
    }
  })

test('the same seed gives the same history', () => {
  const history = () => {
    const world = new RaftWorld(7, changing)
    for (let i = 0; i < 2000; i++) world.disturb()
    return JSON.stringify(world.nodes.map(({ memory, lines }) => [memory, lines]))
  }
  assert.is(history(), history())
})

test.run()
