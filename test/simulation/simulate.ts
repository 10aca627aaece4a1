/**
 * The command line of the simulation. `simulate.ts SEED` replays one seed with its timeline; `--verbose` adds the nodes' logs.
 * `simulate.ts --seeds N [--from K]` runs many seeds in `--jobs` processes, and stops after `--failures` failures. `--mutant NAME` runs
 * them on code with that bug, in the mutant's profile unless `--profile` names another one. Exit code 1 when any seed fails, 2 for a
 * wrong command line.
 */
import { fork } from 'node:child_process'
import { enableCompileCache } from 'node:module'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { loadWithMutant } from './mutants/load.ts'
import type { Mutant } from './mutants/mutant.ts'
import { MUTANTS } from './mutants.ts'
import type { SeedResult } from './run-seed.ts'
import { isProfileName, PROFILES, type ProfileName } from './world/profiles.ts'

// Workers and the tests of mutants load the same code again and again.
enableCompileCache(fileURLToPath(new URL('../../node_modules/.cache/tutti-tests', import.meta.url)))

const JOBS_DEFAULT = 2
const PROGRESS_MS = 2_000

/** The inputs that determine a history, besides the seed. */
type Setup = { readonly mutant: Mutant | null; readonly profile: ProfileName }

type Range = {
  readonly from: number
  readonly count: number
  readonly failuresMax: number
  readonly jobs: number
}

const flagsOf = ({ mutant, profile }: Setup): readonly string[] => [
  ...(mutant === null ? [] : ['--mutant', mutant.name]),
  ...(mutant === null && profile === 'mixed' ? [] : ['--profile', profile]),
]

const replayOf = (seed: number, setup: Setup): string =>
  ['npm run simulate --', seed, ...flagsOf(setup)].join(' ')

type RunSeed = typeof import('./run-seed.ts')['runSeed']

/** Imports the simulator lazily, because the mutant's hook must be installed before the nodes' code is loaded. */
const loadRunSeed = async ({ mutant, profile }: Setup): Promise<RunSeed> => {
  if (mutant !== null) loadWithMutant(mutant)
  const { runSeed } = await import('./run-seed.ts')
  return (seed, options) => runSeed(seed, { ...options, only: mutant?.only ?? null, profile })
}

const replay = async (seed: number, setup: Setup, isVerbose: boolean): Promise<boolean> => {
  const runSeed = await loadRunSeed(setup)
  const result = await runSeed(seed, { print: line => console.log(line), isVerbose })
  console.log(
    `seed ${seed}: ${result.machineCount} machines, ${result.faultCount} faults, ${result.acknowledgedCount} writes acknowledged, ${result.eventCount} events in ${(result.virtualMs / 1_000).toFixed(1)} virtual seconds, history ${result.hash}`,
  )
  console.log(formatVerdict(result, setup))
  return result.failed === null
}

const formatVerdict = (result: SeedResult, setup: Setup): string =>
  result.failed === null
    ? `passed; converged ${result.convergedAfterMs} ms after the last fault`
    : `failed: ${result.failed.checker} at ${(result.failed.atMs / 1_000).toFixed(3)} s: ${result.failed.what}\nreplay: ${replayOf(result.seed, setup)}`

/** In a worker process: runs each seed that it receives, and sends the result. */
const work = async (setup: Setup): Promise<void> => {
  const runSeed = await loadRunSeed(setup)
  process.on('message', async (seed: number) => {
    process.send?.(await runSeed(seed))
  })
  process.on('disconnect', () => process.exit(0))
  process.send?.('ready')
}

/** Hands out seeds and collects their results. */
type Queue = { next(): number | null; onResult(result: SeedResult): void }

const runHere = async (setup: Setup, queue: Queue): Promise<void> => {
  const runSeed = await loadRunSeed(setup)
  for (let seed = queue.next(); seed !== null; seed = queue.next()) queue.onResult(await runSeed(seed))
}

const runInWorker = (setup: Setup, queue: Queue): Promise<void> =>
  new Promise((resolve, reject) => {
    const args = ['--worker', ...flagsOf(setup)]
    const worker = fork(fileURLToPath(import.meta.url), args, { execArgv: ['--no-warnings'] })
    worker.on('message', (message: SeedResult | 'ready') => {
      if (message !== 'ready') queue.onResult(message)
      const seed = queue.next()
      if (seed === null) worker.disconnect()
      else worker.send(seed)
    })
    worker.on('error', reject)
    worker.on('exit', code => (code === 0 ? resolve() : reject(new Error('a worker process failed'))))
  })

const runRange = async (range: Range, setup: Setup): Promise<boolean> => {
  const startedMs = performance.now()
  const seconds = (): number => (performance.now() - startedMs) / 1_000
  const progressMs = process.stdout.isTTY ? PROGRESS_MS : 5 * PROGRESS_MS
  const failures: SeedResult[] = []
  let startedCount = 0
  let count = 0
  let reportedMs = startedMs
  const queue: Queue = {
    next: () =>
      startedCount < range.count && failures.length < range.failuresMax ? range.from + startedCount++ : null,
    onResult(result) {
      count++
      if (result.failed !== null) {
        failures.push(result)
        console.log(`seed ${result.seed} ${formatVerdict(result, setup)}`)
      }
      if (performance.now() - reportedMs < progressMs) return
      reportedMs = performance.now()
      console.log(`${count} of ${range.count} seeds, ${failures.length} failed, ${seconds().toFixed(0)} s`)
    },
  }
  const jobs = Math.min(range.jobs, range.count)
  if (jobs === 1) await runHere(setup, queue)
  else await Promise.all(Array.from({ length: jobs }, () => runInWorker(setup, queue)))
  failures.sort((a, b) => a.seed - b.seed)
  console.log(
    `${count} seeds, ${failures.length} failed, ${((60 * count) / seconds()).toFixed(0)} seeds per minute`,
  )
  for (const { seed, failed } of failures)
    console.log(`  ${failed?.checker}  replay: ${replayOf(seed, setup)}`)
  return failures.length === 0
}

const USAGE = `usage: npm run simulate -- SEED [--verbose] [--profile NAME] [--mutant NAME]
       npm run simulate -- --seeds N [--from K] [--failures N] [--jobs N] [--profile NAME] [--mutant NAME]`

const reject = (problem: string): never => {
  console.error(`error: ${problem}\n${USAGE}`)
  process.exit(2)
}

const parseInteger = (what: string, text: string, min: number): number =>
  /^\d{1,15}$/.test(text) && Number(text) >= min
    ? Number(text)
    : reject(`${what} must be an integer of ${min} or more, not "${text}"`)

const parseSetup = (flags: { readonly mutant?: string; readonly profile?: string }): Setup => {
  const mutant = MUTANTS.find(({ name }) => name === flags.mutant)
  if (flags.mutant !== undefined && mutant === undefined)
    reject(`there is no mutant ${flags.mutant}; try ${MUTANTS.map(({ name }) => name).join(', ')}`)
  const profile = flags.profile ?? mutant?.profile ?? 'mixed'
  if (isProfileName(profile)) return { mutant: mutant ?? null, profile }
  return reject(`there is no profile ${profile}; try ${Object.keys(PROFILES).join(', ')}`)
}

const main = async (): Promise<void> => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      seeds: { type: 'string' },
      from: { type: 'string', default: '1' },
      failures: { type: 'string' },
      jobs: { type: 'string', default: String(JOBS_DEFAULT) },
      mutant: { type: 'string' },
      profile: { type: 'string' },
      verbose: { type: 'boolean', default: false },
      worker: { type: 'boolean', default: false },
    },
  })
  const setup = parseSetup(values)
  if (values.worker) return work(setup)
  const [seed] = positionals
  if (seed !== undefined)
    process.exit((await replay(parseInteger('a seed', seed, 0), setup, values.verbose)) ? 0 : 1)
  const count = parseInteger('--seeds', values.seeds ?? reject('name a seed, or a number of seeds'), 1)
  const range = {
    from: parseInteger('--from', values.from, 0),
    count,
    failuresMax: values.failures === undefined ? count : parseInteger('--failures', values.failures, 1),
    jobs: parseInteger('--jobs', values.jobs, 1),
  }
  process.exit((await runRange(range, setup)) ? 0 : 1)
}

await main()
