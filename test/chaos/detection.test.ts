import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { FAULTS, measureDetection } from '../bench/membership/faults.ts'
import { Fleet } from '../bench/membership/fleet.ts'
import { tuttiProgram } from '../bench/membership/tutti.ts'

/**
 * Checks the measurements of the membership benchmark with real nodes on a private network, without asserting on
 * timing.
 */
const test = suite<{ fleet: Fleet }>('detection')

test.before(async context => {
  context.fleet = await Fleet.open(tuttiProgram(), 5)
})

test.after(async context => {
  await context.fleet?.close()
})

for (const [position, how] of FAULTS.entries())
  test(`all nodes detect a failure (${how}), and the node rejoins`, async ({ fleet }) => {
    const victim = fleet.agents[position]!
    const { allMs, appliedMs } = await measureDetection(fleet, victim, how)
    assert.ok(allMs > 0)
    // The leader declares a stopped daemon dead only after the stall timeout, so that verdict is not measured.
    if (how === 'SIGSTOP') assert.is(appliedMs, null)
    else assert.ok(appliedMs !== null && appliedMs > 0, 'the verdict is in the Raft log')
  })

test('a joining node and the existing members discover each other', async ({ fleet }) => {
  const { firstMs, spreadMs, mutualMs } = await fleet.join()
  assert.ok(firstMs > 0 && spreadMs >= 0 && mutualMs >= spreadMs)
  assert.is(fleet.agents.length, 6)
})

test('no healthy node was declared dead', ({ fleet }) => {
  assert.equal(fleet.falseAlarms, [])
})

test.run()
