/**
 * A short run of the simulation of volume failover. Both tests search instead of naming seeds, because any code change
 * gives every seed a different history.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { runSimulator } from '../simulate-command.ts'
import { runFailover } from './seed.ts'

const SIMULATE = new URL('./simulate.ts', import.meta.url)
const FAILOVERS = 3
/** The search budget. A search needs about five seeds. */
const SEEDS_MAX = 60

test('a partitioned database fails over with one writer at a time, and loses no more than it may', async () => {
  let count = 0
  for (let seed = 1; seed <= SEEDS_MAX && count < FAILOVERS; seed++) {
    const { failed, failovers } = await runFailover(seed)
    assert.equal(failed, null, `replay: node test/simulation/volume-failover/simulate.ts 1 ${seed}`)
    count += failovers.automatic
  }
  assert.ok(count >= FAILOVERS, 'the seeds reach automatic failovers')
})

test('the simulation finds two writers when a promotion does not wait for the lease', async () => {
  const { code, stdout, stderr } = await runSimulator(SIMULATE, [String(SEEDS_MAX), '--mutant', 'no-fencing'])
  assert.match(stdout, /^seed \d+ failed: single-writer .* one still runs on/m, stdout + stderr)
  assert.is(code, 1)
})

test.run()
