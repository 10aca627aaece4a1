import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { VERBS } from '../../../cli/commands/verbs.ts'
import { complete, fileNames, type LiveNames } from '../../../cli/shell/complete.ts'

const live: LiveNames = async kind => [
  { value: kind === 'scaling' ? 'web=' : `${kind}-1`, description: 'live' },
  { value: `$(${kind})`, description: 'hostile' },
]

const valuesOf = async (words: readonly string[], current: string): Promise<readonly string[]> =>
  (await complete(words, current, { verbs: VERBS, live })).map(each => each.value)

test('commands and subcommands are completed', async () => {
  assert.equal(await valuesOf([], 'sc'), ['scale'])
  assert.equal(await valuesOf([], 'tok'), ['token'])
  assert.ok((await valuesOf([], '')).includes('ps'))
  assert.equal(await valuesOf(['token'], ''), ['create', 'ls', 'revoke'])
})

test('help completes commands, subcommands, topics and --all', async () => {
  assert.equal(await valuesOf(['help'], 'lo'), ['logs', 'login', 'logging'])
  assert.equal(await valuesOf(['help'], 'imag'), ['images'])
  assert.equal(await valuesOf(['help', 'token'], ''), ['create', 'ls', 'revoke'])
  assert.equal(await valuesOf(['help', 'volumes'], ''), [])
  assert.equal(await valuesOf(['help'], '--al'), ['--all'])
})

test('earlier flags and their values are skipped', async () => {
  assert.equal(await valuesOf(['-o', 'json', '--connect', 'x'], 'node'), ['nodes', 'node'])
  assert.equal(await valuesOf(['--ascii', 'stop'], ''), ['workload-1'])
})

test('positional arguments are completed with live names of the right kind', async () => {
  assert.equal(await valuesOf(['stop', 'web'], ''), ['workload-1'])
  assert.equal(await valuesOf(['scale'], 'w'), ['web='])
  assert.equal(await valuesOf(['logs', '-f'], ''), ['target-1'])
  assert.equal(await valuesOf(['logs', '--tail', '5'], ''), ['target-1'])
  assert.equal(await valuesOf(['logs', 'web'], ''), ['target-1'])
  assert.equal(await valuesOf(['node', 'rm'], ''), ['node-1'])
  assert.equal(await valuesOf(['token', 'revoke'], ''), ['token-1'])
})

test('flags and their choices are completed', async () => {
  assert.equal(await valuesOf(['ps'], '--w'), ['--watch'])
  assert.equal(await valuesOf(['ps', '-o'], 'j'), ['json', 'jsonl'])
  assert.equal(await valuesOf(['ps'], '--output=y'), ['--output=yaml'])
  assert.equal(await valuesOf(['start', '--runtime'], ''), ['auto', 'docker', 'process'])
  assert.equal(await valuesOf(['completion'], 'z'), ['zsh'])
})

test('nothing is offered for an unknown command, or when the cluster is unreachable', async () => {
  assert.equal(await valuesOf(['nonsense'], ''), [])
  const dead: LiveNames = () => Promise.reject(new Error('nobody there'))
  assert.equal(await complete(['stop'], '', { verbs: VERBS, live: dead }), [])
})

test('files are offered for file arguments, and for the command after --', async () => {
  assert.equal(await valuesOf(['apply', '-f'], ''), ['file-1'])
  assert.equal(await valuesOf(['apply'], '--file=f'), ['--file=file-1'])
  assert.equal(await valuesOf(['restore'], ''), ['file-1'])
  assert.equal(await valuesOf(['run', '--name', 'web', '--'], ''), ['file-1'])
})

test('files are completed folder by folder', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-complete-'))
  try {
    mkdirSync(join(directory, 'web'))
    for (const name of ['web.yaml', 'web one.yaml', '.hidden']) writeFileSync(join(directory, name), '')
    const offered = async (current: string) =>
      (await fileNames(current)).filter(name => name.startsWith(current)).sort()
    assert.equal(await offered(`${directory}/we`), [
      `${directory}/web one.yaml`,
      `${directory}/web.yaml`,
      `${directory}/web/`,
    ])
    assert.equal(await offered(`${directory}/.h`), [`${directory}/.hidden`])
  } finally {
    rmSync(directory, { recursive: true })
  }
})

test('a name with shell metacharacters is never offered', async () => {
  assert.not.ok((await valuesOf(['stop'], '')).some(value => value.includes('$')))
})

test.run()
