/**
 * The command line of the simulation of volume failover. `simulate.ts COUNT [SEED]` runs COUNT seeds. A single seed prints
 * its events, and `--verbose` adds the nodes' logs. `--mutant NAME` runs code with that bug until its checker finds it.
 * Exit code 1 when any seed fails, 2 for a wrong command line.
 */
import { enableCompileCache } from 'node:module'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { loadWithMutant } from '../mutants/load.ts'
import { FAILOVER_MUTANTS } from './mutants.ts'

const PROGRESS_SEEDS = 100

enableCompileCache(fileURLToPath(new URL('../../../node_modules/.cache/tutti-tests', import.meta.url)))

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { mutant: { type: 'string' }, verbose: { type: 'boolean', default: false } },
})
const [count = 1_000, firstSeed = 1] = positionals.map(Number)
const mutant = FAILOVER_MUTANTS.find(({ name }) => name === values.mutant)
if (!(count >= 1 && Number.isInteger(count + firstSeed)) || mutant?.name !== values.mutant) {
  const names = FAILOVER_MUTANTS.map(({ name }) => name).join('|')
  console.error(`usage: simulate.ts COUNT [SEED] [--verbose] [--mutant ${names}]`)
  process.exit(2)
}
if (mutant !== undefined) loadWithMutant(mutant)
// Imported late, because the mutant's hook must be installed before the nodes' code is loaded.
const { runFailover } = await import('./seed.ts')

const options = count === 1 ? { print: console.log, isVerbose: values.verbose } : {}
const sums = { seeds: 0, failed: 0, automatic: 0, manual: 0, moves: 0, lostMs: 0, downMs: 0 }
const milestones = new Map<string, number>()
for (let seed = firstSeed; seed < firstSeed + count; seed++) {
  const { failed, failovers, moveCount, lostMsMax, downMsMax, reached } = await runFailover(seed, options)
  sums.seeds++
  for (const each of reached) milestones.set(each, (milestones.get(each) ?? 0) + 1)
  sums.automatic += failovers.automatic
  sums.manual += failovers.manual
  sums.moves += moveCount
  sums.lostMs = Math.max(sums.lostMs, lostMsMax)
  sums.downMs = Math.max(sums.downMs, downMsMax)
  if (sums.seeds % PROGRESS_SEEDS === 0) console.error(`${sums.seeds} of ${count} seeds have run`)
  if (failed === null) continue
  sums.failed++
  console.log(
    `seed ${seed} failed: ${failed.checker} at ${(failed.atMs / 1_000).toFixed(3)} s: ${failed.what}`,
  )
  if (failed.checker === mutant?.checker) break
}
console.log(`${sums.seeds} seeds, ${sums.failed} failed`)
for (const each of [...milestones.keys()].sort()) console.log(`${milestones.get(each)} with ${each}`)
console.log(
  `${sums.automatic} automatic failovers, ${sums.manual} manual ones, ${sums.moves} moves without loss`,
)
console.log(`the largest automatic loss was ${Math.round(sums.lostMs)} ms of writes`)
console.log(`the longest failover after a single fault took ${Math.round(sums.downMs)} ms`)
process.exit(sums.failed === 0 ? 0 : 1)
