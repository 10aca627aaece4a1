import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { runSeed } from './run-seed.ts'
import { simulate } from './simulate-command.ts'

const TESTED_SEEDS = 100

test('a cluster without faults converges', async () => {
  for (const seed of [1, 2, 3]) {
    const result = await runSeed(seed, { hasFaults: false })
    assert.is(result.failed, null)
    assert.ok(result.acknowledgedCount > 10)
  }
})

test('the same seed gives the same history, and a different seed a different one', async () => {
  const [first, again, other] = [await runSeed(11), await runSeed(11), await runSeed(12)]
  assert.is(first.hash, again.hash)
  assert.is(first.eventCount, again.eventCount)
  assert.is.not(first.hash, other.hash)
})

test('a replay prints the events and a summary', async () => {
  const { code, stdout, stderr } = await simulate('11')
  assert.is(code, 0, stdout + stderr)
  assert.match(stdout, /n1 +leads in term 2/)
  assert.match(stdout, /all faults are over/)
  assert.match(stdout, /seed 11: \d+ machines, \d+ faults, \d+ writes acknowledged/)
})

test('an invalid command line exits with 2 and prints the usage', async () => {
  const wrong = [['eleven'], [], ['--seeds', '0'], ['1', '--profile', 'calm'], ['1', '--mutant', 'nosuch']]
  for (const args of wrong) {
    const { code, stderr } = await simulate(...args)
    assert.is(code, 2, args.join(' '))
    assert.match(stderr, /^error: .*\nusage: npm run simulate -- SEED/)
  }
})

test(`all checkers pass ${TESTED_SEEDS} seeds`, async () => {
  const { code, stdout, stderr } = await simulate('--seeds', String(TESTED_SEEDS), '--jobs', '1')
  assert.is(code, 0, stdout + stderr)
  assert.match(stdout, new RegExp(`^${TESTED_SEEDS} seeds, 0 failed`, 'm'))
})

test.run()
