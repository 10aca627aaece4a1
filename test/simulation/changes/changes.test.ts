/** Tests random sequences of everyday operations, and rebalancing after a machine returns. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Scenario } from '../scenario.ts'
import { runSequence } from './sequence.ts'

/** `node test/simulation/changes/changes.test.ts 100 1` runs 100 sequences, starting with seed 1. */
const [count = 8, from = 1] = process.argv.slice(2).map(Number)

for (let seed = from; seed < from + count; seed++)
  test(`random operations converge to the last desired state: sequence ${seed}`, async () => {
    await runSequence(seed)
  })

test('pods are rebalanced onto a returning machine within 30 s, and then stay in place', async () => {
  const scenario = await Scenario.start(5)
  await scenario.answer(scenario.apply(scenario.leader(), 12))
  await scenario.settled()
  const machine = scenario.world.machines.find(other => other !== scenario.leader())
  assert.ok(machine)
  const counts = () => scenario.world.machines.map(each => scenario.running(each).length)
  scenario.world.cutPower(machine)
  await scenario.until('its pods run elsewhere', () => counts().reduce((sum, one) => sum + one, 0) === 12)
  await scenario.pass(5_000)
  scenario.revive(machine)
  await scenario.until(
    'the spread is even',
    () => {
      const now = counts()
      return now.reduce((sum, one) => sum + one, 0) === 12 && Math.max(...now) - Math.min(...now) <= 1
    },
    30_000,
  )
  await scenario.settled()
  const idsOf = () =>
    scenario.world.machines
      .flatMap(({ host }) => host.containers().map(({ state }) => state.runtimeId))
      .sort()
  const before = idsOf()
  await scenario.pass(600_000)
  assert.equal(idsOf(), before, 'nothing moves for ten minutes')
})

test.run()
