import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { createToken } from '../../../node/membership/token.ts'
import { tutti } from '../../harness/fake-terminal.ts'

const directory = mkdtempSync(join(tmpdir(), 'tutti-test-'))
test.after(() => rmSync(directory, { recursive: true, force: true }))

const { text } = createToken(generateCluster(0).publicKey)
const file = join(directory, 'token')
writeFileSync(file, `${text}\n`)

/** Runs a command that reads the token and then fails, because the directory has no node. */
const repair = async (token: readonly string[], options: Parameters<typeof tutti>[2] = {}) => {
  const result = await tutti(
    join(directory, 'no.sock'),
    ['repair', '--data', directory, '--join', '127.0.0.1:1', ...token],
    options,
  )
  assert.is(result.code, 3, result.err)
  assert.not(`${result.out}${result.err}`.includes(text), 'the token is not printed')
  return result.err
}

test('a token on the command line is accepted, with a warning that names safer alternatives', async () => {
  const stderr = await repair(['--token', text])
  assert.match(stderr, 'warning: a token on the command line')
  for (const better of ['TUTTI_TOKEN=', 'file:PATH', '--token -']) assert.match(stderr, better)
})

test('a token from a file, stdin or the environment is accepted without a warning', async () => {
  for (const stderr of [
    await repair(['--token', `file:${file}`]),
    await repair(['--token', '-'], { input: `${text}\n` }),
    await repair([], { environment: { TUTTI_TOKEN: text } }),
    await repair([], { environment: { TUTTI_TOKEN: `file:${file}` } }),
  ])
    assert.not(stderr.includes('warning'))
})

test.run()
