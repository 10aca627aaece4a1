/** What `tutti upgrade` decides without a cluster. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { machineOf, runOn } from '../../../cli/commands/upgrade/machine.ts'
import { quoted, readPackage, scriptsFor } from '../../../cli/commands/upgrade/package-file.ts'
import { worsened } from '../../../cli/commands/upgrade/problems.ts'
import { inOrder } from '../../../cli/commands/upgrade/upgrade.ts'

test('learners are upgraded first, and the leader last', () => {
  const nodes = [
    { name: 'ash', role: 'leader' },
    { name: 'birch', role: 'voter' },
    { name: 'cedar', role: 'voter' },
    { name: 'doug', role: 'learner' },
  ] as const
  assert.equal(
    inOrder(nodes, 'birch').map(({ name }) => name),
    ['doug', 'cedar', 'birch', 'ash'],
  )
})

test('other machines are reached by the address of their node', () => {
  const shellOf = (peerAddress: string, ssh = 'ssh') =>
    machineOf({ name: 'ash', peerAddress }, { isHere: false, ssh }).shell
  assert.equal(shellOf('10.0.0.11:7701'), ['ssh', '10.0.0.11'])
  assert.equal(shellOf('[fd00::1]:7701', 'ssh -l admin'), ['ssh', '-l', 'admin', 'fd00::1'])
  assert.throws(() => shellOf('-oProxyCommand=x:7701'), /invalid host/)
})

test('quoted() protects a string from shell expansion', () => {
  const text = `it's "$HOME" \\ \`x\`\n`
  assert.is(spawnSync('sh', ['-c', `printf %s ${quoted(text)}`], { encoding: 'utf8' }).stdout, text)
})

test('problems from before the upgrade do not stop it', () => {
  const before = new Map([['pod web.1', 'web.1 is pending']])
  const after = new Map([
    ['pod web.1', 'web.1 is failed'],
    ['node ash', 'ash is dead'],
  ])
  assert.equal(worsened(before, after), ['ash is dead'])
})

/** A fake machine with a single-file installation, and this script in place of systemctl. */
const withMachine = async (
  systemctl: string,
  body: (
    folder: string,
    run: (script: string, input?: string) => { code: number | null; stderr: string },
  ) => Promise<void>,
): Promise<void> => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-machine-'))
  writeFileSync(join(folder, 'tutti'), '#!/bin/sh\n# old\n', { mode: 0o755 })
  writeFileSync(join(folder, 'systemctl'), `#!/bin/sh\n${systemctl}\n`, { mode: 0o755 })
  const env = { ...process.env, PATH: `${folder}:${process.env.PATH}` }
  try {
    await body(folder, (script, input = '') => {
      const { status, stderr } = spawnSync('sh', ['-c', script], { env, input, encoding: 'utf8' })
      return { code: status, stderr }
    })
  } finally {
    rmSync(folder, { recursive: true })
  }
}

test('a truncated package is not installed', () =>
  withMachine('', async (folder, run) => {
    const text = '#!/bin/sh\n# new\n'
    writeFileSync(join(folder, 'package'), text)
    const { install } = scriptsFor(await readPackage(join(folder, 'package')), 'true')
    const cut = run(install, text.slice(0, -3))
    assert.is(cut.code, 1)
    assert.match(cut.stderr, /is truncated/)
    assert.match(readFileSync(join(folder, 'tutti'), 'utf8'), /old/)
    assert.is(run(install, text).code, 0)
    assert.is(readFileSync(join(folder, 'tutti'), 'utf8'), text)
  }))

test('a crash-looping service can be upgraded, and one that was never started cannot', async () => {
  const { check } = scriptsFor({ kind: 'file', bytes: 1 }, null)
  const codes: (number | null)[] = []
  for (const state of ['active', 'activating', 'failed', 'inactive'])
    await withMachine(`echo ${state}; [ ${state} = active ]`, async (_, run) => {
      codes.push(run(check).code)
    })
  assert.equal(codes, [0, 0, 0, 1])
})

test('a copy to another machine can be interrupted', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-copy-'))
  const path = join(folder, 'package')
  // The file is larger than a pipe buffer.
  writeFileSync(path, Buffer.alloc(1024 * 1024))
  const interruption = new AbortController()
  const unhandled: unknown[] = []
  const keep = (thrown: unknown): void => void unhandled.push(thrown)
  process.on('unhandledRejection', keep)
  try {
    const machine = { node: 'ash', shell: ['sh', '-c', 'exec sleep 10'] }
    const running = runOn(machine, '', { input: path, signal: interruption.signal })
    setTimeout(() => interruption.abort(), 100)
    const thrown = await running.catch((thrown: unknown) => thrown)
    assert.is((thrown as Error).name, 'AbortError')
    assert.equal(unhandled, [])
  } finally {
    process.off('unhandledRejection', keep)
    rmSync(folder, { recursive: true })
  }
})

test.run()
