/**
 * Mutation testing of the simulator: several seeds must catch each mutant, and the same seeds must pass without it. No
 * seed is hard-coded, because any code change gives every seed a different history.
 */
import { readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { applyMutant } from './mutants/load.ts'
import type { Mutant } from './mutants/mutant.ts'
import { MUTANTS } from './mutants.ts'
import { allChecks, runSeed } from './run-seed.ts'
import { simulate } from './simulate-command.ts'
import type { ProfileName } from './world/profiles.ts'

const ROOT = new URL('../../', import.meta.url)
const FINDS = 3
/** The search budget. A mutant that one seed in seven catches exceeds it with a probability below 1 in 10,000. */
const SEEDS_MAX = 100
/** Checkers that have no mutant. Scenarios and unit tests cover them. */
const WITHOUT_MUTANT: readonly string[] = ['placement', 'crashes']
const FOUND = /^ {2}([\w-]+) {2}replay: npm run simulate -- (\d+) /gm

/** The checkers that have found a mutant. */
const finders = new Set<string>()
/** The seeds that have passed without a mutant, with their profiles. */
const passed = new Set<string>()

const checkUnmutated = async (seed: number, profile: ProfileName): Promise<void> => {
  const key = `${seed} --profile ${profile}`
  if (passed.has(key)) return
  const { failed } = await runSeed(seed, { profile })
  assert.is(failed, null, `npm run simulate -- ${key} fails without a mutant: ${failed?.what}`)
  passed.add(key)
}

const search = async ({ name, profile }: Mutant): Promise<void> => {
  const limits = ['--seeds', String(SEEDS_MAX), '--failures', String(FINDS), '--jobs', '1']
  const { stdout, stderr } = await simulate('--mutant', name, ...limits)
  const finds = [...stdout.matchAll(FOUND)]
  assert.is(finds.length, FINDS, `the profile ${profile} shows this bug too rarely:\n${stdout}${stderr}`)
  for (const [, checker, seed] of finds) {
    finders.add(String(checker))
    await checkUnmutated(Number(seed), profile)
  }
}

test('there are at least thirty mutants with different names', () => {
  assert.ok(MUTANTS.length >= 30)
  assert.is(new Set(MUTANTS.map(mutant => mutant.name)).size, MUTANTS.length)
})

test('a mutant is rejected unless its pattern occurs exactly once', () => {
  const [mutant] = MUTANTS
  assert.ok(mutant)
  assert.throws(() => applyMutant(mutant, 'nothing of the kind'), /found 0 times/)
  assert.throws(() => applyMutant(mutant, `${mutant.find}\n${mutant.find}`), /found 2 times/)
})

for (const mutant of MUTANTS) {
  test(`the simulation catches ${mutant.name}: ${mutant.why}`, async () => {
    applyMutant(mutant, readFileSync(new URL(mutant.file, ROOT), 'utf8'))
    await search(mutant)
  })
}

test('every checker catches at least one mutant', () => {
  const names = allChecks().map(check => check(() => undefined).name)
  assert.equal(
    names.filter(name => !finders.has(name) && !WITHOUT_MUTANT.includes(name)),
    [],
  )
})

test.run()
