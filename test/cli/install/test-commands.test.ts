/**
 * The test commands on a machine that lacks a prerequisite: they report it, and install nothing without confirmation.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Finished, run } from '../../harness/run-command.ts'

const NEEDS_KUBECTL = 'test/compat/kubernetes/commands.test.ts'
const NEEDS_NOTHING = 'test/unit/harness/outcomes.test.ts'

const emptyCache = mkdtempSync(join(tmpdir(), 'tutti-cache-'))
test.after(() => rmSync(emptyCache, { recursive: true }))

const runScript = (script: string, args: readonly string[], env: object = {}): Promise<Finished> =>
  run(process.execPath, [fileURLToPath(new URL(`../../${script}`, import.meta.url)), ...args], {
    timeoutMs: 120_000,
    env: { ...process.env, XDG_CACHE_HOME: emptyCache, ...env },
  })

test('a test without its prerequisite is skipped with the reason', async () => {
  const { code, stdout } = await runScript('run.ts', [NEEDS_KUBECTL, NEEDS_NOTHING])
  assert.is(code, 0, stdout)
  assert.match(stdout, /1 skipped: kubernetes-client [\d.]+ is not installed \(npm run test:setup\)/)
  assert.match(stdout, /\n\d+ passed, 0 failed, 1 skipped\n$/)
})

test('with --strict, a test without its prerequisite fails', async () => {
  const { code, stdout } = await runScript('run.ts', ['--strict', NEEDS_KUBECTL, NEEDS_NOTHING])
  assert.is(code, 1, stdout)
  assert.match(stdout, /\n\d+ passed, 1 failed\n$/)
})

test('a run in which no test has passed fails', async () => {
  for (const pattern of [NEEDS_KUBECTL, 'no-such-file']) {
    const { code, stderr } = await runScript('run.ts', [pattern])
    assert.is(code, 1, pattern)
    assert.match(stderr, 'no test has run')
  }
})

test('outside the system tier, a prerequisite is an error even where it is installed', async () => {
  const { code, stderr } = await runScript('clients/openssl.test.ts', [], { TUTTI_TEST_TIER: 'fast' })
  assert.is(code, 1)
  assert.match(stderr, 'a test that needs openssl belongs to the tier "system"')
})

test('invalid arguments of the test commands are rejected', async () => {
  for (const [script, ...args] of [
    ['run.ts', '--tier', 'slow'],
    ['run.ts', '--jobs', '0'],
    ['run.ts', '--fast'],
    ['run.ts', '--part', 'half'],
    ['run.ts', '--tier', 'system', '--background'],
    ['setup.ts', '--force'],
  ] as const) {
    const { code, stderr } = await runScript(script, args)
    assert.is(code, 2, args.join(' '))
    assert.match(stderr, /^error: [\s\S]*\n {2}try: npm /)
  }
})

test('the setup lists what is missing, and installs nothing without a confirmation', async () => {
  const { code, stdout, stderr } = await runScript('setup.ts', [])
  assert.is(code, 1)
  assert.match(stdout, /^ {2}missing +kubernetes-helm /m)
  assert.match(stderr, 'nothing was installed')
  assert.equal(readdirSync(emptyCache), [])
})

test.run()
