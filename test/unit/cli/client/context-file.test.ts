import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Context,
  type Contexts,
  contextsPath,
  readContexts,
  writeContexts,
} from '../../../../cli/client/context-file.ts'
import { readSettings } from '../../../../cli/settings.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'

let home = ''
test.before.each(() => {
  home = mkdtempSync(join(tmpdir(), 'tutti-home-'))
})
test.after.each(() => rmSync(home, { recursive: true }))

const context = (name: string): Context => ({
  name,
  addresses: [`https://${name}:7700`],
  token: `token of ${name}`,
  authority: `authority of ${name}`,
  cluster: name,
})
const KNOWN: Contexts = { current: 'prod', contexts: [context('prod'), context('test')] }

const settings = (environment: object, flags: object = {}) =>
  readSettings(
    { HOME: home, ...environment },
    { connect: null, context: null, isDebug: false, ...flags },
    false,
  )
const targetOf = (environment: object, flags: object = {}) => {
  const { connect, token, authority, context: name } = settings(environment, flags)
  return [connect[0], token, authority, name]
}
const isUsage = (thrown: unknown): boolean => thrown instanceof Failure && thrown.code === 'E_USAGE'

test('the contexts file round-trips, and must be private to its owner', () => {
  const path = contextsPath({ HOME: home })
  assert.equal(readContexts(path), { current: null, contexts: [] })
  writeContexts(path, KNOWN)
  assert.is(statSync(path).mode & 0o777, 0o600)
  assert.is(statSync(join(path, '..')).mode & 0o777, 0o700)
  assert.equal(readContexts(path), KNOWN)
  chmodSync(path, 0o640)
  assert.throws(() => readContexts(path), isUsage)
})

test('a malformed contexts file is rejected', () => {
  const path = contextsPath({ XDG_CONFIG_HOME: home })
  mkdirSync(join(path, '..'))
  for (const text of [
    '',
    '{',
    '[]',
    '{"current":1,"contexts":[]}',
    '{"current":null,"contexts":[{"name":"x"}]}',
  ]) {
    writeFileSync(path, text, { mode: 0o600 })
    assert.throws(() => readContexts(path), isUsage, text)
  }
})

test('flags take precedence over environment variables, and those over the current context', () => {
  writeContexts(contextsPath({ HOME: home }), KNOWN)
  const prod = ['https://prod:7700', 'token of prod', 'authority of prod', 'prod']
  const other = ['https://test:7700', 'token of test', 'authority of test', 'test']
  assert.equal(targetOf({}), prod)
  assert.equal(targetOf({ TUTTI_CONTEXT: 'test' }), other)
  assert.equal(targetOf({ TUTTI_CONTEXT: 'prod', TUTTI_CONNECT: 'http://x:1' }, { context: 'test' }), other)
  assert.equal(targetOf({ TUTTI_CONTEXT: 'test', TUTTI_CONNECT: 'http://x:1' }), [
    'http://x:1',
    null,
    null,
    null,
  ])
  assert.equal(targetOf({ TUTTI_CONTEXT: 'test' }, { connect: 'unix:/s' }), ['unix:/s', null, null, null])
  assert.is(targetOf({ TUTTI_TOKEN: 'mine' })[1], 'mine')
})

test('without a current context, the local sockets are used', () => {
  writeContexts(contextsPath({ HOME: home }), { ...KNOWN, current: null })
  assert.match(String(targetOf({})[0]), /^unix:/)
  assert.is(targetOf({})[1], null)
})

test('an unknown context is rejected with a suggestion', () => {
  writeContexts(contextsPath({ HOME: home }), KNOWN)
  try {
    settings({}, { context: 'prid' })
    assert.unreachable()
  } catch (thrown) {
    assert.match((thrown as Failure).why ?? '', 'prod')
  }
})

test.run()
