import { suite } from 'uvu'
import { FAULTS, type FaultName } from './volumes/faults.ts'
import { backUpAndRestore, failOver, move, openScenario, type Scenario } from './volumes/volumes.ts'

/** The scenario with small databases, and without its time limit. The tests share one cluster and run in order. */
const test = suite<{ scenario: Scenario }>('databases')

test.before(async context => {
  // On a starved machine, a copy may be minutes old. All writes before the copy must survive in any case.
  context.scenario = await openScenario({ megabytes: 5, copyEveryS: 3, maxDataLossS: 300 })
})

test.after(async context => {
  await context.scenario?.databases.cluster.close()
})

for (const name of Object.keys(FAULTS) as FaultName[])
  test(`a database fails over intact, with one writer at a time, and its old data is set aside, when ${name}`, async ({
    scenario,
  }) => {
    await failOver(scenario, name)
  })

test('a move loses no write, and preserves owners, extended attributes, hard links and sparse files', async ({
  scenario,
}) => {
  await move(scenario)
})

test('a restore returns running databases to the moment of their backup', ({ scenario }) =>
  backUpAndRestore(scenario))

test.run()
