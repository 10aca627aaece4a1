/**
 * Runs test files one after another: `run-files.ts FILE…`. It patches uvu to report why a `before` hook failed, and
 * fixes the seed of fast-check, so that a suite fails only because of a change. A file that is run directly with `node`
 * still gets a random seed.
 */
import { enableCompileCache, flushCompileCache, registerHooks } from 'node:module'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { readOwnCpuSeconds } from './cpu-time.ts'
import { endOf, startOf } from './outcomes.ts'

// Most files load the same modules. So do the processes that they start, except in system tests, which run the program as users do.
const CACHE = fileURLToPath(new URL('../../../node_modules/.cache/tutti-tests', import.meta.url))
const isSystemTier = process.env.TUTTI_TEST_TIER === 'system'
enableCompileCache(CACHE)
if (!isSystemTier) process.env.NODE_COMPILE_CACHE = CACHE

const HOOK = 'for (hook of before) await hook(state);'
const REPORTED = `for (hook of before) try {
	await hook(state);
} catch (err) {
	errors += format('before all tests', err, name);
	throw err;
}`

const FIXED_SEED = '\nconfigureGlobal({ seed: 1 })\n'

registerHooks({
  load(url, context, next) {
    const loaded = next(url, context)
    if (url.endsWith('/fast-check/lib/fast-check.js'))
      return { ...loaded, source: String(loaded.source) + FIXED_SEED }
    if (!url.endsWith('/uvu/dist/index.mjs')) return loaded
    const source = String(loaded.source)
    if (!source.includes(HOOK)) throw new Error('this version of uvu calls its hooks in another way')
    return { ...loaded, source: source.replace(HOOK, REPORTED) }
  },
})

// With `UVU_DEFER`, uvu lets this program decide when the tests of a file run.
const tests = globalThis as { UVU_DEFER?: boolean; UVU_QUEUE?: unknown[][] }
tests.UVU_DEFER = true
const { exec } = await import('uvu')

const files = process.argv.splice(2)
let hasFailed = false
for (const file of files) {
  const startedMs = performance.now()
  const usedBefore = readOwnCpuSeconds()
  process.stdout.write(startOf(file))
  // Makes the file appear to be the entry point.
  process.argv[1] = file
  tests.UVU_QUEUE?.splice(0, Number.POSITIVE_INFINITY, [null])
  try {
    await import(pathToFileURL(file).href)
    if (file === files[0]) flushCompileCache()
    await exec()
  } catch (thrown) {
    console.error(thrown)
    process.exitCode = 1
  }
  const seconds = (performance.now() - startedMs) / 1_000
  process.stdout.write(endOf(file, seconds, readOwnCpuSeconds() - usedBefore))
  hasFailed ||= process.exitCode !== 0
}
process.exitCode = hasFailed ? 1 : 0

/** Longer than the timers that close idle connections. */
const EXIT_WITHIN_MS = 20_000

// A leaked timer or socket would hold the process, and the time would be missing from the report of every file. System tests
// are exempt, because the programs that they have stopped may take longer to exit. Simulations are exempt, because at
// idle priority they may wait longer for a core. The runner stops them when they are blocked.
if (!isSystemTier && process.env.TUTTI_TEST_TIER !== 'sim')
  setTimeout(() => {
    console.error(
      `the tests have ended, but these handles keep the process alive: ${process.getActiveResourcesInfo()}`,
    )
    process.exit(1)
  }, EXIT_WITHIN_MS).unref()
