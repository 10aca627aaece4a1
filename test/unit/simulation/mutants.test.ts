/** Mutants quote source code. A rename must update them, or the simulation no longer tests its checkers. */
import { readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { applyMutant } from '../../simulation/mutants/load.ts'
import { MUTANTS } from '../../simulation/mutants.ts'
import { FAILOVER_MUTANTS } from '../../simulation/volume-failover/mutants.ts'

const ROOT = new URL('../../../', import.meta.url)

test('the text that each mutant replaces occurs once in its file', () => {
  for (const mutant of [...MUTANTS, ...FAILOVER_MUTANTS])
    assert.not.throws(() => applyMutant(mutant, readFileSync(new URL(mutant.file, ROOT), 'utf8')))
})

test.run()
